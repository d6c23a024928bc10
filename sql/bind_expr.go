package sql

import (
	"math"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/timezone"
)

// bind returns an expression with its names replaced, and with a type for each node. Where the meaning of a
// node depends on types or on the session's time zone, bind spells that meaning out, so the compiler needs to
// know neither.
func (b *binder) bind(x syntax.Expr, sc *scope) syntax.Expr {
	x = b.bindNode(x, sc)
	if b.postgres && x != nil && b.err == nil {
		b.checkConstants(x)
	}
	return x
}

func (b *binder) bindNode(x syntax.Expr, sc *scope) syntax.Expr {
	if x == nil || b.err != nil {
		return x
	}
	b.charge(x.Position(), 1)
	x = b.pruneCase(x, sc)
	switch x := x.(type) {
	case *syntax.Literal:
		return b.literal(x)
	case *syntax.Corrected:
		return b.bindNode(x.Now, sc)
	case *syntax.ColumnRef:
		return b.column(x, sc)
	case *syntax.Call:
		if x.Sub != nil {
			return b.subquery(x, sc)
		}
		if syntax.IsAggregateCall(x) && sc.aliases != nil { // within an aggregate, a name is a column of the input
			inner := *sc
			inner.aliases, sc = nil, &inner
		}
	}
	y, _ := syntax.RewriteWhole(x, func(operand syntax.Expr) (syntax.Expr, bool) {
		if operand == x {
			return nil, false
		}
		return b.bindNode(operand, sc), true
	}, syntax.KeepColumn)
	if b.err != nil {
		return y
	}
	return b.typedNode(y)
}

// typed notes the type of a node, and returns the node.
func (b *binder) typed(x syntax.Expr, t syntax.Type) syntax.Expr {
	b.types[x] = t
	return x
}

// retyped returns a node with another type. The node may be shared, so retyped copies it.
func (b *binder) retyped(x syntax.Expr, t syntax.Type) syntax.Expr {
	switch x := x.(type) {
	case *syntax.Literal:
		return b.typed(new(*x), t)
	case *syntax.ColumnRef:
		return b.typed(new(*x), t)
	case *outerRef:
		return b.typed(new(*x), t)
	}
	y, _ := syntax.RewriteWhole(x, func(operand syntax.Expr) (syntax.Expr, bool) { return operand, operand != x }, syntax.KeepColumn)
	return b.typed(y, t)
}

// literal types a constant. A string has no type until its place gives it one: see coerce.
func (b *binder) literal(x *syntax.Literal) syntax.Expr {
	if n := b.parsed.Parameters[x]; n > 0 && n <= len(b.o.Postgres.Parameters) {
		if t := b.o.Postgres.Parameters[n-1].Type; t != syntax.TypeUnknown {
			if kind := x.Value.Kind(); kind == windows.String || kind == windows.Null {
				return b.coerce(x, t)
			}
			return b.typed(x, t)
		}
	}
	switch v := &x.Value; {
	case v.Kind() == windows.String:
		return x
	case v.Kind() == windows.Bigint && fitsInteger(v.Bigint()):
		return b.typed(x, syntax.TypeInteger)
	case v.Kind() == windows.Float:
		return b.typed(x, syntax.TypeNumeric)
	}
	return b.typed(x, syntax.TypeOf(x.Value.Kind()))
}

// isUntyped reports whether an expression is a string or a NULL that has no type yet.
func (b *binder) isUntyped(x syntax.Expr) bool {
	_, ok := x.(*syntax.Literal)
	return ok && b.types[x] == syntax.TypeUnknown
}

// coerce converts an expression to a type where PostgreSQL does that by itself: it reads a string that has no
// type yet, and converts between local times and points in time. Any other expression stays as it is.
func (b *binder) coerce(x syntax.Expr, to syntax.Type) syntax.Expr {
	from := b.types[x]
	switch {
	case from.IsLocal() && to == syntax.TypeTimestamp:
		return b.fromLocal(x)
	case !b.isUntyped(x) || to == syntax.TypeUnknown:
		return x
	}
	l := x.(*syntax.Literal)
	if to.IsArray() {
		return b.arrayLiteral(l, to)
	}
	if n := b.parsed.Parameters[l]; n > 0 && b.parameterType(n).Type == syntax.TypeUnknown {
		b.parameterType(n).Type = to
	}
	if to.IsLength() && !b.postgres {
		return b.typed(syntax.CallOf(l.Pos, syntax.IntervalFunction, l), to)
	}
	v, ok := b.readLiteral(l.Value, to)
	if !ok {
		return b.fail(invalidLiteral(l, to))
	}
	y := b.typed(&syntax.Literal{Pos: l.Pos, Value: v}, to)
	if to.IsTime() && strings.Contains(strings.ToLower(l.Value.Str()), "infinity") {
		b.infinite[y] = true
	}
	return y
}

