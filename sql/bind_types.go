package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// In PostgreSQL's dialect, every value of an expression has the expression's type:
//
//   - The scan converts each listed field: see binder.listedField.
//   - Any other field has no type, and is converted where an operator or a function needs one: see binder.need.
//   - An operand of a wrong type is an error before the run.
//
// An error during the run is therefore the query's mistake, and ends the query. A column also remembers its
// original, which is the field before the conversion, for casts, conditions and comparisons with text.

// converted returns the call of a conversion.
func (b *binder) converted(x syntax.Expr, how conversion, to syntax.Type) syntax.Expr {
	f := syntax.CallOf(x.Position(), string(how)+to.String(), x)
	if b.zone != "" && (to.IsTime() || to == syntax.TypeTime || to == syntax.TypeUnknown) {
		f.Args = append(f.Args, syntax.TextAt(f.Pos, b.zone))
	}
	return b.typed(f, to)
}

// listedField returns a field as a column of a type.
func (b *binder) listedField(field syntax.Expr, t syntax.Type) syntax.Expr {
	if t == syntax.TypeUnknown || t == syntax.TypeJSON { // any value fits
		return b.retyped(field, t)
	}
	x := b.converted(field, ofField, t)
	b.originals[x] = func() syntax.Expr { return field }
	return x
}

// original returns a column as the device has sent it, and any other expression unchanged.
func (b *binder) original(x syntax.Expr) syntax.Expr {
	if find := b.originals[x]; find != nil {
		return find()
	}
	return x
}

// sameFamily reports whether values of two types can be compared without a cast.
func sameFamily(s, t syntax.Type) bool {
	isNested := func(t syntax.Type) bool { return t == syntax.TypeJSON || t.IsArray() }
	families := []func(syntax.Type) bool{syntax.Type.IsNumber, syntax.Type.IsText, syntax.Type.IsTime, syntax.Type.IsLength, isNested}
	return s == t || slices.ContainsFunc(families, func(has func(syntax.Type) bool) bool { return has(s) && has(t) })
}

// isLoose reports whether the values of a type may stand for those of another type, as a number in quotes does.
func isLoose(t syntax.Type) bool {
	return t == syntax.TypeUnknown || t.IsText() || t == syntax.TypeJSON
}

// need converts an operand to the type that its place needs, or fails. Any number will do for another number.
func (b *binder) need(x syntax.Expr, to syntax.Type) syntax.Expr {
	x = b.coerce(x, to)
	from := b.types[x]
	if !b.postgres || x == nil || to == syntax.TypeUnknown || sameFamily(from, to) {
		return x
	}
	if to.IsNumber() {
		to = syntax.TypeDouble
	}
	switch {
	case !isLoose(from):
		return b.wrongType(x, to)
	case to == syntax.TypeJSON || to.IsArray():
		return x
	case syntax.LiteralOf(x) != nil && from.IsText():
		return b.coerce(b.retyped(x, syntax.TypeUnknown), to)
	case from == syntax.TypeUnknown || to.IsText():
		return b.converted(x, ofField, to)
	}
	return b.converted(x, onTrust, to)
}

// number is need for an operand of arithmetic.
func (b *binder) number(x syntax.Expr) syntax.Expr {
	if b.postgres && b.types[x].IsText() && slices.Equal(syntax.ColumnPath(x), []string{builtinNames[builtinDevice]}) {
		return b.wrongType(x, syntax.TypeDouble)
	}
	return b.need(x, syntax.TypeDouble)
}

func (b *binder) wrongType(x syntax.Expr, to syntax.Type) syntax.Expr {
	return b.fail(syntax.ErrorOf(wrongTypeKind(to), x.Position(), remedy(b.types[x], to),
		"%s has the type %s, but must have the type %s", syntax.Clip(syntax.PrintExpr(x)), b.types[x], to))
}

// remedy says what to write where two types do not go together.
func remedy(s, t syntax.Type) string {
	if t.IsNumber() {
		s, t = t, s
	}
	switch {
	case s.IsNumber() && t.IsTime():
		return "single quotes around a date, to_timestamp(…) around Unix seconds, or extract(epoch FROM …) around a time"
	case s.IsNumber() && t.IsLength():
		return "an interval such as interval '1 hour', or extract(epoch FROM …) for its seconds"
	case s.IsNumber() && t == syntax.TypeBoolean:
		return "a comparison such as x <> 0, or ::int after a boolean"
	}
	return "another expression, or a cast"
}

