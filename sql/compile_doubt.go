package sql

import (
	"slices"
	"sync"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// doubtful is an expression whose values deserve a remark only if other records have other types.
// Text in MAX(status) is normal unless the field also has numbers, and the remainder of ms / 1000 is
// dropped on purpose unless the field also has fractions. See [Doubt].
type doubtful struct {
	kind   remark.Kind
	text   func() string
	slot   int  // in Env.doubts
	finite bool // the query has an end, and its counts are exact
}

// doubtState is what an environment has seen of a doubt.
type doubtState struct {
	of     *doubtful
	minute windows.Tick // of the event time
	Doubt
}

// lazyText returns the text of an expression on demand, because most expressions never get a remark.
func lazyText(x syntax.Expr) func() string {
	return sync.OnceValue(func() string { return syntax.PrintExpr(x) })
}

func (c *compiler) doubt(kind remark.Kind, x syntax.Expr) *doubtful {
	c.doubts++
	return &doubtful{kind, lazyText(x), c.doubts - 1, c.o.Finite}
}

// doubt returns the state of a doubt.
func (e *Env) doubt(d *doubtful) *Doubt {
	if d.slot >= len(e.doubts) {
		e.doubts = append(e.doubts, make([]doubtState, d.slot+1-len(e.doubts))...)
	}
	s := &e.doubts[d.slot]
	if s.of != d { // queries can share an environment
		*s = doubtState{of: d, Doubt: Doubt{Kind: d.kind, Text: d.text(), batches: !d.finite}}
	}
	if minute := e.Timestamp / windows.Minute; minute != s.minute {
		s.minute, s.suspects = minute, 0
	}
	return &s.Doubt
}

// TakeDoubts makes an environment go on with the doubts of another, which it replaces.
func (e *Env) TakeDoubts(old *Env) { e.doubts = old.doubts }

// watchedArg is an argument of MIN or MAX that can be text.
type watchedArg struct {
	arg int
	*doubtful
}

// watchExtreme makes the query report the text that a call of MIN or MAX leaves out.
func (c *compiler) watchExtreme(x *syntax.Call, a windows.Aggregate) {
	if !a.Text && mayBeText(x.Args[0]) && !slices.ContainsFunc(c.q.watched, func(w watchedArg) bool { return w.arg == a.Arg }) {
		c.q.watched = append(c.q.watched, watchedArg{a.Arg, c.doubt(remark.MixedText, x)})
	}
}

// unwatchNumeric stops watching the arguments of aggregates such as AVG, which report text themselves.
func (q *Query) unwatchNumeric() {
	q.watched = slices.DeleteFunc(q.watched, func(w watchedArg) bool {
		return slices.ContainsFunc(q.Aggregates, func(a windows.Aggregate) bool { return a.Arg == w.arg && a.Kind.Numeric() })
	})
}

// noteRounding remembers the operand of FLOOR or of a cast to bigint, whose fraction is not wanted.
func (c *compiler) noteRounding(x syntax.Expr) {
	if f, ok := x.(*syntax.Call); ok && len(f.Args) == 1 && syntax.EqualNames(f.Name, "FLOOR") {
		c.rounded, c.floored = f.Args[0], true
	} else if cast, ok := x.(*syntax.CastExpr); ok && cast.Kind == windows.Bigint {
		c.rounded, c.floored = cast.X, false
	}
}

// division compiles a / b so that it reports dropped remainders. It returns false for a division
// that treats all records alike. Below FLOOR, only a negative quotient is wrong without its remainder.
func (c *compiler) division(x *syntax.BinaryExpr, a, b code, floored bool) (code, bool) {
	if c.o.Finite && c.o.Postgres == nil && !floored && isCount(x.X) && isCount(x.Y) {
		c.warn(x.Pos, "a division of two counts drops the remainder; multiply the first count by 1.0 to keep the fraction")
	}
	var v, w windows.Value
	if a.constant() {
		v = a.value()
	}
	if b.constant() {
		w = b.value()
	}
	if v.Kind() == windows.Bigint && w.Kind() == windows.Bigint && w.Bigint() != 0 && v.Bigint()%w.Bigint() != 0 && !floored {
		quotient := windows.BigintOf(v.Bigint() / w.Bigint())
		c.warn(x.Pos, syntax.Clip(syntax.PrintExpr(x))+" is "+syntax.NumberText(&quotient)+", because a division of integers drops the remainder; write "+syntax.NumberText(&w)+".0 as the divisor to keep the fraction")
	}
	if v.Kind() == windows.Float || w.Kind() == windows.Float || a.constant() && b.constant() {
		return code{}, false
	}
	f, g, d := a.eval, b.eval, c.doubt(remark.Remainder, x)
	return fold(func(e *Env) windows.Value {
		v, w := f(e), g(e)
		z := e.arithmetic('/', &v, &w, x)
		switch {
		case z.Kind() == windows.Float:
			e.doubt(d).Confirm(e.Remarks)
		case z.Kind() == windows.Bigint && z.Bigint()*integerOf(&w) != integerOf(&v) && (!floored || (integerOf(&v) < 0) != (integerOf(&w) < 0)):
			e.doubt(d).Suspect(e.Remarks, &v, nil)
		}
		return z
	}, a, b), true
}

func isCount(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && syntax.EqualNames(f.Name, "COUNT")
}

// integerOf returns a bigint that may be in quotes.
func integerOf(v *windows.Value) int64 {
	if v.Kind() != windows.String {
		return v.Bigint()
	}
	n, _ := parseNumber(v.Str())
	return n.Bigint()
}
