package sql

import (
	"fmt"
	"strconv"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

var timeFunctions = []function{
	{name: "DAY", min: 1, max: 1, eval: part(syntax.UnitDay)},
	{name: "MONTH", min: 1, max: 1, eval: part(syntax.UnitMonth)},
	{name: "YEAR", min: 1, max: 1, eval: part(syntax.UnitYear)},
	{name: "DATETIMEFROMPARTS", min: 7, max: 7, eval: datetimeFromParts},
}

func part(u syntax.Unit) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		t, ok := e.datetime(expr, &a[0])
		if !ok {
			return windows.Value{}
		}
		return windows.BigintOf(partOf(u, t))
	}
}

// partName is DATENAME: months and weekdays by their English names.
func partName(u syntax.Unit, t windows.Tick) string {
	n := partOf(u, t)
	switch u {
	case syntax.UnitMonth:
		return monthNames[n-1]
	case syntax.UnitWeekday:
		return dayNames[n-1]
	}
	return strconv.FormatInt(n, 10)
}

func datetimeFromParts(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	var n [7]int64
	for i := range a {
		var ok bool
		if n[i], ok = e.whole(expr, &a[i]); !ok {
			return windows.Value{}
		}
	}
	limits := [7][2]int64{{1, 9999}, {1, 12}, {1, 31}, {0, 23}, {0, 59}, {0, 59}, {0, 999}}
	for i, l := range limits {
		if n[i] < l[0] || n[i] > l[1] {
			return e.failAs(errkind.TimeOutOfRange, expr, a[i], "the parts do not form a valid date and time")
		}
	}
	if n[2] > windows.DaysInMonth(n[0], n[1]) {
		return e.failAs(errkind.TimeOutOfRange, expr, a[2], "the parts do not form a valid date and time")
	}
	t := windows.Tick(windows.DaysFromCivil(n[0], n[1], n[2]))*windows.Day +
		windows.Tick(n[3])*windows.Hour + windows.Tick(n[4])*windows.Minute +
		windows.Tick(n[5])*windows.Second + windows.Tick(n[6])*windows.Millisecond
	return windows.DatetimeOf(t)
}
