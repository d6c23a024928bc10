package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// convert binds x::type.
func (b *binder) convert(x *syntax.Call, to syntax.Type) syntax.Expr {
	at, operand := x.Pos, x.Args[0]
	switch {
	case to == syntax.TypeJSON:
		b.coerce(operand, to) // notes the type of a parameter
		return b.typed(x, to)
	case b.isUntyped(operand):
		return b.castLiteral(operand, to)
	case to.IsText():
		if operand = b.asText(operand); b.types[operand].IsText() {
			return b.retyped(operand, to)
		}
		return b.typed(&syntax.CastExpr{Pos: at, X: operand, Kind: windows.String}, to)
	case b.originals[operand] != nil && holdsMisfits(b.types[operand], to):
		field := b.original(operand)
		fitting := b.convertElement(b.converted(field, quietly, b.types[operand]), to)
		return b.callOf(to, "COALESCE", fitting, b.converted(field, ofField, to))
	case b.postgres:
		operand = b.castOperand(operand, to)
		x.Args[0] = operand
	}
	switch from := b.types[operand]; {
	case from == to && (b.postgres || !mayBeField(operand)), b.postgres && from.IsNumber() && to == syntax.TypeNumeric,
		from.IsOID() && to.IsInteger(), from == syntax.TypeTime && to == syntax.TypeInterval:
		return b.retyped(operand, to)
	case to.IsInteger() && from == syntax.TypeNumeric && b.postgres:
		x.Args[0] = syntax.CallOf(at, syntax.RoundDecimal, operand)
	case to == syntax.TypeNumeric || to == syntax.TypeDouble || to == syntax.TypeBoolean:
		return b.typed(&syntax.CastExpr{Pos: at, X: operand, Kind: to.Kind()}, to)
	case to == syntax.TypeInterval:
		return b.converted(operand, strictly, to)
	case to == syntax.TypeTimestamp:
		return b.fromLocal(operand)
	case to == syntax.TypeLocalTimestamp:
		return b.retyped(b.toLocal(operand), to)
	case to == syntax.TypeTime && from.IsLength():
		return b.callOf(to, intervalClock, operand)
	case to == syntax.TypeTime:
		x.Args[0] = b.toLocal(b.finite(operand))
	case to == syntax.TypeDate: // as a bucket, so that GROUP BY can make a window of it
		day := syntax.CallOf(at, "DATE_TRUNC", syntax.TextAt(at, "day"), operand)
		if b.zone == "" || from.IsLocal() {
			return b.typed(day, to)
		}
		day.Args = append(day.Args, syntax.TextAt(at, b.zone))
		return b.retyped(b.toLocal(day), to)
	}
	return b.typed(x, to)
}

// holdsMisfits reports whether the target of a cast has values that the type of a column lacks.
func holdsMisfits(column, to syntax.Type) bool {
	switch column {
	case syntax.TypeBoolean:
		return to.IsNumber()
	case syntax.TypeDate:
		return to.IsTime() && to != column
	}
	return (column.IsNumber() && to == syntax.TypeBoolean) || (column.IsInteger() && to.IsNumber() && !to.IsInteger())
}

// castLiteral is coerce for an explicit cast, where an integer cannot have a fraction.
func (b *binder) castLiteral(x syntax.Expr, to syntax.Type) syntax.Expr {
	x = b.coerce(x, to)
	if l := syntax.LiteralOf(x); l != nil && b.postgres && to.IsInteger() && !l.Value.IsNull() {
		if _, fits := (converter{to: to}).number(l.Value); !fits {
			return b.fail(invalidLiteral(l, to))
		}
	}
	return x
}

// castOperand reads a text or a field without a type for a cast, and refuses the casts that make no sense.
func (b *binder) castOperand(x syntax.Expr, to syntax.Type) syntax.Expr {
	from, read := b.types[x], to
	if to.IsNumber() {
		read = syntax.TypeDouble
	}
	switch {
	case from.IsText():
		return b.converted(x, strictly, read)
	case isLoose(from):
		return b.converted(x, onTrust, read)
	case sameFamily(from, to), from.IsTime() && to == syntax.TypeTime, from == syntax.TypeBoolean && to.IsNumber(),
		from.IsNumber() && (to == syntax.TypeBoolean || to == syntax.TypeInterval):
		return x
	}
	return b.fail(syntax.ErrorOf(errkind.CannotCast, x.Position(), remedy(from, to), "cannot cast the type %s to %s", from, to))
}

// mayBeField reports whether an expression can be a field of a payload, which gemello's dialect does not convert.
func mayBeField(x syntax.Expr) bool {
	path := syntax.ColumnPath(x)
	return path != nil && !slices.Equal(path, []string{syntax.MeasuredColumn})
}

// asText converts the values that PostgreSQL writes differently from gemello's dialect to text. A column gives
// the text of its original, except that a valid time is written like any other time.
func (b *binder) asText(x syntax.Expr) syntax.Expr {
	const text = syntax.TypeText
	x = b.objectName(x)
	switch t, isColumn := b.types[x], b.originals[x] != nil; {
	case isColumn && t.IsTime():
		field := b.original(x)
		return b.callOf(text, "COALESCE", b.asText(b.converted(field, quietly, t)), b.converted(field, ofField, text))
	case t == syntax.TypeDate:
		return b.callOf(text, "TO_CHAR", x, syntax.TextAt(x.Position(), "YYYY-MM-DD"))
	case !b.postgres, t.IsText(), t.IsNumber() && !isColumn:
		return x
	case b.isUntyped(x):
		return b.coerce(x, text)
	case t.IsArray():
		return b.arrayText(x)
	case t == syntax.TypeLocalTimestamp:
		return b.callOf(text, timestampText, x)
	case t == syntax.TypeTimestamp:
		return b.callOf(text, timestampText, b.toLocal(x), b.shared(x))
	case t == syntax.TypeTime:
		return b.callOf(text, clockText, x)
	case t == syntax.TypeInterval:
		return b.callOf(text, intervalText, x)
	}
	return b.converted(b.original(x), ofField, text)
}