func invalidLiteral(l *syntax.Literal, t syntax.Type) error {
	return syntax.ErrorOf(invalidValueKind(t), l.Pos, "", "%s is not a valid value of the type %s", syntax.Clip(syntax.PrintExpr(l)), t)
}

// readLiteral converts a string of the query, or returns false if the string is not a value of the type.
func (b *binder) readLiteral(v windows.Value, to syntax.Type) (windows.Value, bool) {
	switch {
	case v.Kind() != windows.String:
	case to.IsNumber():
		return parseNumber(v.Str())
	case to.IsTime():
		return b.timeLiteral(v.Str(), to)
	case to.IsLength() || to == syntax.TypeBoolean:
		return converter{how: strictly, to: to}.convert(v)
	}
	return v, true
}

// finite refuses to compute with 'infinity', which is only the last of all times here.
func (b *binder) finite(x syntax.Expr) syntax.Expr {
	if b.infinite[x] && b.postgres {
		return b.fail(syntax.ErrorOf(errkind.NotSupported, x.Position(), "a comparison", "computing with an infinite time is not supported"))
	}
	return x
}

// timeLiteral reads a string as a time. Without an offset, it is a time of the session's zone.
func (b *binder) timeLiteral(s string, to syntax.Type) (windows.Value, bool) {
	zone := postgresZone(b.zone)
	local, name, ok := civil.ParseLiteral(s)
	now := civil.Local(b.o.Now, zone)
	_, sinceMidnight := civil.SplitDay(now)
	switch word := strings.ToLower(strings.TrimSpace(s)); word {
	case "infinity":
		return windows.DatetimeOf(windows.MaxTick), true
	case "-infinity":
		return windows.DatetimeOf(windows.MinTick), true
	case "epoch":
		return windows.DatetimeOf(0), true
	case "now", "today", "yesterday", "tomorrow":
		if b.out.ReadsClock = true; word == "now" && to == syntax.TypeTimestamp {
			return windows.DatetimeOf(b.o.Now), true
		}
		local, ok = now-sinceMidnight+map[string]windows.Tick{"now": sinceMidnight, "yesterday": -windows.Day, "tomorrow": windows.Day}[word], true
	}
	if b.postgres && name != "" {
		return converter{strictly, to, zone}.convert(windows.StringOf(s))
	}
	if name != "" {
		named, known := timezone.Find(name)
		if ok = ok && known; ok { // gemello's dialect has no times without a zone
			local = named.UTC(local)
		}
	}
	switch _, within := civil.SplitDay(local); {
	case !ok:
	case to == syntax.TypeDate:
		local -= within
	case to == syntax.TypeTimestamp:
		local = civil.UTC(local, zone)
	}
	return windows.DatetimeOf(min(max(local, windows.MinTick), windows.MaxTick)), ok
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

// typedNode gives a new node, whose operands are bound, its type and its meaning.
func (b *binder) typedNode(x syntax.Expr) syntax.Expr {
	switch x := x.(type) {
	case *syntax.UnaryExpr:
		if x.Op != "NOT" {
			return b.signed(x)
		}
		x.X = b.truth(x.X)
	case *syntax.BinaryExpr:
		if !isCondition(x) {
			return b.arithmetic(x)
		} else if comparisonOf(x.Op) != 0 {
			return b.comparison(x)
		}
		x.X, x.Y = b.truth(b.coerce(x.X, syntax.TypeBoolean)), b.truth(b.coerce(x.Y, syntax.TypeBoolean))
	case *syntax.IsNull:
	case *syntax.Between:
		b.rank(&x.X, &x.Lo, &x.Hi)
	case *syntax.InList:
		b.match(append([]*syntax.Expr{&x.X}, addresses(x.List)...)...)
	case *syntax.Like:
		x.Pattern = b.need(x.Pattern, syntax.TypeText)
		if b.postgres {
			x.X, x.Pattern = b.asText(x.X), syntax.CallOf(x.Pos, postgresPattern, x.Pattern)
		}
	case *syntax.CaseExpr:
		choices, results := []*syntax.Expr{&x.Operand}, []*syntax.Expr{&x.Other}
		for i := range x.Whens {
			w := &x.Whens[i]
			choices, results = append(choices, &w.Cond), append(results, &w.Then)
			if x.Operand == nil {
				w.Cond = b.truth(w.Cond)
			}
		}
		if x.Operand != nil {
			b.match(choices...)
		}
		for _, result := range results {
			b.passingOn(x, *result)
		}
		return b.typed(x, b.valueType(results...))
	case *syntax.CastExpr:
		if x.Try {
			x.X = b.original(x.X)
		} else if x.Kind == windows.Bit && isLoose(b.types[x.X]) { // in bool_and and bool_or
			x.X = b.truth(x.X)
		}
		return b.typed(x, syntax.TypeOf(x.Kind))
	case *syntax.Call:
		return b.call(x)
	default:
		return x
	}
	return b.typed(x, syntax.TypeBoolean)
}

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

func (b *binder) comparison(x *syntax.BinaryExpr) syntax.Expr {
	if y := b.compareWhole(x); y != nil {
		return y
	}
	matches := x.Op == "=" || x.Op == "<>"
	l := syntax.LiteralOf(x.Y)
	if l != nil && b.postgres && b.types[x.X].IsNumber() && syntax.EqualNames(l.Value.Str(), "NaN") && (!matches || b.originals[x.X] == nil) {
		x.Y = b.typed(&syntax.Literal{Pos: l.Pos, Value: windows.FloatOf(math.MaxFloat64)}, syntax.TypeDouble) // JSON has no NaN, which is above all numbers
	}
	if matches {
		b.match(&x.X, &x.Y)
	} else {
		b.rank(&x.X, &x.Y)
	}
	return b.typed(x, syntax.TypeBoolean)
}

func addresses(xs []syntax.Expr) (list []*syntax.Expr) {
	for i := range xs {
		list = append(list, &xs[i])
	}
	return list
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

// arithmetic types an operator that is no condition.
func (b *binder) arithmetic(x *syntax.BinaryExpr) syntax.Expr {
	left, right := b.types[x.X], b.types[x.Y]
	if left.IsTime() || right.IsTime() || left.IsLength() || right.IsLength() {
		return b.timeArithmetic(x)
	}
	if x.Op == "*" {
		if y := b.asBucket(x); y != nil {
			return y
		}
	}
	if !b.postgres {
		if left.IsInteger() && right.IsInteger() {
			return b.typed(x, syntax.TypeBigint)
		} else if x.Op == "+" && !left.IsNumber() && !right.IsNumber() { // it can join texts
			return x
		}
		return b.typed(x, syntax.TypeDouble)
	}
	if (!left.IsNumber() && !isLoose(left)) || (!right.IsNumber() && !isLoose(right)) {
		return b.noOperator(x)
	}
	if x.Op == "-" && left == syntax.TypeUnknown && right == left && !b.isUntyped(x.X) && !b.isUntyped(x.Y) { // the fields may be times
		x.X, x.Y = b.converted(x.X, ofField, left), b.converted(x.Y, ofField, left)
		return b.typed(x, syntax.TypeDouble)
	}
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
			x.Y = &syntax.CastExpr{Pos: x.Pos, X: x.Y, Kind: windows.Float, Try: false}
		}
	}
	return b.typed(x, t)
}

