package sql

import (
	"math"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// signed types -x, +x and ~x.
func (b *binder) signed(x *syntax.UnaryExpr) syntax.Expr {
	if b.postgres && b.types[x.X].IsLength() && x.Op != "~" {
		return b.callOf(syntax.TypeInterval, intervalOperator+x.Op, syntax.IntegerAt(x.Pos, 0), x.X)
	} else if b.postgres {
		x.X = b.number(x.X)
	}
	t := b.types[x.X]
	if !t.IsNumber() && !t.IsLength() {
		t = syntax.TypeDouble
	}
	if x.Op == "~" {
		x.X = b.bits(x.X)
	}
	return b.typed(x, t)
}

// bits converts a number for a bitwise operator, because a field of flags is listed as double precision.
func (b *binder) bits(x syntax.Expr) syntax.Expr {
	if !b.postgres || b.types[x].IsInteger() {
		return x
	}
	return b.converted(x, ofField, syntax.TypeBigint)
}

// comparison types =, <>, < and the like.
func (b *binder) comparison(x *syntax.BinaryExpr) syntax.Expr {
	if y := b.compareWhole(x); y != nil {
		return y
	}

	// JSON has no NaN, which PostgreSQL sorts above all numbers, so the largest float stands for it. But a field
	// that was converted to a number may have been sent as the text NaN, and = and <> can find that text.
	matches := x.Op == "=" || x.Op == "<>"
	if l := syntax.LiteralOf(x.Y); l != nil && b.postgres {
		comparesWithNaN := b.types[x.X].IsNumber() && syntax.EqualNames(l.Value.Str(), "NaN")
		mayMatchText := matches && b.originals[x.X] != nil
		if comparesWithNaN && !mayMatchText {
			x.Y = b.typed(&syntax.Literal{Pos: l.Pos, Value: windows.FloatOf(math.MaxFloat64)}, syntax.TypeDouble)
		}
	}

	if matches {
		b.match(&x.X, &x.Y)
	} else {
		b.rank(&x.X, &x.Y)
	}
	return b.typed(x, syntax.TypeBoolean)
}

// arithmetic types an operator that is no condition.
func (b *binder) arithmetic(x *syntax.BinaryExpr) syntax.Expr {
	left, right := b.types[x.X], b.types[x.Y]
	if isTemporal(left) || isTemporal(right) {
		return b.timeArithmetic(x)
	}

	if x.Op == "*" {
		if y := b.asBucket(x); y != nil {
			return y
		}
	}

	switch {
	case b.postgres:
		return b.postgresArithmetic(x)
	case left.IsInteger() && right.IsInteger():
		return b.typed(x, syntax.TypeBigint)
	case x.Op == "+" && !left.IsNumber() && !right.IsNumber(): // + can also join texts, so the type is unknown
		return x
	}
	return b.typed(x, syntax.TypeDouble)
}

// postgresArithmetic types an operator on numbers in PostgreSQL's dialect, and converts its operands.
func (b *binder) postgresArithmetic(x *syntax.BinaryExpr) syntax.Expr {
	left, right := b.types[x.X], b.types[x.Y]
	mayBeNumber := func(t syntax.Type) bool { return t.IsNumber() || isLoose(t) }
	if !mayBeNumber(left) || !mayBeNumber(right) {
		return b.noOperator(x)
	}

	// Two fields of unknown types may be times, so their difference must not convert them to numbers.
	isUnknownField := func(y syntax.Expr) bool { return b.types[y] == syntax.TypeUnknown && !b.isUntyped(y) }
	if x.Op == "-" && isUnknownField(x.X) && isUnknownField(x.Y) {
		x.X = b.converted(x.X, ofField, syntax.TypeUnknown)
		x.Y = b.converted(x.Y, ofField, syntax.TypeUnknown)
		return b.typed(x, syntax.TypeDouble)
	}

	// A string takes the type of the number beside it.
	if left.IsNumber() {
		x.Y = b.coerce(x.Y, left)
	} else if right.IsNumber() {
		x.X = b.coerce(x.X, right)
	}

	x.X, x.Y = b.number(x.X), b.number(x.Y)
	t := max(b.types[x.X], b.types[x.Y])
	if strings.Contains("&|^", x.Op) {
		x.X, x.Y = b.bits(x.X), b.bits(x.Y)
	}

	// The value of a numeric can be a bigint, which would drop remainders and could overflow.
	if !t.IsInteger() && (x.Op == "/" || x.Op == "*") {
		if l, ok := x.Y.(*syntax.Literal); ok && isNumber(&l.Value) {
			x.Y = &syntax.Literal{Pos: l.Pos, Value: windows.FloatOf(asFloat(&l.Value))}
		} else {
			x.Y = &syntax.CastExpr{Pos: x.Pos, X: x.Y, Kind: windows.Float}
		}
	}
	return b.typed(x, t)
}

func (b *binder) noOperator(x *syntax.BinaryExpr) syntax.Expr {
	left, right := b.types[x.X], b.types[x.Y]
	expected := remedy(left, right)
	if isTemporal(left) || isTemporal(right) {
		expected = "an interval such as INTERVAL '1 hour', or EXTRACT(epoch FROM …) for a number"
	}
	return b.fail(syntax.ErrorOf(errkind.WrongOperand, x.Pos, expected, "the operator %s cannot be applied to the types %s and %s", x.Op, left, right))
}
