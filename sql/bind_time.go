package sql

import (
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
)

// isTemporal reports whether a type is a date, a timestamp, a time of day or an interval.
func isTemporal(t syntax.Type) bool { return t.IsTime() || t.IsLength() }

// timeArithmetic types an operator of which an operand is a time or an interval.
func (b *binder) timeArithmetic(x *syntax.BinaryExpr) syntax.Expr {
	b.arrangeTimes(x)

	switch {
	case b.postgres && b.types[x.X].IsLength(): // PostgreSQL's intervals keep months, days and seconds apart
		if y := b.intervalArithmetic(x); y != nil {
			return y
		}
	case x.Op == "*" || x.Op == "/":
		return b.timeProduct(x)
	case x.Op == "+" || x.Op == "-":
		return b.timeSum(x)
	}
	return b.noOperator(x)
}

// arrangeTimes puts the time of a sum and the interval of a product first, and gives strings their types.
func (b *binder) arrangeTimes(x *syntax.BinaryExpr) {
	left, right := b.types[b.finite(x.X)], b.types[b.finite(x.Y)]

	switch x.Op {
	case "*":
		if right.IsLength() && b.postgres {
			x.X, x.Y = x.Y, x.X
		}

	case "+":
		// Beside an interval, a time of day or a field without a firm type is the time of the sum.
		isLooseField := isLoose(right) && !b.isUntyped(x.Y)
		actsAsTime := left.IsLength() && (right == syntax.TypeTime || isLooseField)
		if right.IsTime() || actsAsTime {
			x.X, x.Y = x.Y, x.X
		}
		b.typeStringInSum(x)

	case "-":
		b.typeStringInSum(x)
	}
}

// typeStringInSum types a string in a sum or a difference, if the string is an interval or a time of day.
func (b *binder) typeStringInSum(x *syntax.BinaryExpr) {
	left, right := b.types[x.X], b.types[x.Y]

	if b.isUntyped(x.X) && right.IsLength() { // '1 day' + interval
		if _, ok := civil.ParseInterval(syntax.LiteralOf(x.X).Value.Str()); ok {
			x.X = b.coerce(x.X, right)
			return
		}
	}
	if !b.isUntyped(x.Y) {
		return
	}

	text := syntax.LiteralOf(x.Y).Value.Str()
	if x.Op == "-" && left == syntax.TypeTime && strings.Contains(text, ":") { // time of day - '08:00'
		x.Y = b.coerce(x.Y, left)
		return
	}

	// A string that spells a time gets its type later, from the other operand.
	if _, isTime := b.timeLiteral(text, syntax.TypeTimestamp); !isTime {
		x.Y = b.coerce(x.Y, syntax.TypeInterval)
	}
}

// timeProduct is timeArithmetic for * and /.
func (b *binder) timeProduct(x *syntax.BinaryExpr) syntax.Expr {
	switch left, right := b.types[x.X], b.types[x.Y]; {
	case x.Op == "*" && !isTemporal(left) && right.IsLength(): // number * interval
		x.X = b.coerce(x.X, syntax.TypeDouble)
		x.Y = b.asInterval(x.Y)
		return b.typed(x, syntax.TypeInterval)

	case left.IsLength() && !isTemporal(right): // interval * number, or interval / number
		x.X = b.asInterval(x.X)
		x.Y = b.coerce(x.Y, syntax.TypeDouble)
		return b.typed(x, syntax.TypeInterval)

	case x.Op == "/" && left.IsLength() && right.IsLength(): // the ratio of two intervals
		return b.typed(x, syntax.TypeDouble)
	}
	return b.noOperator(x)
}

