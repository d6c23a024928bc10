package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Earliest says how far back the WHERE conditions of a finite query ask for records. A field is
// windows.Unset if there is no such condition, and windows.MinTick if the conditions set no lower bound.
type Earliest struct {
	// Arrival and Measured follow from comparisons of the arrival time, or of $time, with constants. No record
	// with an earlier arrival or time of measurement can match, unless a topic's payload dates it ahead.
	Arrival, Measured windows.Tick
	// Other follows from any other condition on a time. It is only a hint, because such a condition does
	// not say when the matching records have arrived.
	Other windows.Tick
}

func noTimeCondition() Earliest { return Earliest{windows.Unset, windows.Unset, windows.Unset} }

func (e Earliest) and(o Earliest) Earliest {
	return Earliest{max(e.Arrival, o.Arrival), max(e.Measured, o.Measured), max(e.Other, o.Other)}
}

func (e Earliest) or(o Earliest) Earliest {
	either := func(a, b windows.Tick) windows.Tick {
		if a == b {
			return a
		}
		return max(min(a, b), windows.MinTick) // a side without a time condition matches at any time
	}
	return Earliest{either(e.Arrival, o.Arrival), either(e.Measured, o.Measured), either(e.Other, o.Other)}
}

// EarliestOf returns the earliest times that any step of some finite queries asks for.
func EarliestOf(queries []*Query) Earliest {
	all := noTimeCondition()
	lower := func(least *windows.Tick, t windows.Tick) {
		if t != windows.Unset && (*least == windows.Unset || t < *least) {
			*least = t
		}
	}
	// A condition on the arrival time makes the hints on the same path to a source unnecessary.
	var visit func(q *Query, e Earliest)
	visit = func(q *Query, e Earliest) {
		if q.earliest != nil {
			lower(&e.Arrival, q.earliest.Arrival)
			lower(&e.Measured, q.earliest.Measured)
			lower(&e.Other, q.earliest.Other)
		}
		for _, in := range q.Reads() {
			for _, part := range in.Query.Parts() {
				visit(part, e)
			}
		}
		lower(&all.Measured, e.Measured)
		if lower(&all.Arrival, e.Arrival); (q.IsLeaf() && q.Source != syntax.TwinsSource || q.IsFeed()) && e.Arrival == windows.Unset {
			lower(&all.Other, e.Other)
		}
	}
	for _, q := range queries {
		visit(q, noTimeCondition())
	}
	return all
}

// Mentioned returns the earliest constant time that some finite queries compare with anything outside of WHERE,
// or take as a bound of a series. It is windows.Unset if there is no such time. open says that a
// source is read without a bound on the time of its records, so that the range decides what it has.
func Mentioned(queries []*Query) (earliest windows.Tick, open bool) {
	earliest = windows.Unset
	for _, q := range queries {
		for _, n := range q.Nodes() {
			if n.mentioned != nil && (earliest == windows.Unset || *n.mentioned < earliest) {
				earliest = *n.mentioned
			}
		}
		reads := slices.ContainsFunc(Leaves([]*Query{q}), func(l *Query) bool { return l.Source != syntax.TwinsSource })
		open = open || reads && EarliestOf([]*Query{q}).Arrival == windows.Unset
	}
	return earliest, open
}

// GoesByTopicArrival reports whether a step of a finite query reads a topic, and has the arrival time in
// TIMESTAMP BY or compares it with a constant in WHERE.
func (q *Query) GoesByTopicArrival() bool {
	asks := q.comparesArrival || (q.Timestamp != nil && q.clockOf(&q.Timestamp.code) == arrivalClock)
	return asks && slices.ContainsFunc(Leaves([]*Query{q}), func(leaf *Query) bool { return !leaf.FromDevices })
}

// noteMentioned notes the earliest time for [Mentioned]. The bounds of a series are columns of the stage before it.
func (c *compiler) noteMentioned(s *syntax.Select) {
	if !c.o.Finite || c.checking || len(c.faults.list) > 0 {
		return
	}
	t := timeConditions{c: c, uses: map[syntax.Expr]timeUse{}}
	note := func(xs ...syntax.Expr) {
		for _, x := range xs {
			if at, ok := t.constantTime(x); ok && (c.q.mentioned == nil || at < *c.q.mentioned) {
				c.q.mentioned = &at
			}
		}
	}
	seen := map[syntax.Expr]bool{}
	visit := func(x syntax.Expr) (syntax.Expr, bool) {
		if seen[x] { // steps share expressions
			return x, true
		}
		switch seen[x] = true; x := x.(type) {
		case *syntax.Between:
			note(x.Lo)
		case *syntax.BinaryExpr:
			if comparisonOf(x.Op) != 0 {
				note(x.X, x.Y)
			}
		}
		return nil, false
	}
	_, _ = syntax.RewriteWhole(s.Having, visit, syntax.KeepColumn)
	for _, item := range s.Items {
		if _, _ = syntax.RewriteWhole(item.Expr, visit, syntax.KeepColumn); c.q.Input != nil && c.q.Input.IsFeed() && item.Expr != nil {
			note(item.Expr)
		}
	}
}

