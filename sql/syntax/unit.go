package syntax

import (
	"strings"

	"github.com/gemello/gemello/windows"
)

// Unit is a date part.
type Unit uint8

const (
	NoUnit Unit = iota
	UnitYear
	UnitQuarter
	UnitMonth
	UnitDayOfYear
	UnitDay
	UnitWeek
	UnitISOWeek
	UnitWeekday
	UnitHour
	UnitMinute
	UnitSecond
	UnitMillisecond
	UnitMicrosecond
	UnitNanosecond
)

var unitNames = [...]string{"", "year", "quarter", "month", "dayofyear", "day", "week", "iso_week",
	"weekday", "hour", "minute", "second", "millisecond", "microsecond", "nanosecond"}

func (u Unit) String() string { return unitNames[u] }

// UnitOf returns the date part of a name or of one of T-SQL's abbreviations,
// NoUnit for any other word.
func UnitOf(name string) Unit {
	switch strings.ToLower(name) {
	case "year", "yy", "yyyy":
		return UnitYear
	case "quarter", "qq", "q":
		return UnitQuarter
	case "month", "mm", "m":
		return UnitMonth
	case "dayofyear", "dy", "y":
		return UnitDayOfYear
	case "day", "dd", "d":
		return UnitDay
	case "week", "wk", "ww":
		return UnitWeek
	case "iso_week", "isowk", "isoww":
		return UnitISOWeek
	case "weekday", "dw", "w":
		return UnitWeekday
	case "hour", "hh":
		return UnitHour
	case "minute", "mi", "n":
		return UnitMinute
	case "second", "ss", "s":
		return UnitSecond
	case "millisecond", "ms":
		return UnitMillisecond
	case "microsecond", "mcs":
		return UnitMicrosecond
	case "nanosecond", "ns":
		return UnitNanosecond
	}
	return NoUnit
}

// Fixed returns the length of a unit that is the same everywhere on the
// timeline, 0 for the others and for those below a tick.
func (u Unit) Fixed() windows.Tick {
	switch u {
	case UnitWeek:
		return 7 * windows.Day
	case UnitDay, UnitDayOfYear, UnitWeekday:
		return windows.Day
	case UnitHour:
		return windows.Hour
	case UnitMinute:
		return windows.Minute
	case UnitSecond:
		return windows.Second
	case UnitMillisecond:
		return windows.Millisecond
	case UnitMicrosecond:
		return windows.Microsecond
	}
	return 0
}

// OfWindow reports whether spans of windows may be written in the unit
// (semantics 4.3).
func (u Unit) OfWindow() bool {
	return u == UnitDay || u >= UnitHour && u <= UnitMicrosecond
}

// Ticks returns the length of a span, false when it does not fit.
func (s Span) Ticks() (windows.Tick, bool) {
	f := s.Unit.Fixed()
	const most = 1 << 62
	if f == 0 || s.N > most/int64(f) || s.N < -most/int64(f) {
		return 0, false
	}
	return f * windows.Tick(s.N), true
}

// Months returns the length of a unit in months, or 0 if the unit has a fixed length.
func (u Unit) Months() int {
	switch u {
	case UnitYear:
		return 12
	case UnitQuarter:
		return 3
	case UnitMonth:
		return 1
	}
	return 0
}

// OfCalendar reports whether the unit is a week or longer.
func (u Unit) OfCalendar() bool { return u == UnitWeek || u.Months() > 0 }
