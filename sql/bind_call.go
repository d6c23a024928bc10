package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

// call gives a call whose arguments are bound its type and its meaning.
func (b *binder) call(x *call) expr {
	name := strings.ToUpper(x.name)
	if len(x.args) == 0 {
		return b.typed(x, typeByName(name))
	}
	if to, ok := strings.CutPrefix(x.name, "::"); ok {
		return b.convert(x, castTypes[strings.ToUpper(strings.TrimSuffix(to, " precision"))])
	}
	if y := b.timeCall(x, name); y != nil {
		return y
	}
	first := &x.args[0]
	t := b.types[*first]
	switch name {
	case "COALESCE", "ISNULL", "GREATEST", "LEAST":
		t = b.valueType(addresses(x.args)...)
	case "IIF":
		t = b.valueType(addresses(x.args[1:])...)
	case "NULLIF":
		b.unify(addresses(x.args)...)
	case distinctOperator:
		b.unify(addresses(x.args)...)
		t = TypeBoolean
	case "LAG", "LEAD":
		if len(x.args) == 3 {
			t = b.valueType(first, &x.args[2])
		}
	case "MIN", "MAX":
		if t == TypeText && b.postgres {
			*first = b.typed(&castExpr{x.Pos, *first, windows.String, false}, t)
		}
	case "TOPONE", "FIRST", "LAST", "LASTVALUE", "FIRST_VALUE", "LAST_VALUE":
	case "SUM", "AVG", "ABS", "CEILING", "FLOOR", "SIGN", "TRUNC", "ROUND", roundDecimal:
		t = b.numberCall(x, name, t)
	case "PERCENTILE_CONT", "PERCENTILE_DISC":
		if *first, t = b.coerce(*first, TypeDouble), TypeDouble; literalOf(*first) != nil && literalOf(*first).value.IsNull() && len(b.out.Parameters) > len(b.parameters()) {
			*first = &literal{x.Pos, windows.FloatOf(0)} // the script is only being described
		}
		if x.over != nil && len(x.over.order) > 0 && b.types[x.over.order[0].x] == TypeInterval {
			t = TypeInterval
		}
	case concatOperator, "CONCAT", "CONCAT_WS":
		for i := range x.args {
			x.args[i] = b.asText(x.args[i])
		}
		t = TypeText
	default:
		if f := functionOf(name); f != nil && f.numeric {
			for i := range x.args {
				x.args[i] = b.coerce(x.args[i], TypeDouble)
			}
		}
		t = typeByName(name)
	}
	return b.typed(x, t)
}

// parameters returns the parameters that have values.
func (b *binder) parameters() []Parameter {
	if !b.postgres {
		return nil
	}
	return b.o.Postgres.Parameters
}

// typeByName returns the type of a call that does not depend on its arguments.
func typeByName(name string) Type {
	switch name {
	case "ROW_NUMBER", "RANK", "DENSE_RANK":
		return TypeBigint
	case "NTILE", "LENGTH", "WIDTH_BUCKET", "CHARINDEX":
		return TypeInteger
	case "PERCENT_RANK":
		return TypeDouble
	}
	return TypeOf((&compiler{}).kindOfCall(&call{name: name}))
}

// numberCall returns the type of a function whose result is a number like its argument, which has the type t.
func (b *binder) numberCall(x *call, name string, t Type) Type {
	if len(x.args) > 1 {
		x.args[1] = b.coerce(x.args[1], TypeInteger)
	}
	switch {
	case t == TypeInterval:
	case !t.isNumber():
		t = TypeDouble
	case name == "SUM" && t == TypeInteger:
		t = TypeBigint
	case t.isInteger() && (name == "AVG" || b.postgres && name != "ABS"):
		t = TypeNumeric
	}
	if name == "ROUND" && b.postgres {
		if x.name = roundDecimal; t == TypeDouble && len(x.args) == 1 {
			x.name = roundHalfEven
		}
	}
	return t
}

