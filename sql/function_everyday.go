package sql

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// everydayFunctions have the names and the meaning that PostgreSQL gives them.
var everydayFunctions = []function{
	{name: "LENGTH", min: 1, max: 1, eval: text1(func(_ *Env, s string) windows.Value {
		return windows.BigintOf(int64(utf8.RuneCountInString(s)))
	})},
	{name: "SPLIT_PART", min: 3, max: 3, eval: splitPart},
	{name: "LPAD", min: 2, max: 3, eval: padding(true)},
	{name: "RPAD", min: 2, max: 3, eval: padding(false)},
	{name: "GREATEST", min: 1, max: -1, nulls: true, eval: outermost(1)},
	{name: "LEAST", min: 1, max: -1, nulls: true, eval: outermost(-1)},
	{name: "TRUNC", min: 1, max: 2, numeric: true, eval: decimals(math.Trunc)},
	{name: "WIDTH_BUCKET", min: 4, max: 4, numeric: true, eval: widthBucket},
}

// The names of the calls that a binder puts in for PostgreSQL's dialect.
const (
	roundHalfEven   = "ROUND TO EVEN"
	postgresPattern = "LIKE PATTERN"
	timestampText   = "TEXT OF TIME"
	addInZone       = "ADD IN ZONE"
)

var operatorFunctions = append([]function{
	{name: syntax.ConcatOperator, min: 2, max: 2, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value { return e.concat(expr, "", a) }},
	{name: syntax.DistinctOperator, min: 2, max: 2, nulls: true, eval: func(e *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
		order, ok := e.compare(&a[0], &a[1], false)
		return windows.BitOf((!ok || order != 0) && !(a[0].IsNull() && a[1].IsNull()))
	}},
	{name: "::integer", min: 1, max: 1, numeric: true, eval: nearestInteger},
	{name: "::bigint", min: 1, max: 1, numeric: true, eval: nearestInteger},
	{name: "::date", min: 1, max: 1, eval: timeFunction(func(t windows.Tick) windows.Value {
		_, within := civil.SplitDay(t)
		return windows.DatetimeOf(t - within)
	})},
	{name: "::time", min: 1, max: 1, eval: timeFunction(func(t windows.Tick) windows.Value {
		_, within := civil.SplitDay(t)
		return windows.FloatOf(civil.Seconds(within))
	})},
	{name: "::json", min: 1, max: 1, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		if a[0].Kind() != windows.String {
			return a[0]
		}
		if v, ok := jsontext.Parse([]byte(a[0].Str())); ok && e.spend(len(a[0].Str())*parseWork) {
			return v
		}
		return e.failAs(errkind.InvalidText, expr, a[0], "the string is not valid JSON")
	}},
	{name: roundHalfEven, min: 1, max: 1, numeric: true, eval: wholeOr(math.RoundToEven)},
	{name: syntax.RoundDecimal, min: 1, max: 2, numeric: true, eval: decimals(math.Round)},
	{name: postgresPattern, min: 1, max: 1, eval: mapText(fromPostgresPattern)},
	{name: timestampText, min: 1, max: 2, eval: textOfTime},
}, intervalFunctions...)

func timeFunction(f func(windows.Tick) windows.Value) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		t, ok := e.datetime(expr, &a[0])
		if !ok {
			return windows.Value{}
		}
		return f(t)
	}
}

// nearestInteger is x::integer, which rounds as PostgreSQL and DuckDB do.
func nearestInteger(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	v := a[0]
	if v.Kind() == windows.Float {
		v = windows.FloatOf(math.RoundToEven(v.Float()))
	}
	if n, ok := e.cast(v, windows.Bigint); ok {
		return n
	}
	return e.failAs(errkind.NumberOutOfRange, expr, a[0], "cannot cast this "+a[0].Kind().String()+" value to an integer; use TRY_CAST to get NULL instead")
}

