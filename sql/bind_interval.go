package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// This file binds the intervals and the times of day of PostgreSQL's dialect. For their values, see
// [civil.Interval.Value]. The engine's aggregates and sort keys know nothing of intervals, and get numbers instead.

// mayBeSpelled reports whether an expression is an interval whose value can be a text.
func (b *binder) mayBeSpelled(x syntax.Expr) bool {
	spelled := true
	switch x := x.(type) {
	case *syntax.BinaryExpr: // the difference of two times
		spelled = false
	case *syntax.Literal:
		spelled = x.Value.Kind() == windows.String
	case *syntax.Call:
		spelled = x.Name != intervalLength
	}
	return spelled && b.postgres && b.types[x] == syntax.TypeInterval
}

// compareAsSeconds replaces the intervals in a comparison with their seconds, if the comparison has both a number
// and a computed interval, as in time - lag(time) OVER (…) > 600. PostgreSQL refuses that, but gemello's dialect does
// not. A number beside only constant intervals stays an error, since the number's unit is unknown.
func (b *binder) compareAsSeconds(xs []*syntax.Expr) {
	isNumber := func(x *syntax.Expr) bool { return b.types[*x].IsNumber() }
	isComputed := func(x *syntax.Expr) bool { return b.types[*x] == syntax.TypeInterval && syntax.LiteralOf(*x) == nil }
	if !b.postgres || !slices.ContainsFunc(xs, isNumber) || !slices.ContainsFunc(xs, isComputed) {
		return
	}

	for _, x := range xs {
		if b.isUntyped(*x) {
			*x = b.coerce(*x, syntax.TypeInterval)
		}
		if b.types[*x] == syntax.TypeInterval {
			*x = b.retyped(b.sortable(*x), syntax.TypeDouble)
		}
	}
}

// callOf returns a call with the type of its result.
func (b *binder) callOf(t syntax.Type, name string, args ...syntax.Expr) syntax.Expr {
	return b.typed(syntax.CallOf(args[0].Position(), name, args...), t)
}

// intervalArithmetic binds an operator of which the left operand is an interval or a time of day. It returns nil
// if there is no such operator.
func (b *binder) intervalArithmetic(x *syntax.BinaryExpr) syntax.Expr {
	left, right := b.types[x.X], b.types[x.Y]
	switch sums := x.Op == "+" || x.Op == "-"; {
	case x.Op == "/" && right.IsLength():
		x.X, x.Y = b.sortable(x.X), b.sortable(x.Y)
		return b.typed(x, syntax.TypeDouble)
	case x.Op == "*" || x.Op == "/":
		return b.callOf(syntax.TypeInterval, intervalOperator+x.Op, x.X, b.number(x.Y))
	case !sums || !right.IsLength() || (x.Op == "+" && right == syntax.TypeTime):
		return nil
	}
	sum := b.callOf(syntax.TypeInterval, intervalOperator+x.Op, x.X, x.Y)
	if left == syntax.TypeTime && right == syntax.TypeInterval {
		return b.callOf(syntax.TypeTime, intervalClock, sum)
	}
	return sum
}

// withArguments returns a copy of a call in which each argument is wrapped.
func (b *binder) withArguments(x *syntax.Call, t syntax.Type, wrap func(syntax.Expr) syntax.Expr) syntax.Expr {
	y := *b.shared(x).(*syntax.Call)
	y.Args = nil
	for _, arg := range x.Args {
		y.Args = append(y.Args, wrap(arg))
	}
	return b.typed(&y, t)
}

// intervalTotal binds SUM or AVG of intervals, which treat months, days and time separately.
func (b *binder) intervalTotal(x *syntax.Call) syntax.Expr {
	var totals []syntax.Expr
	for _, part := range [...]string{intervalMonths, intervalDays, intervalMicroseconds} {
		totals = append(totals, b.withArguments(x, syntax.TypeDouble, func(arg syntax.Expr) syntax.Expr { return b.callOf(syntax.TypeDouble, part, arg) }))
	}
	return b.callOf(syntax.TypeInterval, intervalOfParts, totals...)
}

