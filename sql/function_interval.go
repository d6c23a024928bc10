package sql

import (
	"fmt"
	"math"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// The names of the calls that a binder puts in for intervals and times. The binder has checked their arguments.
const (
	intervalOperator     = "INTERVAL " // followed by +, -, * or /
	intervalLength       = "LENGTH OF INTERVAL"
	intervalMonths       = "MONTHS OF INTERVAL"
	intervalDays         = "DAYS OF INTERVAL"
	intervalMicroseconds = "MICROSECONDS OF INTERVAL"
	intervalOfParts      = "INTERVAL OF PARTS"
	intervalRank         = "RANK OF INTERVAL"
	intervalOfRank       = "INTERVAL OF RANK"
	intervalClock        = "CLOCK OF INTERVAL"
	intervalText         = "TEXT OF INTERVAL"
	intervalField        = "PART OF INTERVAL"
	intervalTruncated    = "TRUNCATED INTERVAL"
	intervalFormatted    = "FORMATTED INTERVAL"
	clockText            = "TEXT OF CLOCK"
	timeAge              = "AGE OF"
	makeDate             = "MAKE DATE"
	makeTime             = "MAKE TIME"
	makeInterval         = "MAKE INTERVAL"
)

var intervalFunctions = []function{
	intervalSum("+", civil.Interval.Add),
	intervalSum("-", func(i, j civil.Interval) (civil.Interval, bool) { return i.Add(j.Negated()) }),
	intervalProduct('*'),
	intervalProduct('/'),
	numberOfInterval(intervalLength, func(i civil.Interval) float64 { return civil.Seconds(i.Length()) }),
	numberOfInterval(intervalMonths, func(i civil.Interval) float64 { return float64(i.Months) }),
	numberOfInterval(intervalDays, func(i civil.Interval) float64 { return float64(i.Days) }),
	numberOfInterval(intervalMicroseconds, func(i civil.Interval) float64 { return float64(i.Ticks / windows.Microsecond) }),
	numberOfInterval(intervalClock, func(i civil.Interval) float64 {
		_, within := civil.SplitDay(i.Ticks)
		return civil.Seconds(within)
	}),
	ofInterval(intervalText, func(i civil.Interval) windows.Value { return windows.StringOf(i.String()) }),
	ofInterval(clockText, func(i civil.Interval) windows.Value {
		return windows.StringOf(string(civil.AppendClock(nil, i.Length())))
	}),
	ofInterval("JUSTIFY HOURS", func(i civil.Interval) windows.Value { return i.JustifyHours().Value() }),
	ofInterval("JUSTIFY DAYS", func(i civil.Interval) windows.Value { return i.JustifyDays().Value() }),
	ofInterval("JUSTIFY INTERVAL", func(i civil.Interval) windows.Value { return i.Justify().Value() }),
	{name: intervalOfParts, min: 3, max: 3, eval: func(e *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
		return e.intervalResult(civil.Cascade(asFloat(&a[0]), asFloat(&a[1]), asFloat(&a[2])))
	}},
	{name: intervalRank, min: 1, max: 1, eval: rankOfInterval},
	{name: intervalOfRank, min: 2, max: 2, nulls: true, eval: intervalWithRank},
	{name: timeAge, min: 2, max: 2, eval: func(_ *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
		return civil.Age(a[0].Datetime(), a[1].Datetime()).Value()
	}},
	{name: makeDate, min: 3, max: 3, eval: datetimeFromParts},
	{name: makeTime, min: 3, max: 3, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		t, ok := civil.Clock(asFloat(&a[0]), asFloat(&a[1]), asFloat(&a[2]))
		if !ok {
			return e.failAs(errkind.TimeOutOfRange, expr, windows.Value{}, "the parts do not form a valid time of day")
		}
		return windows.FloatOf(civil.Seconds(t))
	}},
	{name: makeInterval, min: 0, max: 7, eval: func(e *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
		var n [7]float64 // years, months, weeks, days, hours, minutes and seconds
		for i := range a {
			n[i] = asFloat(&a[i])
		}
		return e.intervalResult(civil.Cascade(n[0]*12+n[1], n[2]*7+n[3], (n[4]*60+n[5])*60e6+n[6]*1e6))
	}},
}

// intervalResult returns the value of an interval, unless that interval has overflowed.
func (e *Env) intervalResult(i civil.Interval, fits bool) windows.Value {
	if !fits {
		return e.overflowOf(syntax.TypeInterval)
	}
	return i.Value()
}

