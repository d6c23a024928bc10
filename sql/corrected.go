package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// firstOfAll is the first of some expressions that is not NULL.
func firstOfAll(xs ...syntax.Expr) syntax.Expr {
	if len(xs) == 1 {
		return xs[0]
	}
	return &syntax.Call{Pos: xs[0].Position(), Name: "COALESCE", Args: xs}
}

// corrected compiles both readings with the same function.
func (c *compiler) corrected(x *syntax.Corrected, compile func(syntax.Expr) (code, error)) (code, error) {
	before := len(c.q.uses)
	old, oldErr := compile(x.Old)
	after := len(c.q.uses)
	if oldErr == nil && !c.differ(x) {
		return old, nil
	}
	if oldErr == nil && c.legacy() {
		// The new reading may need an aggregate that the stored windows lack.
		if !c.checking {
			c.follows(windows.Rules2, describeChange(x))
		}
		return old, nil
	}
	defer func(repeats bool) { c.repeats = repeats }(c.repeats)
	c.repeats = c.repeats && oldErr != nil
	now, err := compile(x.Now)
	switch {
	case oldErr != nil:
		return now, err
	case err != nil:
		return old, nil // a script that ran must go on running
	}
	c.q.uses = slices.Delete(c.q.uses, before, after) // the old reading has columns that nobody meant, such as true
	return byRules(old, now), nil
}

// describeChange describes the new reading for [Query.NewerRules].
func describeChange(x *syntax.Corrected) string {
	if l, ok := x.Now.(*syntax.Literal); ok && l.Value.Kind() == windows.Bit {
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
