package sql

import (
	"math"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// bind returns an expression with its names replaced, and with a type for each node. Where the meaning of a
// node depends on types or on the session's time zone, bind spells that meaning out, so the compiler needs to
// know neither.
func (b *binder) bind(x expr, sc *scope) expr {
	if x == nil || b.err != nil {
		return x
	}
	b.charge(x.position(), 1)
	switch x := x.(type) {
	case *literal:
		return b.literal(x)
	case *corrected:
		return b.bind(x.now, sc)
	case *columnRef:
		return b.column(x, sc)
	case *call:
		if x.sub != nil {
			return b.subquery(x, sc)
		}
		if isAggregateCall(x) && sc.aliases != nil { // within an aggregate, a name is a column of the input
			inner := *sc
			inner.aliases, sc = nil, &inner
		}
	}
	y, _ := rewriteWhole(x, func(operand expr) (expr, bool) {
		if operand == x {
			return nil, false
		}
		return b.bind(operand, sc), true
	}, keepColumn)
	if b.err != nil {
		return y
	}
	return b.typedNode(y)
}

// typed notes the type of a node, and returns the node.
func (b *binder) typed(x expr, t Type) expr {
	b.types[x] = t
	return x
}

// retyped returns a node with another type. The node may be shared, so retyped copies it.
func (b *binder) retyped(x expr, t Type) expr {
	switch x := x.(type) {
	case *literal:
		return b.typed(new(*x), t)
	case *columnRef:
		return b.typed(new(*x), t)
	case *outerRef:
		return b.typed(new(*x), t)
	}
	y, _ := rewriteWhole(x, func(operand expr) (expr, bool) { return operand, operand != x }, keepColumn)
	return b.typed(y, t)
}

// literal types a constant. A string has no type until its place gives it one: see coerce.
func (b *binder) literal(x *literal) expr {
	if n := b.parsed.parameters[x]; n > 0 && n <= len(b.o.Postgres.Parameters) {
		if t := b.o.Postgres.Parameters[n-1].Type; t != TypeUnknown {
			if kind := x.value.Kind(); kind == windows.String || kind == windows.Null {
				return b.coerce(x, t)
			}
			return b.typed(x, t)
		}
	}
	switch v := &x.value; {
	case v.Kind() == windows.String:
		return x
	case v.Kind() == windows.Bigint && math.Abs(asFloat(v)) <= math.MaxInt32:
		return b.typed(x, TypeInteger)
	case v.Kind() == windows.Float:
		return b.typed(x, TypeNumeric)
	}
	return b.typed(x, TypeOf(x.value.Kind()))
}

// isUntyped reports whether an expression is a string or a NULL that has no type yet.
func (b *binder) isUntyped(x expr) bool {
	_, ok := x.(*literal)
	return ok && b.types[x] == TypeUnknown
}

// coerce converts an expression to a type where PostgreSQL does that by itself: it reads a string that has no
// type yet, and converts between local times and points in time. Any other expression stays as it is.
func (b *binder) coerce(x expr, to Type) expr {
	from := b.types[x]
	switch {
	case from.isLocal() && to == TypeTimestamp:
		return b.fromLocal(x)
	case !b.isUntyped(x) || to == TypeUnknown:
		return x
	}
	l := x.(*literal)
	if n := b.parsed.parameters[l]; n > 0 && b.parameterType(n).Type == TypeUnknown {
		b.parameterType(n).Type = to
	}
	v, ok := l.value, true
	switch text := strings.ToLower(strings.TrimSpace(v.Str())); {
	case to.isLength():
		return b.typed(callOf(l.Pos, intervalFunction, l), to)
	case v.IsNull():
	case to.isNumber():
		v, ok = parseNumber(text)
	case to == TypeBoolean:
		yes := strings.Contains(" t true y yes on 1 ", " "+text+" ")
		v, ok = windows.BitOf(yes), yes || strings.Contains(" f false n no off 0 ", " "+text+" ")
	case to.isTime():
		v, ok = b.timeLiteral(v.Str(), to)
	}
	if !ok {
		return b.fail(errorAt(l.Pos, "", "%s is not a valid value of the type %s", clip(printExpr(l)), to))
	}
	return b.typed(&literal{l.Pos, v}, to)
}

// sessionZone returns the session's time zone, or nil for UTC.
func (b *binder) sessionZone() windows.Zone {
	if zone, ok := timezone.Find(b.zone); ok {
		return zone
	}
	return nil
}

// timeLiteral reads a string as a time. Without an offset, it is a time of the session's zone.
func (b *binder) timeLiteral(s string, to Type) (windows.Value, bool) {
	zone := b.sessionZone()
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
		if b.out.ReadsClock = true; word == "now" && to == TypeTimestamp {
			return windows.DatetimeOf(b.o.Now), true
		}
		local, ok = now-sinceMidnight+map[string]windows.Tick{"now": sinceMidnight, "yesterday": -windows.Day, "tomorrow": windows.Day}[word], true
	}
	if name != "" {
		named, known := timezone.Find(name)
		if zone, ok = named, ok && known; ok && !b.postgres { // gemello's dialect has no times without a zone
			local, zone = named.UTC(local), nil
		}
	}
	switch _, within := civil.SplitDay(local); {
	case !ok:
	case to == TypeDate:
		local -= within
	case to == TypeTimestamp:
		local = civil.UTC(local, zone)
	}
	return windows.DatetimeOf(min(max(local, windows.MinTick), windows.MaxTick)), ok
}