// timeSum is timeArithmetic for + and -.
func (b *binder) timeSum(x *syntax.BinaryExpr) syntax.Expr {
	switch left, right := b.types[x.X], b.types[x.Y]; {
	case left.IsNumber(): // a number has no unit, and arrangeTimes has turned integer + date around
		return b.noOperator(x)

	case left.IsLength() && right.IsLength(): // interval ± interval
		x.X, x.Y = b.asInterval(x.X), b.asInterval(x.Y)
		if left == syntax.TypeTime && right == syntax.TypeInterval { // the sum would not wrap around at midnight
			return b.fail(syntax.ErrorAt(x.Pos, "the interval added to the timestamp, and then ::time", "an interval cannot be added to a time of day"))
		}
		return b.typed(x, syntax.TypeInterval)

	case left == syntax.TypeDate && right.IsInteger(): // date ± days
		day := syntax.CallOf(x.Pos, syntax.IntervalFunction, syntax.TextAt(x.Pos, "1 day"))
		x.Y = &syntax.BinaryExpr{Pos: x.Pos, Op: "*", X: x.Y, Y: day}
		return b.typed(x, syntax.TypeDate)

	case right.IsLength(): // time ± interval
		return b.shift(x)

	case x.Op == "-" && !right.IsNumber() && !left.IsLength(): // time - time, which for two dates is a number of days
		if b.unify(&x.X, &x.Y) == syntax.TypeDate {
			unit := &syntax.ColumnRef{Pos: x.Pos, Path: []string{syntax.UnitDay.String()}}
			return b.typed(syntax.CallOf(x.Pos, "DATEDIFF", unit, x.Y, x.X), syntax.TypeInteger)
		}
		return b.typed(x, syntax.TypeInterval)
	}
	return b.noOperator(x)
}

// shift types the sum of a time and an interval.
func (b *binder) shift(x *syntax.BinaryExpr) syntax.Expr {
	t := syntax.TypeLocalTimestamp
	zone := ""
	if !b.types[x.X].IsLocal() {
		x.X = b.need(x.X, syntax.TypeTimestamp)
		t = syntax.TypeTimestamp
		zone = b.zone
	}

	// Without a zone, a constant number of seconds needs no calendar.
	isPlainSum := zone == "" && syntax.LiteralOf(x.Y) != nil && !b.mayBeSpelled(x.Y)
	if !b.postgres || isPlainSum {
		x.Y = b.asInterval(x.Y)
		return b.typed(x, t)
	}

	if x.Op == "-" {
		x.Y = b.signed(&syntax.UnaryExpr{Pos: x.Pos, Op: "-", X: x.Y})
	}
	return b.callOf(t, addInZone, x.X, x.Y, syntax.TextAt(x.Pos, zone))
}

// finite refuses to compute with 'infinity', which is only the last of all times here.
func (b *binder) finite(x syntax.Expr) syntax.Expr {
	if b.infinite[x] && b.postgres {
		return b.fail(syntax.ErrorOf(errkind.NotSupported, x.Position(), "a comparison", "computing with an infinite time is not supported"))
	}
	return x
}

// asInterval makes an expression an interval by its form: see isInterval.
func (b *binder) asInterval(x syntax.Expr) syntax.Expr {
	if x = b.coerce(x, syntax.TypeInterval); isIntervalWithin(x, 1) {
		return x
	}
	if b.postgres && b.types[x].IsLength() { // the compiler would take a float for seconds without days
		x = syntax.CallOf(x.Position(), intervalText, x)
		if v, ok := valueOfConstant(x); ok {
			x = &syntax.Literal{Pos: x.Position(), Value: v}
		}
	}
	return b.typed(syntax.CallOf(x.Position(), syntax.IntervalFunction, x), syntax.TypeInterval)
}

// toLocal returns what the session's clocks show at a point in time.
func (b *binder) toLocal(x syntax.Expr) syntax.Expr {
	if t := b.types[x]; t.IsLocal() || t == syntax.TypeText {
		return x
	}
	if b.zone == "" {
		return b.retyped(x, syntax.TypeLocalTimestamp)
	}
	return b.typed(syntax.CallOf(x.Position(), syntax.AtTimeZone, x, syntax.TextAt(x.Position(), b.zone)), syntax.TypeLocalTimestamp)
}

// fromLocal is the opposite of toLocal.
func (b *binder) fromLocal(x syntax.Expr) syntax.Expr {
	if b.zone == "" {
		return b.retyped(x, syntax.TypeTimestamp)
	}
	at := x.Position()
	return b.typed(syntax.CallOf(at, syntax.AtTimeZone, x, syntax.TextAt(at, b.zone), syntax.TextAt(at, "UTC")), syntax.TypeTimestamp)
}
