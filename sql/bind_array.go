package sql

import (
	"strings"

	"github.com/gemello/gemello/sql/library"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// arrayCall binds the calls whose meaning depends on the type of an array. It returns nil for any other call.
func (b *binder) arrayCall(x *syntax.Call, name string) syntax.Expr {
	at, args := x.Pos, x.Args
	switch to := syntax.ArrayConversion(x); {
	case to.IsArray():
		return b.convertArray(args[0], to)
	case name == syntax.ArrayOfValues:
		return b.arrayOf(at, args...)
	case name == "split" || name == "collecttop":
		return b.typed(x, syntax.TypeUnknown.ArrayAsJSON())
	case len(args) < 2:
		return nil
	}
	switch left, right := b.types[args[0]], b.types[args[1]]; {
	case name == syntax.Subscript && left.IsArray():
		return b.typed(b.fromLibrary(at, library.Element, args...), left.Element())
	case name == syntax.Subscript:
		return b.typed(b.fromLibrary(at, "json_extract_path", args...), syntax.TypeUnknown)
	case name == syntax.Quantified:
		args[0], args[1] = b.coerce(args[0], right.Element()), b.coerce(args[1], left.Array())
		if left.IsLength() || (!isLoose(right.Element()) && b.clashes(args[0], right.Element())) || (left.IsTime() && right.Element().IsTime() && left > right.Element()) {
			return b.fail(syntax.ErrorOf(errkind.WrongOperand, at, "a cast, or a subquery with unnest",
				"ANY and ALL cannot be applied to the types %s and %s", left, right))
		}
	case name == syntax.ConcatOperator && max(left, right) == syntax.TypeJSON && !min(left, right).IsText():
		return b.fail(syntax.ErrorOf(errkind.NotSupported, at, "json_build_object, or ::text to join texts", "the operator || is not supported for JSON"))
	case syntax.EqualNames(name, syntax.DistinctOperator) && sameFamily(left, syntax.TypeJSON) && sameFamily(left, right):
		first, second := b.fromLibrary(at, syntax.ArrayOfValues, args[0]), b.fromLibrary(at, syntax.ArrayOfValues, args[1]) // so that NULL is a value
		return b.operation("=", b.fromLibrary(at, library.Equal, first, second), b.truthAt(at, false))
	case name == "array_remove":
		args[1] = b.need(args[1], left.Element())
		return b.typed(b.fromLibrary(at, name, args...), max(left, syntax.TypeJSON))
	case name == "array_to_string":
		b.checkPlainElements(args[0])
	case !left.IsArray() && !right.IsArray():
	case name == syntax.ConcatOperator || name == "array_cat":
		return b.concatArrays(at, args)
	case name == "operator @>" || name == "operator <@":
		args[0], args[1] = b.coerce(args[0], right), b.coerce(args[1], left)
	}
	return nil
}

// arrayOf binds ARRAY[a, b].
func (b *binder) arrayOf(at syntax.Pos, elements ...syntax.Expr) syntax.Expr {
	t := b.valueType(addresses(elements)...)
	if t.IsArray() {
		return b.fail(syntax.ErrorOf(errkind.NotSupported, at, "json_build_array", "arrays with several dimensions are not supported"))
	}
	return b.typed(b.fromLibrary(at, syntax.ArrayOfValues, elements...), t.Array())
}

// concatArrays binds a || b, of which one is an array, and the other is an array or an element.
func (b *binder) concatArrays(at syntax.Pos, args []syntax.Expr) syntax.Expr {
	for i, arg := range args[:2] {
		args[i] = b.coerce(arg, b.types[args[1-i]])
		if !b.types[args[i]].IsArray() {
			args[i] = b.arrayOf(at, arg)
		}
	}
	left, right := b.types[args[0]].Element(), b.types[args[1]].Element()
	if left != right && min(left, right) != syntax.TypeUnknown && (!left.IsNumber() || !right.IsNumber()) {
		return b.fail(syntax.ErrorAt(at, "a cast", "arrays of the types %s and %s cannot be joined", left, right))
	}
	return b.typed(b.fromLibrary(at, "array_cat", args...), max(left, right).Array())
}

// convertArray binds x::type[].
func (b *binder) convertArray(x syntax.Expr, to syntax.Type) syntax.Expr {
	at, from, element := x.Position(), b.types[x], to.Element()
	f, _ := x.(*syntax.Call)
	switch l, isLiteral := x.(*syntax.Literal); {
	case isLiteral && !from.IsArray():
		return b.arrayLiteral(l, to)
	case f != nil && f.Name == syntax.ArrayOfValues+libraryMark:
		elements := make([]syntax.Expr, len(f.Args))
		for i, arg := range f.Args {
			elements[i] = b.convertElement(arg, element)
		}
		return b.typed(b.arrayOf(at, elements...), to)
	case from == syntax.TypeJSON, from == syntax.TypeUnknown, from.Sent() == syntax.TypeJSON && (isLoose(from.Element()) || sameFamily(from.Element(), element)):
		return b.retyped(x, from.Element().ArrayAsJSON())
	case from == to, from.Element().Kind() == windows.Bigint && (element.IsNumber() || element.Kind() == windows.Bigint):
		return b.retyped(x, to)
	case from.Element() == syntax.TypeText && element.IsNumber():
		return b.typed(b.fromLibrary(at, library.Numbers, x, b.truthAt(at, element.IsInteger())), to)
	}
	return b.fail(syntax.ErrorAt(at, "a cast of each element, with unnest", "the type %s cannot be cast to %s", from, to))
}

func (b *binder) convertElement(x syntax.Expr, to syntax.Type) syntax.Expr {
	switch to {
	case syntax.TypeUnknown:
		return x
	case syntax.TypeInterval:
		return b.call(syntax.CallOf(x.Position(), syntax.IntervalFunction, x))
	}
	return b.call(syntax.CallOf(x.Position(), syntax.Conversion(to), x))
}

func (b *binder) truthAt(at syntax.Pos, truth bool) syntax.Expr {
	return b.typed(&syntax.Literal{Pos: at, Value: windows.BitOf(truth)}, syntax.TypeBoolean)
}

// arrayLiteral reads a constant such as '{a,b}' as an array.
func (b *binder) arrayLiteral(l *syntax.Literal, to syntax.Type) syntax.Expr {
	if n := b.parsed.Parameters[l]; n > 0 {
		*b.parameterType(n) = ParameterType{Type: to.Element(), IsArray: true}
	}
	if l.Value.IsNull() {
		return b.retyped(l, to)
	}
	elements, err := syntax.ElementsOf(l)
	if err != nil {
		return b.fail(err)
	}
	b.charge(l.Pos, len(elements))
	for i := 0; i < len(elements) && b.err == nil; i++ {
		elements[i] = b.convertElement(b.bind(elements[i], nil), to.Element())
	}
	return b.typed(b.arrayOf(l.Pos, elements...), to)
}

// arrayText returns the text of an array.
func (b *binder) arrayText(x syntax.Expr) syntax.Expr {
	if b.types[x].Sent() == syntax.TypeJSON {
		return b.fromLibrary(x.Position(), library.JSONText, x)
	}
	b.checkPlainElements(x)
	return b.fromLibrary(x.Position(), library.ArrayText, x)
}

// checkPlainElements refuses an array whose elements need the binder to become text.
func (b *binder) checkPlainElements(x syntax.Expr) {
	if t := b.types[x].Element(); t.IsTime() || t.IsLength() {
		b.fail(syntax.ErrorAt(x.Position(), "::text after each element", "an array of the type %s cannot be converted to text", t))
	}
}

// compareWhole binds a comparison of arrays or of JSON values. It returns nil for other operands.
func (b *binder) compareWhole(x *syntax.BinaryExpr) syntax.Expr {
	isWhole := func(y syntax.Expr) bool { return sameFamily(b.types[y], syntax.TypeJSON) }
	isScalar := func(y syntax.Expr) bool {
		if l, ok := y.(*syntax.Literal); ok && b.isUntyped(l) {
			return !l.Value.IsNull() && strings.IndexAny(strings.TrimSpace(l.Value.Str()), `{["`) != 0
		}
		return !isWhole(y) && b.types[y] != syntax.TypeUnknown
	}
	if !b.postgres || (!isWhole(x.X) && !isWhole(x.Y)) || isScalar(x.X) || isScalar(x.Y) {
		return nil
	}
	if x.Op != "=" && x.Op != "<>" {
		return b.fail(syntax.ErrorAt(x.Pos, "= or <>, or a cast such as ::float8", "the operator %s cannot compare arrays or JSON", x.Op))
	}
	if t := max(b.types[x.X], b.types[x.Y]); t.IsArray() {
		x.X, x.Y = b.coerce(x.X, t), b.coerce(x.Y, t)
	}
	return b.operation(x.Op, b.fromLibrary(x.Pos, library.Equal, x.X, x.Y), b.truthAt(x.Pos, true))
}

// collectRows makes one array of the rows of a subquery, for each of its keys. It returns the empty array.
func (b *binder) collectRows(r *relation) syntax.Expr {
	k := b.plain(r).block
	k.grouped = true
	for _, key := range r.keys {
		k.group = append(k.group, syntax.GroupItem{Pos: k.pos, Expr: b.shared(key.inner)})
	}
	element := b.arrayOf(k.pos, r.columns[0].x)
	all := &syntax.Call{Pos: k.pos, Name: "COLLECT", Args: []syntax.Expr{element}, Over: b.valueOrder(r)}
	r.columns[0].x = b.typed(firstOfAll(b.fromLibrary(k.pos, syntax.Flattened, all), b.arrayOf(k.pos)), b.types[element])
	return b.arrayOf(k.pos)
}
