package sql

import (
	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

func inRange(t windows.Tick) bool { return windows.MinTick <= t && t <= windows.MaxTick }

// parseDatetime reads a text that is a time.
func parseDatetime(s string) (windows.Tick, bool) { return windows.ParseTime(s) }

// parseDatetime reads a text that is a time. The old rules require the separators of ISO 8601.
func (e *Env) parseDatetime(s string) (windows.Tick, bool) {
	if e.Legacy {
		return windows.ParseExtendedTime(s)
	}
	return windows.ParseTime(s)
}

// addUnits is DATEADD: months and longer keep the day, or take the last of
// the month. It reports false outside the range of datetime.
func addUnits(u unit, n int64, t windows.Tick) (windows.Tick, bool) {
	if f := u.fixed(); f != 0 {
		const span = windows.MaxTick - windows.MinTick
		if n > int64(span/f) || n < -int64(span/f) {
			return 0, false
		}
		t += windows.Tick(n) * f
		return t, inRange(t)
	}
	if u == unitNanosecond {
		t += windows.Tick(civil.FloorDiv(n, 100))
		return t, inRange(t)
	}
	const centuries = 12 * 10000
	if n > centuries || n < -centuries {
		return 0, false
	}
	switch u {
	case unitYear:
		n *= 12
	case unitQuarter:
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
func boundary(u unit, t windows.Tick) int64 {
	days, _ := civil.SplitDay(t)
	switch u {
	case unitYear, unitQuarter, unitMonth:
		year, month, _ := civil.FromDays(days)
		switch u {
		case unitYear:
			return year
		case unitQuarter:
			return year*4 + (month-1)/3
		}
		return year*12 + month - 1
	case unitWeek:
		return civil.FloorDiv(days+4, 7)
	case unitISOWeek:
		return civil.FloorDiv(days+3, 7)
	case unitNanosecond:
		return int64(t) * 100
	}
	return civil.FloorDiv(int64(t), int64(u.fixed()))
}

// diffUnits is DATEDIFF: the boundaries of the unit crossed from a to b.
func diffUnits(u unit, a, b windows.Tick) (int64, bool) {
	if u == unitNanosecond {
		d := int64(b - a)
		return d * 100, d <= (1<<63-1)/100 && d >= -(1<<63-1)/100
	}
	return boundary(u, b) - boundary(u, a), true
}

// partOf is DATEPART. Weeks begin on Sunday, the week with January 1 is the
// first; ISO weeks begin on Monday, the week with January 4 is the first.
func partOf(u unit, t windows.Tick) int64 {
	days, within := civil.SplitDay(t)
	year, month, day := civil.FromDays(days)
	switch u {
	case unitYear:
		return year
	case unitQuarter:
		return (month-1)/3 + 1
	case unitMonth:
		return month
	case unitDayOfYear:
		return days - windows.DaysFromCivil(year, 1, 1) + 1
	case unitDay:
		return day
	case unitWeek:
		first := windows.DaysFromCivil(year, 1, 1)
		return civil.FloorDiv(days+4, 7) - civil.FloorDiv(first+4, 7) + 1
	case unitISOWeek:
		thursday := civil.FloorDiv(days+3, 7)*7 - 3 + 3
		y, _, _ := civil.FromDays(thursday)
		return (thursday-windows.DaysFromCivil(y, 1, 1))/7 + 1
	case unitWeekday:
		return days + 4 - civil.FloorDiv(days+4, 7)*7 + 1
	case unitHour:
		return int64(within / windows.Hour)
	case unitMinute:
		return int64(within / windows.Minute % 60)
	case unitSecond:
		return int64(within / windows.Second % 60)
	case unitMillisecond:
		return int64(within % windows.Second / windows.Millisecond)
	case unitMicrosecond:
		return int64(within % windows.Second / windows.Microsecond)
	}
	return int64(within%windows.Second) * 100
}

var (
	monthNames = [...]string{"January", "February", "March", "April", "May", "June", "July",
		"August", "September", "October", "November", "December"}
	dayNames = [...]string{"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"}
)
