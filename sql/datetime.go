package sql

import (
	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

func inRange(t windows.Tick) bool { return windows.MinTick <= t && t <= windows.MaxTick }

// parseDatetime reads a text that is a time.
func parseDatetime(s string) (windows.Tick, bool) { return windows.ParseTime(s) }

// addUnits is DATEADD: months and longer keep the day, or take the last of
// the month. It reports false outside the range of datetime.
func addUnits(u syntax.Unit, n int64, t windows.Tick) (windows.Tick, bool) {
	if f := u.Fixed(); f != 0 {
		const span = windows.MaxTick - windows.MinTick
		if n > int64(span/f) || n < -int64(span/f) {
			return 0, false
		}
		t += windows.Tick(n) * f
		return t, inRange(t)
	}
	if u == syntax.UnitNanosecond {
		t += windows.Tick(civil.FloorDiv(n, 100))
		return t, inRange(t)
	}
	const centuries = 12 * 10000
	if n > centuries || n < -centuries {
		return 0, false
	}
	switch u {
	case syntax.UnitYear:
		n *= 12
	case syntax.UnitQuarter:
		n *= 3
	}
	days, within := civil.SplitDay(t)
	year, month, day := civil.FromDays(days)
	m := year*12 + month - 1 + n
	year, month = civil.FloorDiv(m, 12), m-civil.FloorDiv(m, 12)*12+1
	if year < 1 || year > 9999 {
		return 0, false
	}
	day = min(day, windows.DaysInMonth(year, month))
	return windows.Tick(windows.DaysFromCivil(year, month, day))*windows.Day + within, true
}

// boundary numbers the unit that an instant lies in, so that the difference
// of two is the number of boundaries crossed. Weeks begin on Sunday.
func boundary(u syntax.Unit, t windows.Tick) int64 {
	days, _ := civil.SplitDay(t)
	switch u {
	case syntax.UnitYear, syntax.UnitQuarter, syntax.UnitMonth:
		year, month, _ := civil.FromDays(days)
		switch u {
		case syntax.UnitYear:
			return year
		case syntax.UnitQuarter:
			return year*4 + (month-1)/3
		}
		return year*12 + month - 1
	case syntax.UnitWeek:
		return civil.FloorDiv(days+4, 7)
	case syntax.UnitISOWeek:
		return civil.FloorDiv(days+3, 7)
	case syntax.UnitNanosecond:
		return int64(t) * 100
	}
	return civil.FloorDiv(int64(t), int64(u.Fixed()))
}

// diffUnits is DATEDIFF: the boundaries of the unit crossed from a to b.
func diffUnits(u syntax.Unit, a, b windows.Tick) (int64, bool) {
	if u == syntax.UnitNanosecond {
		d := int64(b - a)
		return d * 100, d <= (1<<63-1)/100 && d >= -(1<<63-1)/100
	}
	return boundary(u, b) - boundary(u, a), true
}

// partOf is DATEPART. Weeks begin on Sunday, the week with January 1 is the
// first; ISO weeks begin on Monday, the week with January 4 is the first.
func partOf(u syntax.Unit, t windows.Tick) int64 {
	days, within := civil.SplitDay(t)
	year, month, day := civil.FromDays(days)
	switch u {
	case syntax.UnitYear:
		return year
	case syntax.UnitQuarter:
		return (month-1)/3 + 1
	case syntax.UnitMonth:
		return month
	case syntax.UnitDayOfYear:
		return days - windows.DaysFromCivil(year, 1, 1) + 1
	case syntax.UnitDay:
		return day
	case syntax.UnitWeek:
		first := windows.DaysFromCivil(year, 1, 1)
		return civil.FloorDiv(days+4, 7) - civil.FloorDiv(first+4, 7) + 1
	case syntax.UnitISOWeek:
		thursday := civil.FloorDiv(days+3, 7)*7 - 3 + 3
		y, _, _ := civil.FromDays(thursday)
		return (thursday-windows.DaysFromCivil(y, 1, 1))/7 + 1
	case syntax.UnitWeekday:
		return days + 4 - civil.FloorDiv(days+4, 7)*7 + 1
	case syntax.UnitHour:
		return int64(within / windows.Hour)
	case syntax.UnitMinute:
		return int64(within / windows.Minute % 60)
	case syntax.UnitSecond:
		return int64(within / windows.Second % 60)
	case syntax.UnitMillisecond:
		return int64(within % windows.Second / windows.Millisecond)
	case syntax.UnitMicrosecond:
		return int64(within % windows.Second / windows.Microsecond)
	}
	return int64(within%windows.Second) * 100
}

var (
	monthNames = [...]string{"January", "February", "March", "April", "May", "June", "July",
		"August", "September", "October", "November", "December"}
	dayNames = [...]string{"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"}
)
