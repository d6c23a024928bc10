package sql

import (
	"math"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// epochUnits are what clocks count since 1970, by the size that their numbers have
// from 1973 on for the next thousand years.
var epochUnits = []struct {
	least float64
	name  string
	unit  syntax.Unit
	div   string // what makes the unit of the number
}{
	{1e17, "nanoseconds", syntax.UnitMicrosecond, " / 1000"},
	{1e14, "microseconds", syntax.UnitMicrosecond, ""},
	{1e11, "milliseconds", syntax.UnitMillisecond, ""},
	{1e8, "seconds", syntax.UnitSecond, ""},
}

// epochReason says why a number is no time, and what to write instead.
func epochReason(x *Expr, v *windows.Value) string {
	n, text := *v, x.text
	if strings.Contains(text, " ") {
		text = "(" + text + ")"
	}
	if v.Kind() == windows.String {
		n, _ = parseNumber(v.Str())
		text = "CAST(" + text + " AS " + n.Kind().String() + ")"
	}
	f := n.Float()
	if n.Kind() == windows.Bigint {
		f = float64(n.Bigint())
	}
	const gives = "the value of TIMESTAMP BY is a number, not a datetime"
	for _, e := range epochUnits {
		if math.Abs(f) < e.least {
			continue
		}
		u, text := e.unit, text+e.div
		if u == syntax.UnitSecond && f != math.Trunc(f) { // as Python's time.time()
			u, text = syntax.UnitMicrosecond, text+" * 1000000"
		}
		return gives + "; it looks like " + e.name + " since 1970, so write DATEADD(" + u.String() + ", " + text + ", '1970-01-01T00:00:00Z')"
	}
	return gives + ", and is too small for a Unix time; name a field that holds a time, or remove TIMESTAMP BY to use the arrival time"
}