// condition binds the expression after WHERE, HAVING or ON, which may be nil.
func (b *binder) condition(x syntax.Expr, sc *scope) syntax.Expr { return b.truth(b.bind(x, sc)) }

// truth is need for a condition. gemello's dialect takes any value as one.
func (b *binder) truth(x syntax.Expr) syntax.Expr {
	if !b.postgres {
		return x
	}
	if b.types[x].IsNumber() && syntax.LiteralOf(x) == nil { // many devices send flags as 0 and 1
		b.warnOnce(x.Position(), "the number counts as true unless it is 0; PostgreSQL needs a comparison here, such as <> 0")
		return b.convertElement(x, syntax.TypeBoolean)
	}
	return b.need(x, syntax.TypeBoolean)
}

// commonType returns the type that some expressions get where they meet.
func (b *binder) commonType(xs []*syntax.Expr) (common syntax.Type) {
	for _, x := range xs {
		switch t := b.types[*x]; {
		case common == syntax.TypeUnknown, t.IsNumber() && common.IsNumber(), t.IsTime() && common.IsTime():
			common = max(common, t)
		case !b.postgres:
		case isLoose(common) && !isLoose(t), common.IsNumber() && t == syntax.TypeBoolean,
			common == syntax.TypeTime && t == syntax.TypeInterval, common == syntax.TypeChar && t == syntax.TypeText:
			common = t
		}
	}
	for _, x := range xs {
		if *x == nil || syntax.LiteralOf(*x) != nil {
			continue
		}
		switch t := b.types[*x]; {
		case common.IsLocal() && (t == syntax.TypeUnknown || (b.postgres && isLoose(t))): // a field's time can have an offset
			common = syntax.TypeTimestamp
		case b.postgres && common.IsNumber() && !common.IsOID() && isLoose(t):
			common = syntax.TypeDouble
		}
	}
	return common
}

// meet converts one of several expressions to their common type.
func (b *binder) meet(x syntax.Expr, common syntax.Type) syntax.Expr {
	switch {
	case !b.postgres && (common == syntax.TypeDate || (!common.IsTime() && !common.IsLength())):
		return x // gemello's dialect converts when it compares
	case b.isFlag(x, common):
		return b.converted(b.original(x), onTrust, common)
	}
	return b.need(x, common)
}

// clashes reports whether meet cannot convert an expression.
func (b *binder) clashes(x syntax.Expr, common syntax.Type) bool {
	return b.postgres && !isLoose(b.types[x]) && !sameFamily(b.types[x], common) && !b.isFlag(x, common)
}

// isFlag reports whether a number may stand for a boolean, because many devices send 0 and 1.
func (b *binder) isFlag(x syntax.Expr, common syntax.Type) bool {
	return common == syntax.TypeBoolean && b.types[x].IsNumber() && (b.originals[x] != nil || syntax.LiteralOf(x) != nil)
}

// unify prepares expressions for a comparison, and returns their common type.
func (b *binder) unify(xs ...*syntax.Expr) syntax.Type {
	common := b.commonType(xs)
	for _, x := range xs {
		switch t := b.types[*x]; {
		case *x == nil:
		case t.IsArray():
			b.fail(syntax.ErrorOf(errkind.NotSupported, (*x).Position(), "= or <> between two arrays, or = ANY (…)", "this comparison is not supported for arrays"))
		case b.postgres && common == syntax.TypeJSON && !slices.ContainsFunc(xs, func(x *syntax.Expr) bool { return !b.isWholeJSON(*x) }):
			b.fail(syntax.ErrorOf(errkind.NotSupported, (*x).Position(), "= or <> between two values, or a cast such as ::text",
				"this comparison is not supported for JSON"))
		case b.clashes(*x, common):
			b.fail(syntax.ErrorOf(errkind.WrongOperand, (*x).Position(), remedy(t, common), "a comparison cannot be applied to the types %s and %s", common, t))
		case t == syntax.TypeUnknown && !b.isUntyped(*x) && isLoose(common): // the field's values decide how they compare
		case common == syntax.TypeInterval:
			*x = b.sortable(b.meet(*x, common))
		default:
			*x = b.meet(*x, common)
		}
	}
	return common
}