// timeConditions finds the [Earliest] of a WHERE that has been compiled. Steps share expressions, so
// it remembers its results.
type timeConditions struct {
	c       *compiler
	known   map[signedCondition]Earliest
	uses    map[syntax.Expr]timeUse
	stamped []int // the fields that TIMESTAMP BY reads, as in code.column
}

type signedCondition struct {
	x       syntax.Expr
	negated bool
}

// timeUse says whether an expression can differ between rows, and whether it involves a time.
type timeUse struct{ varies, timed bool }

// noteEarliest notes how far back the WHERE of a finite query asks for records.
func (c *compiler) noteEarliest(s *syntax.Select) {
	if !c.o.Finite || c.checking || len(c.faults.list) > 0 {
		return
	}
	t := timeConditions{c: c, known: map[signedCondition]Earliest{}, uses: map[syntax.Expr]timeUse{}}
	_, _ = syntax.Rewrite(s.From.Timestamp, func(r *syntax.ColumnRef) (syntax.Expr, error) {
		if v, err := c.expr(r); err == nil && v.column > 0 {
			t.stamped = append(t.stamped, v.column)
		}
		return r, nil
	})
	c.q.earliest = new(t.of(s.Where, false))
	if c.q.IsLeaf() && s.From.Dedup.Keys == nil { // a duplicate counts even if WHERE rejects its first copy
		c.q.bounds = new(t.boundsOf(s.Where, map[syntax.Expr]bounds{}))
	}
}

// of returns the Earliest of a condition, or of its negation.
func (t *timeConditions) of(x syntax.Expr, negated bool) Earliest {
	e, ok := t.known[signedCondition{x, negated}]
	if !ok {
		e = t.derive(x, negated)
		t.known[signedCondition{x, negated}] = e
	}
	return e
}

func (t *timeConditions) derive(x syntax.Expr, negated bool) Earliest {
	switch x := x.(type) {
	case *syntax.Spelled:
		return t.of(x.X, negated)
	case *syntax.IsNull:
		return noTimeCondition()
	case *syntax.UnaryExpr:
		if x.Op == "NOT" {
			return t.of(x.X, !negated)
		}
	case *syntax.Between:
		return t.compared(x.X, x.Lo, x.Not == negated)
	case *syntax.InList:
		e := t.compared(x.X, x.List[0], x.Not == negated)
		for _, y := range x.List[1:] {
			e = e.or(t.compared(x.X, y, x.Not == negated))
		}
		return e
	case *syntax.BinaryExpr:
		subject, bound, flipped := x.X, x.Y, !t.use(x.X).varies
		if flipped {
			subject, bound = bound, subject
		}
		switch x.Op {
		case "AND", "OR":
			if (x.Op == "AND") != negated {
				return t.of(x.X, negated).and(t.of(x.Y, negated))
			}
			return t.of(x.X, negated).or(t.of(x.Y, negated))
		case "=":
			return t.compared(subject, bound, !negated)
		case ">", ">=":
			return t.compared(subject, bound, flipped == negated)
		case "<", "<=":
			return t.compared(subject, bound, flipped != negated)
		}
	}
	return t.unbounded(x)
}

// compared returns the Earliest of a comparison. lower says that the subject must be at least the bound.
func (t *timeConditions) compared(subject, bound syntax.Expr, lower bool) Earliest {
	at, ok := t.constantTime(bound)
	if !ok {
		return t.unbounded(subject).and(t.unbounded(bound))
	}
	source, _, late := t.unrounded(subject)
	if at = max(at-late, windows.MinTick); !lower {
		at = windows.MinTick
	}
	if f, _ := t.fieldBelow(source); f != nil && f.builtin >= builtinStart { // a period ends at or after its start
		return Earliest{at, at, windows.Unset}
	}

	switch t.clockOf(source) {
	case arrivalClock: // a late upload can have any earlier time of measurement
		t.c.q.comparesArrival = true
		return Earliest{at, windows.MinTick, windows.Unset}
	case measuredClock, payloadClock:
		return Earliest{max(at-MaxClockLead, windows.MinTick), at, windows.Unset}
	case rangeClock:
		return Earliest{at, at, windows.Unset}
	}
	if f, ok := subject.(*syntax.Call); ok && len(f.Args) > 0 { // the function may shift the time
		at = windows.MinTick
	}
	return Earliest{windows.Unset, windows.Unset, at}
}