// toLocal returns what the session's clocks show at a point in time.
func (b *binder) toLocal(x expr) expr {
	if t := b.types[x]; t.isLocal() || t == TypeText {
		return x
	}
	if b.zone == "" {
		return b.retyped(x, TypeLocalTimestamp)
	}
	return b.typed(callOf(x.position(), atTimeZone, x, textAt(x.position(), b.zone)), TypeLocalTimestamp)
}

// fromLocal is the opposite of toLocal.
func (b *binder) fromLocal(x expr) expr {
	if b.zone == "" {
		return b.retyped(x, TypeTimestamp)
	}
	at := x.position()
	return b.typed(callOf(at, atTimeZone, x, textAt(at, b.zone), textAt(at, "UTC")), TypeTimestamp)
}

// unify coerces expressions that meet to their common type, and returns that type.
func (b *binder) unify(xs ...*expr) (common Type) {
	for _, x := range xs {
		switch t := b.types[*x]; {
		case common == TypeUnknown, t.isNumber() && common.isNumber(), t.isTime() && common.isTime():
			common = max(common, t)
		}
	}
	for _, x := range xs {
		// A field can have a time with an offset, so it is a point in time, whatever it meets.
		if *x != nil && common.isLocal() && b.types[*x] == TypeUnknown && !b.isUntyped(*x) {
			common = TypeTimestamp
		}
	}
	if !b.postgres && !common.isTime() && !common.isLength() { // gemello's dialect converts when it compares
		return common
	}
	for _, x := range xs {
		if *x != nil && (b.postgres || common != TypeDate) {
			*x = b.coerce(*x, common)
		}
	}
	return common
}

// valueType is unify for expressions of which one becomes the value, as those of CASE.
func (b *binder) valueType(xs ...*expr) Type {
	common := b.unify(xs...)
	for _, x := range xs {
		switch t := b.types[*x]; {
		case *x == nil || t == common || b.isUntyped(*x) && (*x).(*literal).value.IsNull():
		case b.isUntyped(*x) && (common == TypeUnknown || common == TypeText):
			if b.postgres || len(xs) == 1 {
				common = TypeText
			}
		case t == TypeUnknown && common.isNumber() && !b.isUntyped(*x) && b.postgres:
			common = TypeDouble
		case !b.postgres && !(t.isNumber() && common.isNumber()) && !(t.isTime() && common.isTime()):
			return TypeUnknown
		}
	}
	return common
}

// typedNode gives a new node, whose operands are bound, its type and its meaning.
func (b *binder) typedNode(x expr) expr {
	switch x := x.(type) {
	case *unaryExpr:
		if t := b.types[x.x]; x.op != "NOT" && (t.isNumber() || t.isLength()) {
			return b.typed(x, t)
		} else if x.op != "NOT" {
			return b.typed(x, TypeDouble)
		}
	case *binaryExpr:
		if !isCondition(x) {
			return b.arithmetic(x)
		} else if comparisonOf(x.op) != 0 {
			if l, ok := x.y.(*literal); ok && b.postgres && b.types[x.x].isNumber() && equalNames(l.value.Str(), "NaN") {
				x.y = b.typed(&literal{l.Pos, windows.FloatOf(math.MaxFloat64)}, TypeDouble) // JSON has no NaN, which is above all numbers
			}
			b.unify(&x.x, &x.y)
		} else {
			x.x, x.y = b.coerce(x.x, TypeBoolean), b.coerce(x.y, TypeBoolean)
		}
	case *isNull:
	case *between:
		b.unify(&x.x, &x.lo, &x.hi)
	case *inList:
		b.unify(append(addresses(x.list), &x.x)...)
	case *like:
		if x.pattern = b.coerce(x.pattern, TypeText); b.postgres {
			x.x, x.pattern = b.asText(x.x), callOf(x.Pos, postgresPattern, x.pattern)
		}
	case *caseExpr:
		choices, results := []*expr{&x.operand}, []*expr{&x.other}
		for i := range x.whens {
			choices, results = append(choices, &x.whens[i].cond), append(results, &x.whens[i].then)
		}
		if x.operand != nil {
			b.unify(choices...)
		}
		return b.typed(x, b.valueType(results...))
	case *castExpr:
		return b.typed(x, TypeOf(x.typ))
	case *call:
		return b.call(x)
	default:
		return x
	}
	return b.typed(x, TypeBoolean)
}

func addresses(xs []expr) (list []*expr) {
	for i := range xs {
		list = append(list, &xs[i])
	}
	return list
}

