package sql

import (
	"math"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Test is a condition of a [ColumnPlan]. Each NOT has been moved down to the simple tests, so it only
// matters whether a test is true, and not whether it is false or unknown.
type Test struct {
	// Left and Right are nil for a simple test. Otherwise both must pass, or with Either one of them.
	Left, Right *Test
	Either      bool

	// A simple test depends on nothing but its Term, and [Probe.Passes] evaluates it for any value. The
	// following fields describe the usual tests more directly. Those tests cause no remarks.
	Term
	// Not inverts the test that Null, Ranges or Words describes. NULL passes only the test Null.
	Not bool
	// Null says that the test is IS NULL.
	Null bool
	// Ranges, if there are any, have the numbers that pass. If the operand is a time, they have its datetimes.
	Ranges []Range
	// Words, if there are any, are the texts that pass.
	Words []string

	negated bool
	// conditions are the compiled test within an even and an odd number of NOTs. Their remarks can differ.
	conditions [2]func(*Env) tri
}

// Range is an interval of values. A limit that is NULL does not apply, and an open limit is excluded.
type Range struct {
	Low, High         windows.Value
	LowOpen, HighOpen bool
}

// maxRanges limits Test.Ranges, because each range takes a loop over the values.
const maxRanges = 16

// test returns the plan of a condition or of its negation, or nil if the condition has no plan.
func (p *columnPlanner) test(x syntax.Expr, negated bool) *Test {
	if p.tests++; p.tests > maxTests {
		return nil
	}
	t := &Test{Not: negated, negated: negated}
	subject, constants, op := x, []syntax.Expr(nil), ""
	switch x := x.(type) {
	case *syntax.UnaryExpr:
		if x.Op == "NOT" {
			return p.test(x.X, !negated)
		}
	case *syntax.BinaryExpr:
		if x.Op == "AND" || x.Op == "OR" {
			t = &Test{Left: p.test(x.X, negated), Right: p.test(x.Y, negated), Either: (x.Op == "OR") != negated}
			if t.Left == nil || t.Right == nil {
				return nil
			}
			return t
		}
		if comparisonOf(x.Op) == 0 {
			return nil
		}
		if subject, constants, op = x.X, []syntax.Expr{x.Y}, x.Op; p.isConstant(x.X) {
			subject, constants, op = x.Y, []syntax.Expr{x.X}, mirroredComparison(x.Op)
		}
		if op == "<>" {
			op, t.Not = "=", !t.Not
		}
	case *syntax.Between:
		subject, constants, op, t.Not = x.X, []syntax.Expr{x.Lo, x.Hi}, "BETWEEN", t.Not != x.Not
	case *syntax.InList:
		subject, constants, op, t.Not = x.X, x.List, "=", t.Not != x.Not
	case *syntax.IsNull:
		subject, t.Null, t.Not = x.X, !p.isConstant(x.X), t.Not != x.Not
	case *syntax.Like:
		subject, constants = x.X, []syntax.Expr{x.Pattern}
	}
	return p.simpleTest(t, x, subject, op, constants)
}

func (p *columnPlanner) isConstant(x syntax.Expr) bool {
	_, ok := p.constant(x)
	return ok
}

func mirroredComparison(op string) string {
	switch op {
	case "<":
		return ">"
	case "<=":
		return ">="
	case ">":
		return "<"
	case ">=":
		return "<="
	}
	return op
}

// simpleTest completes the test t for the condition x, which compares a subject with some constants.
func (p *columnPlanner) simpleTest(t *Test, x, subject syntax.Expr, op string, constants []syntax.Expr) *Test {
	values := make([]windows.Value, len(constants))
	var ok bool
	for i, y := range constants {
		if values[i], ok = p.constant(y); !ok {
			return nil
		}
	}
	if !p.isConstant(subject) {
		if t.Term, ok = p.operand(subject); !ok {
			return nil
		}
		t.Ranges, t.Words = rangesOf(op, values, t.IsTime()), wordsOf(op, values)
	}
	for i := range t.conditions {
		p.negated = i == 1
		compiled, err := p.condition(x)
		if err != nil {
			return nil
		}
		t.conditions[i] = compiled.eval
	}
	return t
}

// rangesOf returns Test.Ranges for a comparison with some values.
func rangesOf(op string, values []windows.Value, times bool) (ranges []Range) {
	if op == "" || len(values) > maxRanges {
		return nil
	}
	for _, v := range values {
		ok := v.Kind() == windows.Bigint || v.Kind() == windows.Float && !math.IsNaN(v.Float())
		if times {
			v, ok = new(Env).cast(v, windows.Datetime)
		}
		if !ok || v.IsNull() {
			return nil
		}
		r := Range{Low: v, High: v, LowOpen: op == ">", HighOpen: op == "<"}
		switch op[0] {
		case '<':
			r.Low = windows.Value{}
		case '>':
			r.High = windows.Value{}
		}
		ranges = append(ranges, r)
	}
	if op == "BETWEEN" {
		return []Range{{Low: ranges[0].Low, High: ranges[1].High}}
	}
	return ranges
}

// wordsOf returns Test.Words for a comparison with some values. A time has several spellings, so it is no word.
func wordsOf(op string, values []windows.Value) (words []string) {
	for _, v := range values {
		if op != "=" || v.Kind() != windows.String || mayBeTime(v.Str()) {
			return nil
		}
		words = append(words, v.Str())
	}
	return words
}

// A Probe evaluates the simple tests of one query for single values. It is not safe for concurrent use.
type Probe struct {
	env      *Env
	remarked bool
}

// NewProbe returns a probe for the tests of the query's [ColumnPlan].
func (q *Query) NewProbe() *Probe {
	p := &Probe{env: q.NewEnv()}
	// A simple test reads only one field, so all fields can share a slot.
	p.env.values, p.env.index = make([]windows.Value, 1), make([]int32, len(q.fields))
	p.env.Remarks = func(remark.Event) { p.remarked = true }
	return p
}

// Passes reports whether a simple test is true for a value of its operand. If quiet is false, the test may cause
// a remark or an error, and the query itself must evaluate each record with that value.
func (p *Probe) Passes(t *Test, v windows.Value) (passes, quiet bool) {
	e := p.env
	e.values[0], e.Errors, e.work, p.remarked = v, e.Errors[:0], 0, false
	for _, condition := range t.conditions {
		e.forget()
		passes = condition(e) == triOf(!t.negated)
	}
	return passes, !p.remarked && len(e.Errors) == 0
}
