package sql

import (
	"strings"

	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// atTimeZone is the name of the call that represents the operator AT TIME ZONE.
//
// With the arguments (x, zone), the call converts x from UTC to the local time of the zone. With
// (x, from, to), written as two operators in a row, x is a local time of the first zone, as it is
// in SQL Server and PostgreSQL, unless x is a text with its own offset.
//
// The result is an ordinary datetime with the local date and clock reading. A type that keeps an
// offset, like SQL Server's datetimeoffset, would have to survive in group keys, aggregates and
// stored windows, and the dialect has no such type.
const atTimeZone = "AT TIME ZONE"

// zoneWork is the work that is counted for a conversion, which searches the zone's rules.
const zoneWork = 64

// zoned reads an operand and the AT TIME ZONE operators that follow it.
func (p *parser) zoned() (expr, error) {
	x, err := p.postfix()
	for err == nil && p.is("AT") && p.ahead(1).upper() == "TIME" && p.ahead(2).upper() == "ZONE" {
		pos := p.peek().pos
		p.at += 3
		if err := p.node(pos); err != nil {
			return nil, err
		}
		var zone expr
		zone, err = p.value(p.postfix)
		if first, ok := x.(*call); ok && first.name == atTimeZone && !p.postgres { // there, the type of x decides
			x = &call{Pos: first.Pos, name: atTimeZone, args: []expr{first.args[0], first.args[1], zone}}
		} else {
			x = &call{Pos: pos, name: atTimeZone, args: []expr{x, zone}}
		}
		if p.postgres {
			p.labels[x] = "timezone"
		}
	}
	return x, err
}

func (p *printer) atTimeZone(x *call) {
	for i, arg := range x.args {
		if i > 0 {
			p.put(" ", atTimeZone, " ")
		}
		p.expr(arg, levelPrimary)
	}
}

func (c *compiler) atTimeZone(x *call) (code, error) {
	operand, err := c.dateOperand(x.args[0])
	if err != nil {
		return code{}, err
	}
	operands := []code{operand}
	var zones []zoneCode
	for _, arg := range x.args[1:] {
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
					t = zone.UTC(t)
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
func (c *compiler) zonedText(x *call) (code, error) {
	operand := x.args[0]
	if cast, ok := operand.(*castExpr); ok && cast.typ == windows.Datetime {
		operand = cast.x
	}
	if len(x.args) < 3 || strings.EqualFold(printExpr(x.args[1]), "'UTC'") || !mayBeText(operand) ||
		!c.follows(windows.Rules5, "AT TIME ZONE respects the offset in a time such as 14:00:00+02:00") {
		return constant(windows.Value{}), nil
	}
	return c.expr(operand)
}

// zoneCode returns the time zone for the current row. False means that the zone is NULL or unknown.
type zoneCode func(*Env) (timezone.Zone, bool)

const zoneExamples = "a name such as 'Europe/Rome' or 'W. Europe Standard Time', or an offset such as '+01:00'"

func unknownZone(x expr, name string) error {
	expected := zoneExamples
	if near := spelling.Nearest(name, timezone.Names()); near != "" {
		expected = quoteString(near)
	}
	return errorAt(x.position(), expected, "%s is not a time zone", clip(printExpr(x)))
}

// compileZone looks up a constant name now, so that a misspelled name rejects the query.
func compileZone(x *call, arg expr, name code) (zoneCode, error) {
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
			e.fail(x, v, "the value is not a time zone; expected "+zoneExamples)
		}
		return zone, ok
	}, nil
}