// outermostInterval binds MIN, MAX, LEAST or GREATEST of intervals. One call finds the length, and another finds
// the outermost of the intervals that are texts.
func (b *binder) outermostInterval(x *syntax.Call) syntax.Expr {
	ranked := func(arg syntax.Expr) syntax.Expr { return b.sortable(b.callOf(syntax.TypeText, intervalRank, arg)) }
	return b.callOf(syntax.TypeInterval, intervalOfRank, b.withArguments(x, syntax.TypeDouble, b.sortable), b.withArguments(x, syntax.TypeText, ranked))
}

// intervalPart binds EXTRACT from an interval or a time of day.
func (b *binder) intervalPart(x *syntax.Call) syntax.Expr {
	operand, isClock := x.Args[1], b.types[x.Args[1]] == syntax.TypeTime
	if isEpochCall(x) && !b.mayBeSpelled(operand) {
		return b.retyped(operand, syntax.TypeDouble)
	}
	if l := syntax.LiteralOf(x.Args[0]); l != nil && isClock {
		if unit, ok := civil.Unit(l.Value.Str()); ok && unit.Ticks == 0 {
			return b.fail(syntax.ErrorOf(errkind.InvalidArgument, l.Pos, "hour, minute, second or epoch", "%s is not a part of a time of day", syntax.PrintExpr(l)))
		}
	}
	return b.callOf(syntax.TypeDouble, intervalField, x.Args[0], operand)
}

// calendarCall binds the functions of times that only PostgreSQL's dialect has. It returns nil for any other call.
func (b *binder) calendarCall(x *syntax.Call, name string) syntax.Expr {
	const integer, double, interval, local = syntax.TypeInteger, syntax.TypeDouble, syntax.TypeInterval, syntax.TypeLocalTimestamp
	takes := func(least int, types ...syntax.Type) bool {
		if err := syntax.CheckArgs(x, name, least, len(types)); err != nil {
			b.fail(err)
			return false
		}
		for i := range x.Args {
			x.Args[i] = b.need(x.Args[i], types[i])
		}
		return true
	}
	switch args := x.Args; {
	case name == "AGE" && takes(1, local, local):
		if len(args) == 1 {
			args = []syntax.Expr{b.coerce(syntax.TextAt(x.Pos, "today"), local), args[0]}
		}
		b.unify(&args[0], &args[1])
		return b.callOf(interval, timeAge, b.toLocal(b.finite(args[0])), b.toLocal(b.finite(args[1])))
	case name == "MAKE_DATE" && takes(3, integer, integer, integer):
		return b.callOf(syntax.TypeDate, makeDate, args...)
	case name == "MAKE_TIME" && takes(3, integer, integer, double):
		return b.callOf(syntax.TypeTime, makeTime, args...)
	case name == "MAKE_TIMESTAMP" && takes(6, integer, integer, integer, integer, integer, double),
		name == "MAKE_TIMESTAMPTZ" && takes(6, integer, integer, integer, integer, integer, double, syntax.TypeText):
		t := b.shift(&syntax.BinaryExpr{Pos: x.Pos, Op: "+", X: b.callOf(local, makeDate, args[:3]...), Y: b.callOf(interval, makeTime, args[3:6]...)})
		if name == "MAKE_TIMESTAMP" {
			return t
		} else if len(args) == 6 {
			return b.fromLocal(t)
		}
		return b.callOf(syntax.TypeTimestamp, syntax.AtTimeZone, t, withoutAbbreviation(args[6]), syntax.TextAt(x.Pos, "UTC"))
	case name == "MAKE_INTERVAL" && takes(0, integer, integer, integer, integer, integer, integer, double):
		for i := range args {
			if args[i].Position() == x.Pos { // the parser's NULL for an argument that was not named
				args[i] = syntax.IntegerAt(x.Pos, 0)
			}
		}
		return b.typed(syntax.CallOf(x.Pos, makeInterval, args...), interval)
	case (name == "JUSTIFY_HOURS" || name == "JUSTIFY_DAYS" || name == "JUSTIFY_INTERVAL") && takes(1, interval):
		return b.callOf(interval, strings.Replace(name, "_", " ", 1), args...)
	}
	return nil
}
