package sql

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// A conversion gives values of any kind a type of PostgreSQL's dialect. Its call is named by the conversion
// and the type, as in "AS date". A second argument is the session's time zone.
//
// The conversions differ in who is to blame for a misfit, which is a value that the type cannot hold.
type conversion string

const (
	// ofField blames the device: a misfit is NULL, and is reported as [Misfit].
	ofField conversion = "AS "
	// onTrust is for a type that only the query claims, as in avg(state) of a text that may have numbers in
	// quotes. A misfit is NULL, and is reported as [Unproven].
	onTrust conversion = "READ AS "
	// strictly blames the query: a misfit is an error.
	strictly conversion = "CAST AS "
	// quietly makes a misfit NULL without a remark.
	quietly conversion = "TRY AS "
)

// The remarks of conversions. They are tentative, so that a tally counts each column on its own.
const (
	Misfit remark.Kind = "misfit"
	// Unproven is confirmed by the first value that fits. Without any such value, the query is mistaken.
	Unproven remark.Kind = "unproven"
)

// conversionOf returns the conversion and the type in the name of a call.
func conversionOf(name string) (how conversion, to syntax.Type, ok bool) {
	for _, how := range [...]conversion{ofField, onTrust, strictly, quietly} {
		if rest, found := strings.CutPrefix(name, string(how)); found {
			to, ok = syntax.TypeNamed(rest)
			return how, to, ok
		}
	}
	return "", syntax.TypeUnknown, false
}

func (c *compiler) conversion(x *syntax.Call) (code, error) {
	args, err := c.exprs(x.Args)
	if err != nil {
		return code{}, err
	}
	how, to, _ := conversionOf(x.Name)
	k, operand := converter{how: how, to: to}, args[0]
	if len(args) > 1 {
		name := args[1].value()
		k.zone = postgresZone(name.Str())
	}
	if operand.constant() && how != quietly { // no device has sent the value
		how = strictly
	}
	text := syntax.Clip(syntax.PrintExpr(x.Args[0])) + " has values that do not fit the type " + to.String()
	d := &doubtful{kind: Misfit}
	if how == onTrust {
		d = c.doubt(Unproven, x)
		d.text = func() string { return text }
	}
	return fold(func(e *Env) windows.Value {
		v := operand.eval(e)
		if v.IsNull() || (v.Kind() == to.Kind() && how != onTrust) {
			return v
		}
		if !isNumber(&v) && !e.copies(&v) {
			return windows.Value{}
		}
		w, fits := k.convert(v)
		switch {
		case fits:
			if how == onTrust {
				e.doubt(d).Confirm(e.Remarks)
			}
			return w
		case how == strictly:
			e.failAs(invalidValueKind(to), printed{x.Args[0]}, v, "this is not a valid value of the type "+to.String())
		case how != quietly:
			e.Remarks.Report(remark.Event{Kind: d.kind, Text: text, Value: v, Tentative: true})
		}
		return windows.Value{}
	}, operand), nil
}

// converter converts single values. TypeUnknown stands for either a number or a time, as a subtraction needs.
type converter struct {
	how  conversion
	to   syntax.Type
	zone windows.Zone
}

// convert returns false for a misfit. The value must not be NULL.
func (k converter) convert(v windows.Value) (windows.Value, bool) {
	switch {
	case k.to.IsText():
		if v.Kind() == windows.Bit {
			return windows.StringOf(strconv.FormatBool(v.Bit())), true
		}
		return windows.StringOf(string(jsontext.AppendText(nil, &v))), true
	case k.to.IsNumber():
		return k.number(v)
	case k.to == syntax.TypeBoolean:
		if isNumber(&v) {
			return windows.BitOf(asFloat(&v) == 1), asFloat(&v) == 0 || asFloat(&v) == 1
		} else if v.Kind() == windows.String {
			return parseBoolean(v.Str())
		}
		return v, v.Kind() == windows.Bit
	case k.to == syntax.TypeInterval:
		i, ok := civil.IntervalIn(&v)
		return i.Value(), ok
	case k.to == syntax.TypeTime:
		t, ok := civil.ParseClock(v.Str())
		if !ok {
			t, ok = k.time(v)
			_, t = civil.SplitDay(t)
		}
		return windows.FloatOf(civil.Seconds(t)), ok
	case k.to == syntax.TypeUnknown:
		if n, ok := k.number(v); ok {
			return n, true
		}
		k.to = syntax.TypeTimestamp
	}
	t, ok := k.time(v)
	return windows.DatetimeOf(t), ok && inRange(t)
}

// MaxExact is the size up to which a float holds every whole number.
const MaxExact = 1 << 53

func (k converter) number(v windows.Value) (windows.Value, bool) {
	ok := isNumber(&v)
	if v.Kind() == windows.String {
		v, ok = parseNumber(v.Str())
	} else if v.Kind() == windows.Bit && k.how == onTrust {
		v, ok = windows.BigintOf(bitNumber(&v)), true
	}
	if k.to.IsInteger() {
		v = windows.WholeAsBigint(v)
		return v, ok && v.Kind() == windows.Bigint && (k.to != syntax.TypeInteger || fitsInteger(v.Bigint()))
	}
	if v.Kind() == windows.Bigint && magnitude(v.Bigint()) <= MaxExact { // a larger number would lose digits
		v = windows.FloatOf(asFloat(&v))
	}
	return v, ok
}

func fitsInteger(n int64) bool { return math.MinInt32 <= n && n <= math.MaxInt32 }

// time returns a point in time for timestamptz, and a local time for the other types. A text without an offset
// keeps its digits in every session. PostgreSQL's casts to local times ignore an offset, but a device's offset counts.
func (k converter) time(v windows.Value) (windows.Tick, bool) {
	t, ok := timeIn(v)
	isLocal := v.Kind() == windows.String && !windows.HasOffset(v.Str())
	if k.how == strictly && v.Kind() == windows.String && (!ok || (!isLocal && k.to != syntax.TypeTimestamp)) {
		var name string
		t, name, ok = civil.ParseLiteral(v.Str())
		if isLocal = true; name != "" {
			k.zone = postgresZone(cmp.Or(zoneAbbreviations[strings.ToUpper(name)], name))
			ok = ok && k.zone != nil
		}
	}
	switch {
	case isLocal && k.to == syntax.TypeTimestamp:
		t = civil.UTC(t, k.zone)
	case !isLocal && k.to != syntax.TypeTimestamp:
		t = civil.Local(t, k.zone)
	}
	if _, within := civil.SplitDay(t); k.to == syntax.TypeDate {
		return t - within, ok && (within == 0 || k.how == strictly || k.how == onTrust)
	}
	return t, ok
}

func parseBoolean(s string) (windows.Value, bool) {
	switch strings.ToLower(strings.TrimSpace(s)) {
	case "t", "true", "y", "yes", "on", "1":
		return windows.BitOf(true), true
	case "f", "false", "n", "no", "off", "0":
		return windows.BitOf(false), true
	}
	return windows.Value{}, false
}