func (b *binder) noOperator(x *syntax.BinaryExpr) syntax.Expr {
	left, right := b.types[x.X], b.types[x.Y]
	expected := remedy(left, right)
	if left.IsTime() || right.IsTime() || left.IsLength() || right.IsLength() {
		expected = "an interval such as INTERVAL '1 hour', or EXTRACT(epoch FROM …) for a number"
	}
	return b.fail(syntax.ErrorOf(errkind.WrongOperand, x.Pos, expected, "the operator %s cannot be applied to the types %s and %s", x.Op, left, right))
}

// arrangeTimes puts the time of a sum and the interval of a product first, and gives strings their types.
func (b *binder) arrangeTimes(x *syntax.BinaryExpr) {
	left, right := b.types[b.finite(x.X)], b.types[b.finite(x.Y)]
	isTime := right.IsTime() || (left.IsLength() && (right == syntax.TypeTime || (isLoose(right) && !b.isUntyped(x.Y))))
	if (x.Op == "+" && isTime) || (x.Op == "*" && right.IsLength() && b.postgres) {
		x.X, x.Y = x.Y, x.X
	}
	if x.Op != "+" && x.Op != "-" {
		return
	}
	spellsLength := func(operand syntax.Expr) bool {
		_, ok := civil.ParseInterval(syntax.LiteralOf(operand).Value.Str())
		return ok
	}
	switch {
	case b.isUntyped(x.X) && b.types[x.Y].IsLength() && spellsLength(x.X):
		x.X = b.coerce(x.X, b.types[x.Y])
	case !b.isUntyped(x.Y):
	case x.Op == "-" && left == syntax.TypeTime && strings.Contains(syntax.LiteralOf(x.Y).Value.Str(), ":"):
		x.Y = b.coerce(x.Y, left)
	default:
		if _, ok := b.timeLiteral(syntax.LiteralOf(x.Y).Value.Str(), syntax.TypeTimestamp); !ok {
			x.Y = b.coerce(x.Y, syntax.TypeInterval)
		}
	}
}