// timeCall is binder.call for the functions of times. It returns nil for any other call.
func (b *binder) timeCall(x *call, name string) expr {
	args := x.args
	operand := func(i int) Type {
		if b.isUntyped(args[i]) {
			args[i] = b.coerce(args[i], TypeTimestamp)
		}
		return b.types[args[i]]
	}
	needsTime := func(t Type) expr {
		return b.fail(errorAt(x.Pos, "a time; TO_TIMESTAMP converts Unix seconds, and ROUND or ::text formats a number", "%s cannot take a value of the type %s", name, t))
	}
	switch {
	case name == intervalFunction:
		if l, ok := args[0].(*literal); ok && b.isUntyped(l) {
			return b.coerce(l, TypeInterval)
		}
		return b.typed(x, TypeInterval)
	case name == atTimeZone:
		return b.atTimeZone(x, operand(0))
	case name == "TO_TIMESTAMP" && len(args) == 1:
		args[0] = b.coerce(args[0], TypeDouble)
		return b.typed(x, TypeTimestamp)
	case name == "TO_TIMESTAMP":
		return b.fromLocal(b.typed(x, TypeLocalTimestamp))
	case len(args) < 2:
	case isSeriesCall(x):
		return b.typed(x, b.seriesType(args))
	case name == "TO_CHAR":
		if t := operand(0); t.isNumber() || t.isLength() {
			return needsTime(t)
		}
		args[0] = b.toLocal(args[0])
		return b.typed(x, TypeText)
	case name == "DATE_PART":
		if t := operand(1); t.isLength() {
			args[1] = b.asInterval(args[1])
		} else if minus, ok := args[1].(*binaryExpr); !isEpochCall(x) && !(ok && minus.op == "-" && t.isNumber()) {
			args[1] = b.toLocal(args[1])
		}
		return b.typed(x, TypeNumeric)
	case isBucketCall(x):
		t := operand(1)
		if t.isNumber() || t.isLength() {
			return needsTime(t)
		}
		return b.bucket(x, name, t)
	}
	return nil
}

// bucket types a call of DATE_TRUNC, DATE_BIN or TIME_BUCKET, whose time has the type t.
func (b *binder) bucket(x *call, name string, t Type) expr {
	args := x.args
	if name != "DATE_TRUNC" {
		args[0] = b.asInterval(args[0])
	} else if args[0] = b.coerce(args[0], TypeText); t == TypeDate {
		args[1], t = b.fromLocal(args[1]), TypeTimestamp
	}
	if !t.isLocal() {
		t = TypeTimestamp
	}
	for i := 2; i < len(args); i++ {
		l, _ := args[i].(*literal)
		if l == nil || !b.isUntyped(l) {
			args[i] = b.coerce(args[i], t)
		} else if _, _, isTime := civil.ParseLiteral(l.value.Str()); isTime || name == "DATE_BIN" {
			args[i] = b.coerce(l, t)
		}
	}
	if name == "DATE_TRUNC" && len(args) == 2 && t == TypeTimestamp && b.zone != "" {
		x.args = append(args, textAt(x.Pos, b.zone))
	}
	return b.typed(x, t)
}

// atTimeZone types AT TIME ZONE. In PostgreSQL, it converts a local time to a point in time, and the other way round.
func (b *binder) atTimeZone(x *call, t Type) expr {
	if !b.postgres {
		return b.typed(x, TypeTimestamp)
	}
	x.args[1] = b.coerce(x.args[1], TypeText)
	if l, ok := x.args[1].(*literal); ok && strings.IndexAny(l.value.Str(), "+-") == 0 { // as in POSIX, + is west of Greenwich
		x.args[1] = textAt(l.Pos, strings.NewReplacer("+", "-", "-", "+").Replace(l.value.Str()))
	}
	if t != TypeLocalTimestamp {
		x.args[0] = b.coerce(x.args[0], TypeTimestamp)
		return b.typed(x, TypeLocalTimestamp)
	}
	x.args = append(x.args, textAt(x.Pos, "UTC"))
	return b.typed(x, TypeTimestamp)
}

