package definition

import (
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// The ranges of a dashboard that begin at midnight, and not a fixed time ago.
const (
	Today                = "today"
	ThisMonth, LastMonth = "this-month", "last-month"
	ThisYear, LastYear   = "this-year", "last-year"
)

// calendarRanges lists those ranges.
func calendarRanges() []string { return []string{Today, ThisMonth, LastMonth, ThisYear, LastYear} }

// IsCalendarRange reports whether a range begins at midnight.
func IsCalendarRange(name string) bool {
	return slices.Contains(calendarRanges(), name)
}

// CalendarRange returns the start and the end of such a range at a moment, all in Unix milliseconds. An empty
// zone is UTC.
func CalendarRange(name, zoneName string, now int64) (from, to int64) {
	zone, ok := timezone.Find(zoneName)
	if !ok {
		zone, _ = timezone.Find("UTC")
	}
	year, month, today := zone.Local(windows.TickOfMillis(now)).Time().Date()
	midnight := func(month time.Month, day int) int64 {
		return max(zone.UTC(windows.TickOf(time.Date(year, month, day, 0, 0, 0, 0, time.UTC))).Millis(), 0)
	}
	switch name {
	case LastMonth:
		return midnight(month-1, 1), midnight(month, 1)
	case ThisMonth:
		return midnight(month, 1), now
	case LastYear:
		return midnight(time.January-12, 1), midnight(time.January, 1)
	case ThisYear:
		return midnight(time.January, 1), now
	}
	return midnight(month, today), now
}

// isIANAName reports whether a zone has a name that browsers know too. Windows names and offsets do not.
func isIANAName(name string) bool { return strings.Contains(name, "/") || name == "UTC" }

func checkZone(name string) *Error {
	if _, ok := timezone.Find(name); name == "" || (ok && isIANAName(name)) {
		return nil
	}
	names := slices.DeleteFunc(timezone.Names(), func(name string) bool { return !isIANAName(name) })
	hint := spelling.DidYouMean(name, names)
	if hint == "" {
		hint = "; use a name such as Europe/Rome, or UTC"
	}
	return invalid("timeZone", "%.64q is not a time zone%s", name, hint)
}