// decimals returns a function that rounds a number to some decimals. It works on the number's 15 significant
// digits, as PostgreSQL's numeric does, so 1.005 is not taken for 1.00499….
func decimals(whole func(float64) float64) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		x, ok := e.number(expr, &a[0])
		var n int64
		if ok && len(a) > 1 {
			n, ok = e.whole(expr, &a[1])
		}
		if n = min(max(n, -400), 400); !ok {
			return windows.Value{}
		}
		if a[0].Kind() == windows.Bigint && n >= 0 {
			return a[0]
		}
		mantissa, exponent, _ := strings.Cut(strconv.FormatFloat(x, 'e', 14, 64), "e")
		power, _ := strconv.ParseInt(exponent, 10, 64)
		if power+n >= 15 {
			return a[0] // no digits beyond that place
		}
		scaled, _ := strconv.ParseFloat(mantissa+"e"+strconv.FormatInt(power+n, 10), 64)
		rounded, _ := strconv.ParseFloat(strconv.FormatInt(int64(whole(scaled)), 10)+"e"+strconv.FormatInt(-n, 10), 64)
		return e.finite(rounded)
	}
}

// fromPostgresPattern converts a pattern of LIKE in which a backslash escapes, and brackets stand for themselves.
func fromPostgresPattern(s string) string {
	return strings.NewReplacer(`\\`, `\`, `\%`, "[%]", `\_`, "[_]", `\[`, "[[]", "[", "[[]", `\`, "").Replace(s)
}

// textOfTime writes a local time as PostgreSQL does. A second argument is the same time in UTC.
func textOfTime(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	local, ok := e.datetime(expr, &a[0])
	if !ok {
		return windows.Value{}
	}
	text := local.Time().AppendFormat(nil, "2006-01-02 15:04:05.999999")
	if len(a) > 1 {
		utc, _ := timeIn(a[1])
		text = civil.AppendOffset(text, local-utc)
	}
	return windows.StringOf(string(text))
}

func splitPart(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	parts := splitText(e, expr, a)
	n, ok := e.whole(expr, &a[2])
	list := parts.Array()
	switch {
	case !ok || parts.IsNull():
		return windows.Value{}
	case n == 0:
		return e.fail(expr, a[2], "the parts are counted from 1")
	case a[1].Kind() == windows.String && a[1].Str() == "":
		list = a[:1]
	}
	if n < 0 {
		n += int64(len(list)) + 1
	}
	if n < 1 || n > int64(len(list)) {
		return windows.StringOf("")
	}
	return list[n-1]
}

// padding returns LPAD or RPAD, which also cut a text that is too long.
func padding(left bool) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		s, n, ok := e.textAndCount(expr, a)
		fill := " "
		if ok && len(a) > 2 {
			fill, ok = e.text(expr, &a[2])
		}
		if !ok {
			return windows.Value{}
		}
		missing := n - int64(utf8.RuneCountInString(s))
		if missing <= 0 || fill == "" {
			return windows.StringOf(s[:runeIndex(s, n)])
		}
		repeated := e.repeat(expr, fill, min(missing, maxString)/int64(utf8.RuneCountInString(fill))+1)
		if repeated.IsNull() {
			return repeated
		}
		if fill = repeated.Str()[:runeIndex(repeated.Str(), missing)]; left {
			return e.made(expr, fill+s)
		}
		return e.made(expr, s+fill)
	}
}

// outermost returns GREATEST for the sign 1, and LEAST for -1. Both skip NULL.
func outermost(sign int) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) (best windows.Value) {
		for i := range a {
			order, ok := e.compare(&a[i], &best, false)
			switch {
			case best.IsNull() || ok && order*sign > 0:
				best = a[i]
			case !ok && !a[i].IsNull():
				return e.fail(expr, a[i], "cannot compare this "+a[i].Kind().String()+" value with a "+best.Kind().String()+" value")
			}
		}
		return best
	}
}

// widthBucket numbers equal parts of a range from 1. A value before the range gives 0, and a value after it the
// number after the last part.
func widthBucket(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	var n [4]float64
	for i := range n {
		var ok bool
		if n[i], ok = e.number(expr, &a[i]); !ok {
			return windows.Value{}
		}
	}
	x, low, high, count := n[0], n[1], n[2], math.Trunc(n[3])
	part := math.Floor(count * (x - low) / (high - low))
	if low == high || count < 1 || count > math.MaxInt32 || math.IsNaN(part) {
		return e.fail(expr, a[3], "the bounds must differ, and the number of buckets must be positive")
	}
	return windows.BigintOf(int64(min(max(part+1, 0), count+1)))
}