// withInterval calls f with the interval in a value that is not NULL.
func (e *Env) withInterval(v *windows.Value, f func(civil.Interval) windows.Value) windows.Value {
	i, ok := civil.IntervalIn(v)
	if !ok {
		return e.overflowOf(syntax.TypeInterval)
	}
	return f(i)
}

func ofInterval(name string, f func(civil.Interval) windows.Value) function {
	return function{name: name, min: 1, max: 1, eval: func(e *Env, _ fmt.Stringer, a []windows.Value) windows.Value { return e.withInterval(&a[0], f) }}
}

func numberOfInterval(name string, f func(civil.Interval) float64) function {
	return ofInterval(name, func(i civil.Interval) windows.Value { return windows.FloatOf(f(i)) })
}

func intervalSum(op string, f func(i, j civil.Interval) (civil.Interval, bool)) function {
	return function{name: intervalOperator + op, min: 2, max: 2, eval: func(e *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
		i, ok := civil.IntervalIn(&a[0])
		j, both := civil.IntervalIn(&a[1])
		sum, fits := f(i, j)
		return e.intervalResult(sum, ok && both && fits)
	}}
}

func intervalProduct(op byte) function {
	return function{name: intervalOperator + string(op), min: 2, max: 2, eval: func(e *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
		i, ok := civil.IntervalIn(&a[0])
		parts := [...]float64{float64(i.Months), float64(i.Days), float64(i.Ticks / windows.Microsecond)}
		for k := range parts {
			v := e.floats(op, parts[k], asFloat(&a[1]))
			if v.IsNull() {
				return v
			}
			parts[k] = v.Float()
		}
		product, fits := civil.Cascade(parts[0], parts[1], parts[2])
		return e.intervalResult(product, ok && fits)
	}}
}

// rankDigits is the length of the prefix that rankOfInterval writes.
const rankDigits = 16

// rankOfInterval gives the text of an interval a prefix that sorts by length. It returns NULL for a float.
func rankOfInterval(e *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
	if a[0].Kind() != windows.String {
		return windows.Value{}
	}
	return e.withInterval(&a[0], func(i civil.Interval) windows.Value {
		return windows.StringOf(fmt.Sprintf("%0*x%s", rankDigits, uint64(i.Length()^math.MinInt64), a[0].Str()))
	})
}

// intervalWithRank takes a length and a result of rankOfInterval, and returns the ranked interval if it has that length.
func intervalWithRank(_ *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
	if ranked := a[1].Str(); len(ranked) > rankDigits {
		if i, _ := civil.ReadInterval(ranked[rankDigits:]); civil.Seconds(i.Length()) == asFloat(&a[0]) {
			return i.Value()
		}
	}
	return a[0]
}

// intervalByName compiles a function of a constant text, which is a unit or a pattern, and an interval.
func (c *compiler) intervalByName(x *syntax.Call) (code, error) {
	name, err := c.constantArgument(x, 0, "a string")
	if err != nil {
		return orNull(err)
	}
	var f func(civil.Interval) windows.Value
	expected := "year, month, day, hour, minute or second"
	switch x.Name {
	case intervalField:
		if field := civil.IntervalField(name.Str()); field != nil {
			f = func(i civil.Interval) windows.Value { return windows.FloatOf(field(i)) }
		}
	case intervalTruncated:
		if unit, ok := civil.Unit(name.Str()); ok && unit.Days <= 1 {
			f = func(i civil.Interval) windows.Value { return i.Truncate(unit).Value() }
		}
	default:
		expected = "a pattern of DD, HH24, MI, SS, MS and US"
		if format, err := civil.ParseFormat(name.Str()); err == nil && format.SuitsIntervals() && len(name.Str()) <= maxPattern {
			f = func(i civil.Interval) windows.Value { return windows.StringOf(string(format.AppendInterval(nil, i))) }
		}
	}
	if f == nil {
		return code{}, syntax.ErrorOf(errkind.NotSupported, x.Pos, expected, "%s is not supported for an interval", syntax.Clip(syntax.PrintExpr(x.Args[0])))
	}
	operand, err := c.expr(x.Args[1])
	if err != nil {
		return code{}, err
	}
	return fold(func(e *Env) windows.Value {
		if v := operand.eval(e); !v.IsNull() {
			return e.withInterval(&v, f)
		}
		return windows.Value{}
	}, operand), nil
}
