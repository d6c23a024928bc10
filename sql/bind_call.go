package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
)

// call gives a call whose arguments are bound its type and its meaning.
func (b *binder) call(x *syntax.Call) syntax.Expr {
	name := strings.ToUpper(x.Name)
	if syntax.IsAggregateCall(x) && syntax.ContainsExpr(x, syntax.IsWindowCall) {
		return b.fail(syntax.ErrorOf(errkind.Grouping, x.Pos, "",
			"an aggregate cannot contain a window function; compute the window function in a subquery, and aggregate its column"))
	}
	if y := b.sessionCall(x); y != nil {
		return y
	}
	if y := b.libraryCall(x, name); y != nil {
		return y
	}
	if b.postgres {
		if y := b.calendarCall(x, name); y != nil {
			return y
		}
	}
	b.settleOrder(x)
	if len(x.Args) == 0 {
		return b.typed(x, typeByName(name))
	}
	if to, ok := strings.CutPrefix(x.Name, "::"); ok {
		t, _ := syntax.TypeNamed(to)
		return b.convert(x, t)
	}
	if y := b.timeCall(x, name); y != nil {
		return y
	}
	first := &x.Args[0]
	t := b.types[*first]
	switch name {
	case strings.ToUpper(syntax.FieldText), "GETTYPE":
		*first, t = b.original(*first), syntax.TypeText
	case "COALESCE", "ISNULL":
		b.passingOn(x, x.Args...)
		t = b.valueType(addresses(x.Args)...)
	case "IIF":
		b.passingOn(x, x.Args[1:]...)
		*first, t = b.truth(*first), b.valueType(addresses(x.Args[1:])...)
	case "NULLIF":
		value := *first
		return b.passingOn(b.nullIf(x), value)
	case syntax.DistinctOperator:
		b.match(addresses(x.Args)...)
		t = syntax.TypeBoolean
	case "LAG", "LEAD":
		b.passingOn(x, *first)
		if len(x.Args) == 3 {
			t = b.valueType(first, &x.Args[2])
		}
	case "MIN", "MAX", "GREATEST", "LEAST":
		if t = b.valueType(addresses(x.Args)...); slices.ContainsFunc(x.Args, b.mayBeSpelled) {
			return b.outermostInterval(x)
		} else if b.postgres {
			b.warnOfTextOrder(x.Args...)
			*first = b.sortable(*first)
		}
	case "TOPONE", "FIRST", "LAST", "LASTVALUE", "FIRST_VALUE", "LAST_VALUE":
		b.passingOn(x, *first)
	case "SUM", "AVG", "ABS", "CEILING", "FLOOR", "SIGN", "TRUNC", "ROUND", syntax.RoundDecimal:
		if b.postgres && t.IsLength() && syntax.IsAggregate(x) {
			return b.intervalTotal(x)
		}
		t = b.numberCall(x, name)
	case "PERCENTILE_CONT", "PERCENTILE_DISC":
		t = b.percentileCall(x)
	case syntax.ConcatOperator, "CONCAT", "CONCAT_WS":
		for i := range x.Args {
			x.Args[i] = b.asText(x.Args[i])
		}
		t = syntax.TypeText
	default:
		b.convertArguments(x, name)
		t = typeByName(name)
	}
	return b.typed(x, t)
}

// argumentTypes has a letter for each argument of a function: s for a string, i for an integer, n for any number,
// t for a time, and a dot for anything else.
var argumentTypes = map[string]string{
	"LENGTH": "s", "LEN": "s", "UPPER": "s", "LOWER": "s", "TRIM": "s", "LTRIM": "s", "RTRIM": "s", "REVERSE": "s", "LEFT": "si", "RIGHT": "si",
	"SUBSTRING": "sii", "REPLACE": "sss", "TRANSLATE": "sss", "REPLICATE": "si", "CHARINDEX": "ssi", "SPLIT_PART": "ssi", "LPAD": "sis", "RPAD": "sis",
	"REGEXMATCH": "s", "STRING_AGG": "s", "STDEV": "n", "STDEVP": "n", "VAR": "n", "VARP": "n", "APPROX_PERCENTILE": "n", "TIME_AVG": "n", "INCREASE": "n", "INTEGRAL": "n",
	"YEAR": "t", "MONTH": "t", "DAY": "t", "DATEPART": ".t", "DATENAME": ".t", "DATEADD": ".it", "DATEDIFF": ".tt",
}

// convertArguments gives the arguments of a call the types that the function needs.
func (b *binder) convertArguments(x *syntax.Call, name string) {
	letters := argumentTypes[name]
	if f := functionOf(name); f != nil && f.numeric {
		letters = strings.Repeat("n", len(x.Args))
	} else if !b.postgres {
		return
	}
	for i, arg := range x.Args[:min(len(letters), len(x.Args))] {
		switch letters[i] {
		case 's':
			x.Args[i] = b.asText(arg)
		case 'i':
			x.Args[i] = b.need(arg, syntax.TypeInteger)
		case 'n':
			x.Args[i] = b.number(arg)
		case 't':
			x.Args[i] = b.timeOperand(arg)
		}
	}
}