// isWholeJSON reports whether an expression has the type JSON, or is the text of an object or an array.
func (b *binder) isWholeJSON(x syntax.Expr) bool {
	return b.types[x] == syntax.TypeJSON || (b.isUntyped(x) && strings.IndexAny(syntax.LiteralOf(x).Value.Str(), "{[") == 0)
}

// rank is unify for a comparison that asks for the order of its first operand.
func (b *binder) rank(xs ...*syntax.Expr) {
	b.compareAsSeconds(xs)
	if b.unify(xs...).IsText() && b.postgres {
		for _, x := range xs {
			b.warnOfTextOrder(*x)
		}
		*xs[0] = b.sortable(*xs[0])
	}
}

// match is unify for a comparison that asks whether its first operand equals another. If a column is compared
// with a text that its type cannot hold, as in temperature = 'n/a', the original's text is compared.
func (b *binder) match(xs ...*syntax.Expr) {
	b.compareAsSeconds(xs)
	common, seeksText, fields, others := b.commonType(xs), false, 0, 0
	for _, x := range xs {
		switch l := syntax.LiteralOf(*x); {
		case l != nil:
			seeksText = seeksText || b.isWord(l, common)
		case b.originals[*x] != nil || isLoose(b.types[*x]):
			seeksText = seeksText || (b.types[*x].IsText() && !common.IsText() && b.hasColumnOf(common, xs))
			fields++
		default:
			others++
		}
	}
	switch {
	case b.postgres && seeksText && fields > 0 && others == 0:
		for _, x := range xs {
			*x = b.converted(b.original(*x), ofField, syntax.TypeText)
		}
	case slices.ContainsFunc(xs, func(x *syntax.Expr) bool { return syntax.LiteralOf(*x) != nil && mayBeTimeText(*x) }):
		b.rank(xs...) // two spellings of a time are different texts
	default:
		if common.IsNumber() && b.hasColumnOf(syntax.TypeText, xs) {
			b.warnOnce((*xs[0]).Position(), "a text column is compared as a number, so '1.10' equals 1.1; to compare texts, put the number in single quotes")
		}
		b.unify(xs...)
	}
}

func (b *binder) hasColumnOf(t syntax.Type, xs []*syntax.Expr) bool {
	return slices.ContainsFunc(xs, func(x *syntax.Expr) bool { return b.originals[*x] != nil && sameFamily(b.types[*x], t) })
}

// isWord reports whether a constant is a text that is not meant as a value of a type. A text with digits is
// meant as a time, even if it is not a valid time.
func (b *binder) isWord(l *syntax.Literal, t syntax.Type) bool {
	if l.Value.Kind() != windows.String || !isLoose(b.types[l]) || (t.IsTime() && strings.ContainsAny(l.Value.Str(), "0123456789")) {
		return false
	}
	_, fits := b.readLiteral(l.Value, t)
	return !fits
}

// valueType converts expressions of which one becomes the value, as those of CASE, and returns their common type.
func (b *binder) valueType(xs ...*syntax.Expr) syntax.Type {
	common := b.commonType(xs)
	isString := func(x *syntax.Expr) bool { return b.isUntyped(*x) && !syntax.LiteralOf(*x).Value.IsNull() }
	if common == syntax.TypeUnknown && (b.postgres || len(xs) == 1) && slices.ContainsFunc(xs, isString) {
		common = syntax.TypeText
	}
	result := common
	for _, x := range xs {
		if b.clashes(*x, common) {
			b.fail(syntax.ErrorOf(errkind.TypeMismatch, (*x).Position(), remedy(b.types[*x], common), "the types %s and %s cannot be matched", common, b.types[*x]))
		}
		*x = b.meet(*x, common)
		switch t := b.types[*x]; {
		case *x == nil || t == common || (t.IsTime() && common.IsTime()):
		case t.IsNumber() && common.IsNumber():
			if b.postgres {
				result = max(result, t)
			}
		case b.isUntyped(*x) && (!isString(x) || common == syntax.TypeText):
		case !b.postgres:
			result = syntax.TypeUnknown
		}
	}
	return result
}
