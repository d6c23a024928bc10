package sql

import (
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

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

	// A parameter without a declared type takes that of its first place.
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
		b.out.ReadsClock = true
		if word == "now" && to == syntax.TypeTimestamp {
			return windows.DatetimeOf(b.o.Now), true
		}
		fromMidnight := map[string]windows.Tick{"now": sinceMidnight, "yesterday": -windows.Day, "tomorrow": windows.Day}
		local = now - sinceMidnight + fromMidnight[word]
		ok = true
	}

	// The string may name a zone of its own.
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