// timeOperand is need for a time of any type.
func (b *binder) timeOperand(x syntax.Expr) syntax.Expr {
	if !b.types[x].IsTime() {
		x = b.need(x, syntax.TypeTimestamp)
	}
	return b.finite(x)
}

// nullIf binds NULLIF, whose comparison may need another form of the value than its result.
func (b *binder) nullIf(x *syntax.Call) syntax.Expr {
	value := x.Args[0]
	if b.postgres {
		value = b.coerce(value, b.commonType(addresses(x.Args)))
	}
	b.match(addresses(x.Args)...)
	if !b.postgres || len(x.Args) != 2 || x.Args[0] == value {
		return b.typed(x, b.types[value])
	}
	equal := &syntax.BinaryExpr{Pos: x.Pos, Op: "=", X: x.Args[0], Y: x.Args[1]}
	return b.typed(&syntax.CaseExpr{Pos: x.Pos, Whens: []syntax.When{{Cond: equal, Then: &syntax.Literal{Pos: x.Pos}}}, Other: b.shared(value)}, b.types[value])
}

// percentileCall converts the arguments of a percentile, and returns its type.
func (b *binder) percentileCall(x *syntax.Call) syntax.Type {
	x.Args[0] = b.coerce(x.Args[0], syntax.TypeDouble)
	if x.Over == nil || len(x.Over.Order) == 0 {
		return syntax.TypeDouble
	}
	value := &x.Over.Order[0].X
	if t := b.types[*value]; t.IsLength() {
		return t
	}
	*value = b.number(*value)
	return syntax.TypeDouble
}

// typeByName returns the type of a call that does not depend on its arguments.
func typeByName(name string) syntax.Type {
	switch name {
	case "ROW_NUMBER", "RANK", "DENSE_RANK":
		return syntax.TypeBigint
	case "NTILE", "LENGTH", "WIDTH_BUCKET", "CHARINDEX":
		return syntax.TypeInteger
	case "PERCENT_RANK":
		return syntax.TypeDouble
	}
	return syntax.TypeOf((&compiler{}).kindOfCall(&syntax.Call{Name: name}))
}

// numberCall returns the type of a function whose result is a number like its argument.
func (b *binder) numberCall(x *syntax.Call, name string) syntax.Type {
	if name == "ABS" && b.types[x.Args[0]] == syntax.TypeInterval {
		x.Args[0] = b.sortable(x.Args[0])
	} else if b.postgres {
		x.Args[0] = b.number(x.Args[0])
	}
	t := b.types[x.Args[0]]
	if len(x.Args) > 1 {
		x.Args[1] = b.need(x.Args[1], syntax.TypeInteger)
	}
	switch {
	case t == syntax.TypeInterval:
	case !t.IsNumber():
		t = syntax.TypeDouble
	case name == "SUM" && t == syntax.TypeInteger:
		t = syntax.TypeBigint
	case t.IsInteger() && (name == "AVG" || b.postgres && name != "ABS"):
		t = syntax.TypeNumeric
	}
	if name == "ROUND" && b.postgres {
		if x.Name = syntax.RoundDecimal; t == syntax.TypeDouble && len(x.Args) == 1 {
			x.Name = roundHalfEven
		}
	}
	return t
}