// timeArithmetic types an operator of which an operand is a time or an interval.
func (b *binder) timeArithmetic(x *syntax.BinaryExpr) syntax.Expr {
	b.arrangeTimes(x)
	sums := x.Op == "+" || x.Op == "-"
	switch left, right := b.types[x.X], b.types[x.Y]; {
	case b.postgres && left.IsLength():
		if y := b.intervalArithmetic(x); y != nil {
			return y
		}
	case x.Op == "*" && right.IsLength() && !left.IsLength() && !left.IsTime():
		x.X, x.Y = b.coerce(x.X, syntax.TypeDouble), b.asInterval(x.Y)
		return b.typed(x, syntax.TypeInterval)
	case (x.Op == "*" || x.Op == "/") && left.IsLength() && !right.IsLength() && !right.IsTime():
		x.X, x.Y = b.asInterval(x.X), b.coerce(x.Y, syntax.TypeDouble)
		return b.typed(x, syntax.TypeInterval)
	case x.Op == "/" && left.IsLength() && right.IsLength():
		return b.typed(x, syntax.TypeDouble)
	case !sums || left.IsNumber():
	case left.IsLength() && right.IsLength():
		if x.X, x.Y = b.asInterval(x.X), b.asInterval(x.Y); left == syntax.TypeTime && right == syntax.TypeInterval {
			return b.fail(syntax.ErrorAt(x.Pos, "the interval added to the timestamp, and then ::time", "an interval cannot be added to a time of day"))
		}
		return b.typed(x, syntax.TypeInterval)
	case left == syntax.TypeDate && right.IsInteger():
		x.Y = &syntax.BinaryExpr{Pos: x.Pos, Op: "*", X: x.Y, Y: syntax.CallOf(x.Pos, syntax.IntervalFunction, syntax.TextAt(x.Pos, "1 day"))}
		return b.typed(x, syntax.TypeDate)
	case right.IsLength():
		return b.shift(x)
	case x.Op == "-" && !right.IsNumber() && !left.IsLength():
		if b.unify(&x.X, &x.Y) == syntax.TypeDate {
			return b.typed(syntax.CallOf(x.Pos, "DATEDIFF", &syntax.ColumnRef{Pos: x.Pos, Path: []string{syntax.UnitDay.String()}}, x.Y, x.X), syntax.TypeInteger)
		}
		return b.typed(x, syntax.TypeInterval)
	}
	return b.noOperator(x)
}

// shift types the sum of a time and an interval.
func (b *binder) shift(x *syntax.BinaryExpr) syntax.Expr {
	t, zone := syntax.TypeLocalTimestamp, ""
	if !b.types[x.X].IsLocal() {
		x.X, t, zone = b.need(x.X, syntax.TypeTimestamp), syntax.TypeTimestamp, b.zone
	}
	if !b.postgres || (zone == "" && syntax.LiteralOf(x.Y) != nil && !b.mayBeSpelled(x.Y)) {
		x.Y = b.asInterval(x.Y)
		return b.typed(x, t)
	}
	if x.Op == "-" {
		x.Y = b.signed(&syntax.UnaryExpr{Pos: x.Pos, Op: "-", X: x.Y})
	}
	return b.callOf(t, addInZone, x.X, x.Y, syntax.TextAt(x.Pos, zone))
}
