package sql

import (
	"strings"

	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/timezone"
)

// zoneWork is the work that is counted for a conversion, which searches the zone's rules.
const zoneWork = 64

func (c *compiler) atTimeZone(x *syntax.Call) (code, error) {
	operand, err := c.dateOperand(x.Args[0])
	if err != nil {
		return code{}, err
	}
	operands := []code{operand}
	var zones []zoneCode
	for _, arg := range x.Args[1:] {
		name, err := c.expr(arg)
		if err != nil {
			return code{}, err
		}
		zone, err := compileZone(x, arg, name)
		if err != nil {
			return code{}, err
		}
		operands, zones = append(operands, name), append(zones, zone)
	}
	text, err := c.zonedText(x)
	if err != nil {
		return code{}, err
	}
	toUTC := timezone.Zone.UTC
	if c.o.Postgres != nil {
		toUTC = func(zone timezone.Zone, local windows.Tick) windows.Tick { return civil.Later{Zone: zone}.UTC(local) }
	}
	return fold(func(e *Env) windows.Value {
		v := operand.eval(e)
		if v.IsNull() {
			return v
		}
		t, ok := e.datetime(x, &v)
		if !ok {
			return windows.Value{}
		}
		for i, find := range zones {
			zone, ok := find(e)
			switch {
			case !ok || !e.spend(zoneWork):
				return windows.Value{}
			case i < len(zones)-1:
				if s := text.eval(e); s.Kind() != windows.String || !windows.HasOffset(s.Str()) {
					t = toUTC(zone, t)
				}
			default:
				t = zone.Local(t)
			}
		}
		if !inRange(t) {
			return e.overflow()
		}
		return windows.DatetimeOf(t)
	}, operands...), nil
}

// zonedText compiles the operand of a conversion between two zones without any cast to datetime, which
// would hide the operand's offset. It returns NULL if the operand is a local time in any case.
func (c *compiler) zonedText(x *syntax.Call) (code, error) {
	operand := x.Args[0]
	if cast, ok := operand.(*syntax.CastExpr); ok && cast.Kind == windows.Datetime {
		operand = cast.X
	}
	if len(x.Args) < 3 || strings.EqualFold(syntax.PrintExpr(x.Args[1]), "'UTC'") || !mayBeText(operand) {
		return constant(windows.Value{}), nil
	}
	return c.expr(operand)
}

// postgresZone returns a zone with PostgreSQL's rule for repeated times, or nil if there is no such zone.
func postgresZone(name string) windows.Zone {
	if zone, ok := timezone.Find(name); ok {
		return civil.Later{Zone: zone}
	}
	return nil
}

// zoneAbbreviations stand for fixed offsets in PostgreSQL, even those that are also names of zones with summer time.
var zoneAbbreviations = map[string]string{
	"WET": "+00", "CET": "+01", "MET": "+01", "CEST": "+02", "EET": "+02", "EEST": "+03",
	"EDT": "-04", "CDT": "-05", "CST": "-06", "MDT": "-06", "PDT": "-07", "PST": "-08",
}

// withoutAbbreviation replaces a constant that is the abbreviation of a zone with its offset.
func withoutAbbreviation(zone syntax.Expr) syntax.Expr {
	if l := syntax.LiteralOf(zone); l != nil {
		if offset, ok := zoneAbbreviations[strings.ToUpper(l.Value.Str())]; ok {
			return syntax.TextAt(l.Pos, offset)
		}
	}
	return zone
}

// zoneCode returns the time zone for the current row. False means that the zone is NULL or unknown.
type zoneCode func(*Env) (timezone.Zone, bool)

const zoneExamples = "a name such as 'Europe/Rome' or 'W. Europe Standard Time', or an offset such as '+01:00'"

func unknownZone(x syntax.Expr, name string) error {
	expected := zoneExamples
	if near := spelling.Nearest(name, timezone.Names()); near != "" {
		expected = syntax.QuoteString(near)
	}
	return syntax.ErrorOf(errkind.InvalidArgument, x.Position(), expected, "%s is not a time zone", syntax.Clip(syntax.PrintExpr(x)))
}

// compileZone looks up a constant name now, so that a misspelled name rejects the query.
func compileZone(x *syntax.Call, arg syntax.Expr, name code) (zoneCode, error) {
	if name.constant() {
		if v := name.value(); !v.IsNull() {
			zone, ok := timezone.Find(v.Str())
			if !ok {
				return nil, unknownZone(arg, v.Str())
			}
			return func(*Env) (timezone.Zone, bool) { return zone, true }, nil
		}
	}
	return func(e *Env) (timezone.Zone, bool) {
		v := name.eval(e)
		zone, ok := timezone.Find(v.Str())
		if !ok && !v.IsNull() {
			e.failAs(errkind.InvalidArgument, x, v, "the value is not a time zone; expected "+zoneExamples)
		}
		return zone, ok
	}, nil
}