// timeCall is binder.call for the functions of times. It returns nil for any other call.
func (b *binder) timeCall(x *syntax.Call, name string) syntax.Expr {
	args := x.Args
	operand := func(i int) syntax.Type {
		if t := b.types[args[i]]; !t.IsNumber() && !t.IsLength() {
			args[i] = b.timeOperand(args[i])
		}
		return b.types[args[i]]
	}
	needsTime := func(t syntax.Type) syntax.Expr {
		return b.fail(syntax.ErrorOf(errkind.WrongOperand, x.Pos, "a time; TO_TIMESTAMP converts Unix seconds, and ROUND or ::text formats a number",
			"%s cannot take a value of the type %s", name, t))
	}
	switch {
	case name == syntax.IntervalFunction && b.postgres && len(args) == 1:
		return b.convert(x, syntax.TypeInterval)
	case name == syntax.IntervalFunction:
		if l, ok := args[0].(*syntax.Literal); ok && b.isUntyped(l) {
			return b.coerce(l, syntax.TypeInterval)
		}
		return b.typed(x, syntax.TypeInterval)
	case name == syntax.AtTimeZone:
		return b.atTimeZone(x, operand(0))
	case name == "TO_TIMESTAMP" && len(args) == 1:
		args[0] = b.number(args[0])
		return b.typed(x, syntax.TypeTimestamp)
	case name == "TO_TIMESTAMP":
		if b.originals[args[0]] != nil { // the pattern describes what the device has sent
			args[0] = b.converted(b.original(args[0]), ofField, syntax.TypeText)
		}
		return b.fromLocal(b.typed(x, syntax.TypeLocalTimestamp))
	case len(args) < 2:
	case isSeriesCall(x):
		return b.typed(x, b.seriesType(args))
	case b.postgres && len(args) == 2 && name == "TO_CHAR" && b.types[args[0]].IsLength():
		return b.callOf(syntax.TypeText, intervalFormatted, args[1], args[0])
	case b.postgres && len(args) == 2 && name == "DATE_TRUNC" && b.types[args[1]].IsLength():
		return b.callOf(syntax.TypeInterval, intervalTruncated, args...)
	case b.postgres && len(args) == 2 && name == "DATE_PART" && b.types[args[1]].IsLength():
		return b.intervalPart(x)
	case name == "TO_CHAR":
		if t := operand(0); t.IsNumber() || t.IsLength() {
			return needsTime(t)
		}
		args[0] = b.toLocal(args[0])
		return b.typed(x, syntax.TypeText)
	case name == "DATE_PART":
		minus, _ := args[1].(*syntax.BinaryExpr)
		switch t := operand(1); {
		case t.IsLength():
			args[1] = b.asInterval(args[1])
		case t.IsNumber() && minus != nil && minus.Op == "-" && (!b.postgres || !b.types[minus.X].IsNumber()): // of two fields
		case t.IsNumber() && b.postgres:
			return needsTime(t)
		case !isEpochCall(x):
			args[1] = b.toLocal(args[1])
		}
		return b.typed(x, syntax.TypeDouble)
	case syntax.IsBucketCall(x):
		t := operand(1)
		if t.IsNumber() || t.IsLength() {
			return needsTime(t)
		}
		return b.bucket(x, name, t)
	}
	return nil
}

// bucket types a call of DATE_TRUNC, DATE_BIN or TIME_BUCKET, whose time has the type t.
func (b *binder) bucket(x *syntax.Call, name string, t syntax.Type) syntax.Expr {
	args := x.Args
	if name != "DATE_TRUNC" {
		args[0] = b.asInterval(args[0])
	} else if args[0] = b.coerce(args[0], syntax.TypeText); t == syntax.TypeDate {
		args[1], t = b.fromLocal(args[1]), syntax.TypeTimestamp
	}
	if !t.IsLocal() {
		t = syntax.TypeTimestamp
	}
	for i := 2; i < len(args); i++ {
		l, _ := args[i].(*syntax.Literal)
		if b.types[args[i]].IsLength() {
			args[i] = b.asInterval(args[i])
		} else if l == nil || !b.isUntyped(l) {
			args[i] = b.coerce(args[i], t)
		} else if _, _, isTime := civil.ParseLiteral(l.Value.Str()); isTime || name == "DATE_BIN" {
			args[i] = b.coerce(l, t)
		}
	}
	if name == "DATE_TRUNC" && len(args) == 2 && t == syntax.TypeTimestamp && b.zone != "" {
		x.Args = append(args, syntax.TextAt(x.Pos, b.zone))
	}
	return b.typed(x, t)
}

// atTimeZone types AT TIME ZONE. In PostgreSQL, it converts a local time to a point in time, and the other way round.
func (b *binder) atTimeZone(x *syntax.Call, t syntax.Type) syntax.Expr {
	if !b.postgres {
		return b.typed(x, syntax.TypeTimestamp)
	}
	x.Args[1] = b.need(x.Args[1], syntax.TypeText)
	if l, ok := x.Args[1].(*syntax.Literal); ok && strings.IndexAny(l.Value.Str(), "+-") == 0 { // as in POSIX, + is west of Greenwich
		x.Args[1] = syntax.TextAt(l.Pos, strings.NewReplacer("+", "-", "-", "+").Replace(l.Value.Str()))
	}
	x.Args[1] = withoutAbbreviation(x.Args[1])
	if t != syntax.TypeLocalTimestamp {
		x.Args[0] = b.need(x.Args[0], syntax.TypeTimestamp)
		return b.typed(x, syntax.TypeLocalTimestamp)
	}
	x.Args = append(x.Args, syntax.TextAt(x.Pos, "UTC"))
	return b.typed(x, syntax.TypeTimestamp)
}

// seriesType coerces the arguments of generate_series, and returns the type of its values.
func (b *binder) seriesType(args []syntax.Expr) syntax.Type {
	t := b.unify(&args[0], &args[1])
	ofTimes := len(args) > 2 && (t.IsTime() || b.types[args[2]].IsLength() || t == syntax.TypeUnknown && b.isUntyped(args[2]))
	switch {
	case ofTimes:
		if args[2] = b.asInterval(args[2]); t != syntax.TypeLocalTimestamp {
			t = syntax.TypeTimestamp
		}
	case t == syntax.TypeUnknown:
		t = syntax.TypeBigint
	}
	for i := range args {
		if args[i] = b.coerce(args[i], t); b.types[args[i]].IsNumber() && !ofTimes {
			t = max(t, b.types[args[i]])
		}
	}
	return t
}
