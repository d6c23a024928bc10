package panels

import (
	"time"

	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// shortestMonth is the length of a February in which the clocks go forward.
const shortestMonth = 28*windows.Day - windows.Hour

// shift is the distance from a compared time to the time that it is shown beside. Months and days go by the clocks of
// the zone.
type shift struct {
	months, days int
	fixed        windows.Tick
	zone         windows.Zone
}

// shiftFor returns the shift of a job's comparison. period is that of a row of the result, and may be empty.
func (j *Job) shiftFor(whole, period windows.Span) shift {
	zone, ok := timezone.Find(j.Zone)
	if !ok {
		zone, _ = timezone.Find("UTC")
	}

	switch name := j.calendarRange(); {
	case j.Compare == definition.PreviousYear:
		return shift{months: 12, zone: zone}
	case j.Compare == definition.PreviousMonth:
		return shift{months: 1, zone: zone}
	case !period.IsEmpty():
		return shiftBy(period.After, period.Until, zone)

	// The edges of a range that ends now do not tell its length: in January, this month is also this year.
	case name == definition.Today:
		return shift{days: 1, zone: zone}
	case name == definition.ThisMonth:
		return shift{months: 1, zone: zone}
	case name == definition.ThisYear:
		return shift{months: 12, zone: zone}
	}
	return shiftBy(windows.TickOfMillis(whole.FromMillis()), windows.TickOfMillis(whole.ToMillis()), zone)
}

// shiftBy returns the distance between two times in whole months, or else in whole days, or else exactly.
func shiftBy(start, end windows.Tick, zone windows.Zone) shift {
	if l := lengthOf(windows.Span{After: start, Until: end}); l.months > 0 && civil.Local(start, zone).Time().Day() == 1 {
		return shift{months: l.months, zone: zone}
	}

	onClocks := civil.Local(end, zone) - civil.Local(start, zone)
	if onClocks > 0 && onClocks%windows.Day == 0 {
		return shift{days: int(onClocks / windows.Day), zone: zone}
	}
	return shift{fixed: end - start, zone: zone}
}

func (s shift) reversed() shift { return shift{-s.months, -s.days, -s.fixed, s.zone} }

// move returns a shifted time. If the calendar lacks that time, as most years lack 29 February, it returns the next time
// that exists, and false.
func (s shift) move(t windows.Tick) (_ windows.Tick, exists bool) {
	if s.months == 0 && s.days == 0 {
		return t + s.fixed, true
	}

	local := civil.Local(t, s.zone).Time()
	moved := local.AddDate(0, s.months, s.days)
	if s.months != 0 && moved.Day() != local.Day() {
		return civil.UTC(windows.TickOf(time.Date(moved.Year(), moved.Month(), 1, 0, 0, 0, 0, time.UTC)), s.zone), false
	}

	t = civil.UTC(windows.TickOf(moved), s.zone)
	return t, civil.Local(t, s.zone) == windows.TickOf(moved)
}

// moveBounds returns the shifted bounds of a period or a range.
func (s shift) moveBounds(start, end windows.Tick) (_, _ windows.Tick) {
	first, _ := s.move(start)
	next, _ := s.move(end)

	// 30 April ends on 1 May, but 30 March does not end on 1 April.
	if last, exists := s.move(end - 1); exists && end-start < shortestMonth {
		next = min(next, last+1)
	}
	return first, next
}

// movePeriod returns the period beside which a compared period is shown, and false if there is none. w may be nil.
func (s shift) movePeriod(p windows.Span, w *window) (windows.Span, bool) {
	inside, exists := s.move(middle(p))
	exists = exists || p.Until-p.After >= 2*windows.Day // a week has a counterpart even if its middle has none

	if w != nil {
		end := w.FirstEnd(inside)
		return windows.Span{After: w.Start(end), Until: end}, exists
	}
	start, end := s.moveBounds(p.After, p.Until)
	return windows.Span{After: start, Until: end}, exists
}