// asInterval makes an expression an interval by its form: see isInterval.
func (b *binder) asInterval(x expr) expr {
	if x = b.coerce(x, TypeInterval); isIntervalWithin(x, 1) {
		return x
	}
	return b.typed(callOf(x.position(), intervalFunction, x), TypeInterval)
}

// arithmetic types an operator that is no condition.
func (b *binder) arithmetic(x *binaryExpr) expr {
	left, right := b.types[x.x], b.types[x.y]
	if left.isTime() || right.isTime() || left.isLength() || right.isLength() {
		return b.timeArithmetic(x)
	}
	if x.op == "*" {
		if y := b.asBucket(x); y != nil {
			return y
		}
	}
	if !b.postgres {
		if left.isInteger() && right.isInteger() {
			return b.typed(x, TypeBigint)
		} else if x.op == "+" && !left.isNumber() && !right.isNumber() { // it can join texts
			return x
		}
		return b.typed(x, TypeDouble)
	}
	if !left.isNumber() && !right.isNumber() {
		x.x, x.y = b.coerce(x.x, TypeDouble), b.coerce(x.y, TypeDouble)
	}
	t := b.valueType(&x.x, &x.y)
	if !t.isNumber() {
		t = TypeDouble
	}
	// A reading that was sent as 21 is a bigint, which would drop remainders and could overflow. Two numbers in
	// quotes would be joined.
	if !t.isInteger() && (x.op == "/" || x.op == "*" || x.op == "+" && left != TypeNumeric && right != TypeNumeric && !left.isInteger() && !right.isInteger()) {
		if l, ok := x.y.(*literal); ok && isNumber(&l.value) {
			x.y = &literal{l.Pos, windows.FloatOf(asFloat(&l.value))}
		} else {
			x.y = &castExpr{x.Pos, x.y, windows.Float, false}
		}
	}
	return b.typed(x, t)
}

// timeArithmetic types an operator of which an operand is a time or an interval.
func (b *binder) timeArithmetic(x *binaryExpr) expr {
	if x.op == "+" && (b.types[x.y].isTime() || b.types[x.x].isLength() && b.types[x.y] == TypeUnknown && !b.isUntyped(x.y)) {
		x.x, x.y = x.y, x.x
	}
	sums := x.op == "+" || x.op == "-"
	if l, ok := x.y.(*literal); ok && b.isUntyped(l) && sums {
		if _, _, isTime := civil.ParseLiteral(l.value.Str()); !isTime {
			x.y = b.coerce(l, TypeInterval)
		}
	}
	switch left, right := b.types[x.x], b.types[x.y]; {
	case x.op == "*" && right.isLength() && !left.isLength() && !left.isTime():
		x.x, x.y = b.coerce(x.x, TypeDouble), b.asInterval(x.y)
		return b.typed(x, TypeInterval)
	case (x.op == "*" || x.op == "/") && left.isLength() && !right.isLength() && !right.isTime():
		x.x, x.y = b.asInterval(x.x), b.coerce(x.y, TypeDouble)
		return b.typed(x, TypeInterval)
	case x.op == "/" && left.isLength() && right.isLength():
		return b.typed(x, TypeDouble)
	case !sums || left.isNumber():
	case left.isLength() && right.isLength():
		if x.x, x.y = b.asInterval(x.x), b.asInterval(x.y); left == TypeTime && right == TypeInterval {
			return b.fail(errorAt(x.Pos, "the interval added to the timestamp, and then ::time", "an interval cannot be added to a time of day"))
		}
		return b.typed(x, TypeInterval)
	case left == TypeDate && right.isInteger():
		x.y = &binaryExpr{x.Pos, "*", x.y, callOf(x.Pos, intervalFunction, textAt(x.Pos, "1 day"))}
		return b.typed(x, TypeDate)
	case right.isLength():
		return b.shift(x)
	case x.op == "-" && !right.isNumber() && !left.isLength():
		if b.unify(&x.x, &x.y) == TypeDate {
			return b.typed(callOf(x.Pos, "DATEDIFF", &columnRef{Pos: x.Pos, path: []string{unitDay.String()}}, x.y, x.x), TypeInteger)
		}
		return b.typed(x, TypeInterval)
	}
	return b.fail(errorAt(x.Pos, "an interval such as INTERVAL '1 hour', or EXTRACT(epoch FROM …) for a number",
		"the operator %s cannot be applied to the types %s and %s", x.op, b.types[x.x], b.types[x.y]))
}

// shift types the sum of a time and an interval.
func (b *binder) shift(x *binaryExpr) expr {
	if b.isUntyped(x.x) {
		x.x = b.coerce(x.x, TypeTimestamp)
	}
	if x.y = b.asInterval(x.y); b.types[x.x].isLocal() {
		return b.typed(x, TypeLocalTimestamp)
	}
	if t, interval, ok := shiftOf(x); ok && b.zone != "" {
		return b.typed(callOf(x.Pos, addInZone, t, interval, textAt(x.Pos, b.zone)), TypeTimestamp)
	}
	return b.typed(x, TypeTimestamp)
}
