package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// ColumnPlan describes a finite query over records in terms that a loop over stored columns can evaluate.
// Only queries of the usual forms have such a plan.
//
// The plan is read from the syntax after the query has been compiled, and it never replaces the compiled
// code. The caller gives each record that the plan cannot decide to that code.
type ColumnPlan struct {
	// Where is nil if all records pass.
	Where *Test
	// Groups says that Keys and Args describe those of the query. Otherwise, the plan only filters.
	Groups bool
	Keys   []Term
	Args   []Argument
}

// Term is an operand that a [ColumnPlan] reads. The zero value is always NULL.
type Term struct {
	// Path is the member of the payload, or nil. If there is also an Origin, the member goes first unless it is NULL.
	Path   []string
	Origin Origin
}

// Origin is a part of the [Envelope].
type Origin uint8

// The origins of a [Term].
const (
	FromSender Origin = iota + 1
	FromArrival
	FromMeasured
)

// IsTime reports whether the operand is one of the envelope's datetimes.
func (o Term) IsTime() bool { return o.Origin == FromArrival || o.Origin == FromMeasured }

// Argument is an argument of the aggregates.
type Argument struct {
	// When is nil, or the condition without which the argument is NULL.
	When *Test
	Term
	// AsFloat says that the query casts the operand to float.
	AsFloat bool
	// Then is NULL, or the bigint that takes the place of the operand. Else is then NULL, or the bigint that the
	// argument has unless When holds.
	Then, Else windows.Value
	// Counted says that only COUNT takes the argument.
	Counted bool
}

// maxTests bounds the conditions of a plan. Steps share expressions, so their number can grow exponentially.
const maxTests = 200

// ColumnPlan returns the plan of a query that reads records, or nil if the query has none.
func (q *Query) ColumnPlan() *ColumnPlan { return q.columnPlan }

// ConfirmNumber has the effect on remarks that a number has as an argument of [Query.AppendArgs].
func (q *Query) ConfirmNumber(env *Env, arg int) {
	for _, w := range q.watched {
		if w.arg == arg {
			env.doubt(w.doubtful).Confirm(env.Remarks)
		}
	}
}

// columnPlanner compiles parts of a query again. It has a copy of the compiler, so that this work counts
// towards no limit and changes nothing in the query.
type columnPlanner struct {
	compiler
	known []field // those of the query
	tests int
}

// planColumns gives the query that has been compiled its [ColumnPlan].
func (c *compiler) planColumns() {
	q := c.q
	if !c.o.Finite || c.checking || c.legacy() || len(c.faults.list) > 0 || c.tooComplex != nil ||
		!q.IsLeaf() || q.Timestamp != nil || q.Dedup != nil || len(q.applies)+len(q.fits)+len(q.functions) > 0 {
		return
	}
	script, query := *c.compilation, *q
	script.work = 0
	p := &columnPlanner{compiler: *c, known: q.fields}
	p.compilation, p.q, p.windowed, p.inside = &script, &query, false, false
	plan := &ColumnPlan{}
	if q.Where != nil {
		if plan.Where = p.test(q.Where.syntax, false); plan.Where == nil {
			return
		}
	}
	plan.Groups = q.Window != nil && q.limits.key == maxKey && p.keys(plan) && p.arguments(plan)
	if plan.Groups || plan.Where != nil {
		q.columnPlan = plan
	}
}

// operand returns what a column stands for.
func (p *columnPlanner) operand(x syntax.Expr) (o Term, ok bool) {
	if _, isColumn := syntax.Released(x).(*syntax.ColumnRef); !isColumn {
		return o, false
	}
	v, err := p.expr(x)
	if err != nil || v.column == 0 || v.column > len(p.known) {
		return o, false
	}
	f := &p.known[v.column-1]
	if len(f.path) > 0 {
		o.Path = f.path
	}
	switch f.builtin {
	case noBuiltin:
		return o, o.Path != nil && !isTwin(f.path)
	case builtinDevice, builtinHubDevice:
		o.Origin = FromSender
	case builtinEnqueued, builtinProcessed, builtinHubEnqueued:
		o.Origin = FromArrival
	case builtinMeasured:
		o.Origin = FromMeasured
	}
	return o, o.Origin != 0
}

// constant returns the value of an expression that is the same for all records.
func (p *columnPlanner) constant(x syntax.Expr) (windows.Value, bool) {
	if c, ok := x.(*syntax.Corrected); ok { // true and false
		if l, ok := c.Now.(*syntax.Literal); ok {
			return l.Value, true
		}
	}
	if v, err := p.expr(x); err == nil && v.constant() {
		return v.value(), true
	}
	return windows.Value{}, false
}

func (p *columnPlanner) keys(plan *ColumnPlan) bool {
	for _, k := range p.q.Keys {
		o, ok := p.operand(k.syntax)
		if !ok || o.IsTime() {
			return false
		}
		plan.Keys = append(plan.Keys, o)
	}
	return true
}

func (p *columnPlanner) arguments(plan *ColumnPlan) bool {
	if slices.ContainsFunc(p.q.Aggregates, func(a windows.Aggregate) bool { return !a.Kind.TakesNumbers() }) {
		return false
	}
	for i, x := range p.q.Args {
		arg, ok := p.argument(x.syntax)
		if !ok || arg.Origin == FromSender || arg.IsTime() && arg.AsFloat {
			return false
		}
		arg.Counted = true
		for _, a := range p.q.Aggregates {
			if a.Kind == windows.CountAll || a.Arg != i {
				continue
			}
			if arg.Counted = arg.Counted && a.Kind == windows.Count; arg.IsTime() && a.Kind.Numeric() {
				return false
			}
		}
		plan.Args = append(plan.Args, arg)
	}
	return true
}

// argument reads a column, a column as a float, or a bigint. Each may be the only branch of a CASE.
func (p *columnPlanner) argument(x syntax.Expr) (arg Argument, ok bool) {
	if choice, isCase := x.(*syntax.CaseExpr); isCase {
		if choice.Operand != nil || len(choice.Whens) != 1 {
			return arg, false
		}
		if choice.Other != nil {
			if arg.Else, ok = p.constant(choice.Other); !ok {
				return arg, false
			}
		}
		if x, arg.When = choice.Whens[0].Then, p.test(choice.Whens[0].Cond, false); arg.When == nil {
			return arg, false
		}
	}
	if arg.Then, ok = p.constant(x); ok {
		return arg, arg.Then.Kind() == windows.Bigint && (arg.Else.IsNull() || arg.Else.Kind() == windows.Bigint)
	}
	if cast, isCast := x.(*syntax.CastExpr); isCast && cast.Kind == windows.Float {
		x, arg.AsFloat = cast.X, true
	}
	arg.Term, ok = p.operand(x)
	return arg, ok && arg.Else.IsNull()
}
