package sql

import (
	"math"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// cast converts a value to a kind; false means that it has no value there.
// NULL stays NULL. Floats become bigints by cutting the fraction off;
// records and arrays become their JSON text.
func (e *Env) cast(v windows.Value, k windows.Kind) (windows.Value, bool) {
	from := v.Kind()
	if from == k || from == windows.Null {
		return v, true
	}
	switch k {
	case windows.Bigint:
		switch from {
		case windows.Float:
			f := math.Trunc(v.Float())
			if f >= -1<<63 && f < 1<<63 {
				return windows.BigintOf(int64(f)), true
			}
		case windows.String:
			i, err := strconv.ParseInt(strings.TrimSpace(v.Str()), 10, 64)
			return windows.BigintOf(i), err == nil
		case windows.Bit:
			return windows.BigintOf(bitNumber(&v)), true
		}
	case windows.Float:
		switch from {
		case windows.Bigint:
			return windows.FloatOf(float64(v.Bigint())), true
		case windows.String:
			f, ok := parseFloat(v.Str())
			return windows.FloatOf(f), ok
		case windows.Bit:
			return windows.FloatOf(float64(bitNumber(&v))), true
		}
	case windows.String:
		return windows.StringOf(string(jsontext.AppendText(nil, &v))), true
	case windows.Datetime:
		if from == windows.String {
			t, ok := parseDatetime(strings.TrimSpace(v.Str()))
			return windows.DatetimeOf(t), ok
		}
	case windows.Bit:
		switch from {
		case windows.Bigint:
			return windows.BitOf(v.Bigint() != 0), true
		case windows.Float:
			return windows.BitOf(v.Float() != 0), true
		case windows.String:
			switch s := strings.TrimSpace(v.Str()); {
			case strings.EqualFold(s, "true"), s == "1":
				return windows.BitOf(true), true
			case strings.EqualFold(s, "false"), s == "0":
				return windows.BitOf(false), true
			}
		}
	}
	return windows.Value{}, false
}

func bitNumber(v *windows.Value) int64 {
	if v.Bit() {
		return 1
	}
	return 0
}

// parseFloat reads a text that is a number as a float.
func parseFloat(s string) (float64, bool) {
	v, ok := windows.ParseNumber(s)
	if v.Kind() == windows.Bigint {
		return float64(v.Bigint()), ok
	}
	return v.Float(), ok
}

// parseNumber reads a string as a comparison does: bigint if it can be one.
func parseNumber(s string) (windows.Value, bool) { return windows.ParseNumber(s) }
