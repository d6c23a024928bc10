package sql

import (
	"fmt"
	"math"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

var mathFunctions = []function{
	{name: "ABS", min: 1, max: 1, numeric: true, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		if a[0].Kind() == windows.Bigint {
			if i := a[0].Bigint(); i < 0 {
				return e.integers('-', 0, i)
			}
			return a[0]
		}
		return e.float1(expr, &a[0], math.Abs)
	}},
	{name: "CEILING", min: 1, max: 1, numeric: true, eval: wholeOr(math.Ceil)},
	{name: "FLOOR", min: 1, max: 1, numeric: true, eval: wholeOr(math.Floor)},
	{name: "EXP", min: 1, max: 1, numeric: true, eval: floatOf(math.Exp)},
	{name: "SQRT", min: 1, max: 1, numeric: true, eval: floatOf(math.Sqrt)},
	{name: "SQUARE", min: 1, max: 1, numeric: true, eval: floatOf(func(x float64) float64 { return x * x })},
	{name: "POWER", min: 2, max: 2, numeric: true, eval: power},
	{name: "SIGN", min: 1, max: 1, numeric: true, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		zero := windows.BigintOf(0)
		if _, ok := e.number(expr, &a[0]); !ok {
			return windows.Value{}
		}
		sign, ok := windows.Compare(&a[0], &zero)
		if !ok {
			return windows.Value{}
		}
		if a[0].Kind() == windows.Float {
			return windows.FloatOf(float64(sign))
		}
		return windows.BigintOf(int64(sign))
	}},
	{name: "ROUND", min: 1, max: 2, numeric: true, eval: round},
	{name: "LOG", min: 1, max: 2, numeric: true, eval: logarithm},
	{name: "LOG10", min: 1, max: 1, numeric: true, eval: floatOf(log10)},
	{name: "SIN", min: 1, max: 1, numeric: true, eval: floatOf(math.Sin)},
	{name: "COS", min: 1, max: 1, numeric: true, eval: floatOf(math.Cos)},
	{name: "TAN", min: 1, max: 1, numeric: true, eval: floatOf(math.Tan)},
	{name: "COT", min: 1, max: 1, numeric: true, eval: floatOf(func(x float64) float64 { return 1 / math.Tan(x) })},
	{name: "ASIN", min: 1, max: 1, numeric: true, eval: floatOf(math.Asin)},
	{name: "ACOS", min: 1, max: 1, numeric: true, eval: floatOf(math.Acos)},
	{name: "ATAN", min: 1, max: 1, numeric: true, eval: floatOf(math.Atan)},
	{name: "DEGREES", min: 1, max: 1, numeric: true, eval: floatOf(func(x float64) float64 { return x / math.Pi * 180 })},
	{name: "RADIANS", min: 1, max: 1, numeric: true, eval: floatOf(func(x float64) float64 { return x / 180 * math.Pi })},
	{name: "ATAN2", min: 2, max: 2, numeric: true, eval: angle},
	{name: "ATN2", min: 2, max: 2, numeric: true, eval: angle},
	{name: "PI", min: 0, max: 0, numeric: true, eval: func(*Env, fmt.Stringer, []windows.Value) windows.Value { return windows.FloatOf(math.Pi) }},
}

// logarithm follows T-SQL: the base is the second argument, and is e by default.
func logarithm(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	if len(a) == 1 {
		return e.float1(expr, &a[0], math.Log)
	}
	return e.float2(expr, a, logToBase)
}

// logToBase is exact for powers of the base, so that FLOOR(LOG(1000, 10)) is 3 and not 2.
func logToBase(x, base float64) float64 {
	if base == 0 {
		return math.NaN()
	}
	y := math.Log(x) / math.Log(base)
	if whole := math.Round(y); math.Pow(base, whole) == x {
		return whole
	}
	return y
}