// seriesType coerces the arguments of generate_series, and returns the type of its values.
func (b *binder) seriesType(args []expr) Type {
	t := b.unify(&args[0], &args[1])
	ofTimes := len(args) > 2 && (t.isTime() || b.types[args[2]].isLength() || t == TypeUnknown && b.isUntyped(args[2]))
	switch {
	case ofTimes:
		if args[2] = b.asInterval(args[2]); t != TypeLocalTimestamp {
			t = TypeTimestamp
		}
	case t == TypeUnknown:
		t = TypeBigint
	}
	for i := range args {
		if args[i] = b.coerce(args[i], t); b.types[args[i]].isNumber() && !ofTimes {
			t = max(t, b.types[args[i]])
		}
	}
	return t
}

// convert binds x::type.
func (b *binder) convert(x *call, to Type) expr {
	at, operand := x.Pos, x.args[0]
	from := b.types[operand]
	if l, ok := operand.(*literal); ok && b.isUntyped(l) && to != TypeJSON {
		return b.coerce(l, to)
	}
	cast := func(kind windows.Kind) expr { return &castExpr{at, operand, kind, false} }
	switch {
	case from == to && (to.isTime() || to.isInteger()) && !mayBeField(operand):
		return operand
	case to == TypeText:
		if operand = b.asText(operand); b.types[operand] == TypeText && castsToText(operand) {
			return operand
		}
		return b.typed(cast(windows.String), to)
	case to.isInteger() && from == TypeNumeric && b.postgres:
		x.args[0] = callOf(at, roundDecimal, operand)
	case to == TypeNumeric || to == TypeDouble || to == TypeBoolean:
		return b.typed(cast(to.kind()), to)
	case to == TypeTimestamp && from.isLocal():
		return b.fromLocal(operand)
	case to == TypeTimestamp:
		return b.typed(cast(windows.Datetime), to)
	case to == TypeLocalTimestamp && from.isTime():
		return b.retyped(b.toLocal(operand), to)
	case to == TypeLocalTimestamp:
		return b.retyped(b.toLocal(b.typed(cast(windows.Datetime), from)), to)
	case to == TypeTime && from == TypeTime:
		return operand
	case to == TypeTime:
		x.args[0] = b.toLocal(operand)
	case to == TypeDate: // as a bucket, so that GROUP BY can make a window of it
		day := callOf(at, "DATE_TRUNC", textAt(at, "day"), operand)
		if b.zone == "" || from.isLocal() || from == TypeText {
			return b.typed(day, to)
		}
		day.args = append(day.args, textAt(at, b.zone))
		return b.retyped(b.toLocal(day), to)
	}
	return b.typed(x, to)
}

// mayBeField reports whether an expression can be a field of a payload, whose values need not have its type.
func mayBeField(x expr) bool {
	f, isCall := x.(*call)
	path := columnPath(x)
	return isCall && f.name == timeOrSelf || path != nil && !slices.Equal(path, []string{measuredColumn})
}

// asText converts the values that PostgreSQL writes differently from gemello's dialect to text.
func (b *binder) asText(x expr) expr {
	at := x.position()
	switch t := b.types[x]; {
	case t == TypeDate:
		x = callOf(at, "TO_CHAR", x, textAt(at, "YYYY-MM-DD"))
	case !b.postgres:
		return x
	case t == TypeLocalTimestamp:
		x = callOf(at, timestampText, x)
	case t == TypeTimestamp:
		x = callOf(at, timestampText, b.toLocal(x), b.shared(x))
	case t == TypeBoolean:
		x = &caseExpr{Pos: at, operand: x, whens: []when{{&literal{at, windows.BitOf(true)}, textAt(at, "true")}, {&literal{at, windows.BitOf(false)}, textAt(at, "false")}}}
	case t.isLength():
		x = callOf(at, intervalText, x)
	default:
		return b.coerce(x, TypeText)
	}
	return b.typed(x, TypeText)
}
