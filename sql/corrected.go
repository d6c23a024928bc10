package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// corrected is an expression that the builds up to f558cfa9 misread, such as true, which they
// took for a column. It has both readings.
//
// A pipeline's id is a hash of its plan, and its stored windows belong to that id. So the plan
// always shows the old reading, and everything that decides the shape of the state or the number
// of stages looks at the old reading, too (see released). Evaluation follows Env.Legacy. Where
// only one of the readings is valid, that one counts under both rules.
//
// Why not compile the script twice, once for each set of rules: the two plans could differ in
// their keys and aggregates, and open windows could not continue from one to the other.
type corrected struct {
	Pos
	old, now expr
}

// released returns the reading of x that plans show.
func released(x expr) expr {
	for {
		c, ok := x.(*corrected)
		if !ok {
			return x
		}
		x = c.old
	}
}

// correct joins two readings, of which one may be missing.
func correct(old, now expr) expr {
	switch {
	case old == nil:
		return now
	case now == nil || now == old:
		return old
	}
	return &corrected{old.position(), old, now}
}

// firstOfAll is the first of some expressions that is not NULL.
func firstOfAll(xs ...expr) expr {
	if len(xs) == 1 {
		return xs[0]
	}
	return &call{Pos: xs[0].position(), name: "COALESCE", args: xs}
}

// corrected compiles both readings with the same function.
func (c *compiler) corrected(x *corrected, compile func(expr) (code, error)) (code, error) {
	before := len(c.q.uses)
	old, oldErr := compile(x.old)
	after := len(c.q.uses)
	if oldErr == nil && !c.differ(x) {
		return old, nil
	}
	if oldErr == nil && c.legacy() {
		// The new reading may need an aggregate that the stored windows lack.
		if !c.checking {
			c.follows(windows.Rules2, x.change())
		}
		return old, nil
	}
	defer func(repeats bool) { c.repeats = repeats }(c.repeats)
	c.repeats = c.repeats && oldErr != nil
	now, err := compile(x.now)
	switch {
	case oldErr != nil:
		return now, err
	case err != nil:
		return old, nil // a script that ran must go on running
	}
	c.q.uses = slices.Delete(c.q.uses, before, after) // the old reading has columns that nobody meant, such as true
	return byRules(old, now), nil
}

// change describes the new reading for [Query.NewerRules].
func (x *corrected) change() string {
	if l, ok := x.now.(*literal); ok && l.value.Kind() == windows.Bit {
		return "true and false are Boolean values instead of column names"
	}
	return "a name that a step defines with * or with an alias can refer to another column"
}

// byRules evaluates old under Env.Legacy, and now otherwise.
func byRules(old, now code) code {
	f, g := old.eval, now.eval
	return code{on: min(old.on, now.on, onWindow), eval: func(e *Env) windows.Value {
		if e.Legacy {
			return f(e)
		}
		return g(e)
	}}
}