// log10 takes the binary exponent apart, as C libraries do. That is exact for powers of ten, whereas
// math.Log10 and a quotient of logarithms are often wrong in the last digit.
func log10(x float64) float64 {
	const (
		high = 0x1.34413509f6p-2 // the first bits of log10(2), whose product with an exponent is exact
		low  = math.Ln2/math.Ln10 - high
	)
	fraction, exponent := math.Frexp(x)
	if exponent > 0 { // terms with opposite signs would cancel each other's digits
		fraction, exponent = 2*fraction, exponent-1
	}
	n := float64(exponent)
	// The conversions keep processors from fusing the operations, which would round differently.
	return float64(n*low) + float64(math.Log10E*math.Log(fraction)) + n*high
}

func angle(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	return e.float2(expr, a, math.Atan2)
}

// float1 applies f to a number; a result that is not finite is a counted NULL.
func (e *Env) float1(expr fmt.Stringer, v *windows.Value, f func(float64) float64) windows.Value {
	x, ok := e.number(expr, v)
	if !ok {
		return windows.Value{}
	}
	return e.finite(f(x))
}

func floatOf(f func(float64) float64) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value { return e.float1(expr, &a[0], f) }
}

// wholeOr leaves bigints as they are.
func wholeOr(f func(float64) float64) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		if a[0].Kind() == windows.Bigint {
			return a[0]
		}
		return e.float1(expr, &a[0], f)
	}
}

// power keeps the type of a bigint as long as the result is one.
func power(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	if a[0].Kind() == windows.Bigint && a[1].Kind() == windows.Bigint {
		if i, ok := integerPower(a[0].Bigint(), a[1].Bigint()); ok {
			return windows.BigintOf(i)
		}
	}
	return e.float2(expr, a, math.Pow)
}

// float2 is float1 for two numbers.
func (e *Env) float2(expr fmt.Stringer, a []windows.Value, f func(x, y float64) float64) windows.Value {
	x, ok := e.number(expr, &a[0])
	if !ok {
		return windows.Value{}
	}
	y, ok := e.number(expr, &a[1])
	if !ok {
		return windows.Value{}
	}
	return e.finite(f(x, y))
}

// integerPower multiplies x with itself; false means that the result is no
// bigint.
func integerPower(x, n int64) (int64, bool) {
	switch {
	case n < 0:
		return 0, false
	case x == 0 && n > 0, x == 1:
		return x, true
	case x == -1:
		return 1 - n%2*2, true
	case n > 63:
		return 0, false
	}
	e := &Env{}
	v := windows.BigintOf(1)
	for ; n > 0; n-- {
		if v = e.integers('*', v.Bigint(), x); v.IsNull() {
			return 0, false
		}
	}
	return v.Bigint(), true
}

// round rounds half away from zero to a number of decimals; a negative number
// rounds to tens, hundreds, ….
func round(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	n := int64(0)
	if len(a) > 1 {
		var ok bool
		if n, ok = e.whole(expr, &a[1]); !ok {
			return windows.Value{}
		}
	}
	if a[0].Kind() == windows.Bigint {
		return e.roundInteger(a[0].Bigint(), n)
	}
	x, ok := e.number(expr, &a[0])
	switch {
	case !ok:
		return windows.Value{}
	case n > 22, x == 0:
		return a[0]
	case n < -308:
		return windows.FloatOf(0)
	case n < 0:
		p := math.Pow(10, float64(-n))
		return e.finite(math.Round(x/p) * p)
	}
	scaled := x * jsontext.Pow10[n]
	if math.Abs(scaled) >= 1<<53 {
		return a[0] // no digits beyond that place
	}
	return e.finite(math.Round(scaled) / jsontext.Pow10[n])
}

func (e *Env) roundInteger(i, n int64) windows.Value {
	switch {
	case n >= 0:
		return windows.BigintOf(i)
	case n < -19:
		return windows.BigintOf(0)
	}
	p := uint64(1)
	for ; n < 0; n++ {
		p *= 10
	}
	m := magnitude(i)
	q := m / p
	if m%p >= p-m%p {
		q++
	}
	if q != 0 && p > (1<<63)/q {
		return e.overflow()
	}
	m = q * p
	if i >= 0 {
		if m > math.MaxInt64 {
			return e.overflow()
		}
		return windows.BigintOf(int64(m))
	}
	return windows.BigintOf(-int64(m))
}