// unbounded returns the Earliest of an expression from which no bound follows.
func (t *timeConditions) unbounded(x syntax.Expr) Earliest {
	if !isJoinLookup(x) && t.use(x).timed {
		return Earliest{windows.Unset, windows.Unset, windows.MinTick}
	}
	return noTimeCondition()
}

func (t *timeConditions) constantTime(x syntax.Expr) (windows.Tick, bool) {
	if t.use(x).varies {
		return 0, false
	}
	v, err := t.c.expr(x)
	if err != nil || !v.constant() {
		return 0, false
	}
	return timeIn(v.value())
}

// timeIn returns the time that a value is or spells.
func timeIn(v windows.Value) (windows.Tick, bool) {
	if v.Kind() == windows.Datetime {
		return v.Datetime(), true
	}
	return windows.RecognizeTime(v.Str())
}

func (t *timeConditions) use(x syntax.Expr) timeUse {
	u, ok := t.uses[x]
	if ok {
		return u
	}
	if s, ok := syntax.AsSpelled(x); ok { // its spelling has columns that nobody has meant
		u = t.use(s.X)
		t.uses[x] = u
		return u
	}

	switch x := x.(type) {
	case *syntax.Literal:
		_, u.timed = timeIn(x.Value)
	case *syntax.ColumnRef:
		v, err := t.c.expr(x)
		u = timeUse{true, err == nil && (t.c.q.clockOf(&v) != noClock || slices.Contains(t.stamped, v.column))}
	case *syntax.Call:
		u.varies = strings.Contains(x.Name, ".") // a user function, or one of System
		u.timed = slices.Contains([]string{"SYSTEM.TIMESTAMP", "DATEPART", "DATENAME", "YEAR", "MONTH", "DAY", "DATE_PART"}, strings.ToUpper(x.Name))
	}
	_, _ = syntax.RewriteWhole(x, func(operand syntax.Expr) (syntax.Expr, bool) {
		if operand != x {
			inner := t.use(operand)
			u = timeUse{u.varies || inner.varies, u.timed || inner.timed}
		}
		return operand, operand != x
	}, syntax.KeepColumn)
	t.uses[x] = u
	return u
}

// clock says which time of a record an expression is.
type clock uint8

const (
	noClock clock = iota
	arrivalClock
	measuredClock
	rangeClock   // the time by which the range selects records, which is either of the two
	payloadClock // $time in a topic, where a member of the payload can have any time
)

func (t *timeConditions) clockOf(x syntax.Expr) clock {
	switch q := t.c.q; x := x.(type) {
	case *syntax.CastExpr:
		if x.Kind == windows.Datetime {
			return t.clockOf(x.X)
		}
	case *syntax.Call:
		switch {
		case !syntax.EqualNames(x.Name, "System.Timestamp") || !q.IsLeaf():
		case q.Timestamp == nil:
			return rangeClock
		default:
			return q.clockOf(&q.Timestamp.code)
		}
	case *syntax.ColumnRef:
		if v, err := t.c.expr(x); err == nil {
			return q.clockOf(&v)
		}
	}
	return noClock
}

// clockOf returns which time of a record an expression is. The time may have passed through operators.
func (q *Query) clockOf(v *code) clock {
	if v.column > 0 {
		switch f := q.fields[v.column-1]; {
		case f.builtin == builtinEnqueued, f.builtin == builtinProcessed, f.builtin == builtinHubEnqueued:
			return arrivalClock
		case f.builtin != builtinMeasured:
			return noClock
		case f.path == nil:
			return measuredClock
		}
		return payloadClock
	}
	if v.input == 0 || q.Input == nil {
		return noClock
	}
	name := q.Input.outputs[v.input-1].name // an operator's columns have the names that its inputs gave them
	for _, in := range q.Input.Inputs {
		for i := range in.Query.outputs {
			if o := &in.Query.outputs[i]; !o.star && o.name == name {
				if c := in.Query.clockOf(&o.expr.code); c != noClock {
					return c
				}
			}
		}
	}
	return noClock
}
