package windows

import "time"

// This file computes the edges of windows that are not [Window.Regular] (semantics 4.3).
//
// An edge has a label, which is a date and a clock time. The labels are evenly spaced, or fall on
// the same day of a month. A zone turns them into instants:
//
//   - A label that the clocks show twice is an edge the first time. With a hop of at most shortHop,
//     it is an edge both times.
//   - A label that the clocks skip moves forward by the length of the gap, but not past the next
//     label that exists. Edges at the same instant are one edge.
//
// The operator relies on these invariants: ends increase, starts do not decrease, and a window starts
// before it ends. Windows leave no gap if Size >= Hop, and do not overlap if Size <= Hop.
//
// Converting each record to local time would be simpler, but local time runs backwards, so a
// watermark could close a window that gets records again an hour later.

// A Zone converts between UTC and the local time of a time zone. A local time is the Tick with the
// same date and clock reading in UTC. Package windows/timezone has the zones.
type Zone interface {
	Local(utc Tick) Tick
	// UTC uses the offset from before the change for a local time that is skipped or repeated.
	UTC(local Tick) Tick
}

const (
	// maxClockChange bounds how far the clocks of a zone are set back within one window. Daylight
	// saving time has needed up to two hours, and Casey in Antarctica three. Kwajalein moved across
	// the date line in 1969, and others before it.
	maxClockChange = Day
	// shortHop is the longest hop or size that keeps its length when the clocks change.
	shortHop = Hour
	// meanMonth is the average length of a month in the Gregorian calendar.
	meanMonth = 2629746 * Second
)

// MonthsSize returns the Size and the Hop of a window of n months: a length that n months never exceed.
func MonthsSize(n int) Tick { return Tick(n/12*366+n%12*31) * Day }

// bounded limits a time such as Unset, with which the calendar's arithmetic would overflow.
func bounded(t Tick) Tick { return min(max(t, MinTick-2*MaxSpan), MaxTick+3*MaxSpan) }

// label returns the local time at which window k ends.
func (e *edges) label(k Tick) Tick {
	if e.months == 0 {
		return e.ends + e.after + k*e.hop
	}
	month := time.January + time.Month(int(k)*e.months+e.monthOffset)
	return Tick(time.Date(1, month, 1, 0, 0, 0, 0, time.UTC).Unix())*Second + e.offset
}

// edge returns the last instant on the earlier side of an edge. The edge's label lies back before
// the label of window k.
func (e *edges) edge(k, back Tick) Tick {
	if e.zone == nil {
		return e.label(k) - back - e.after
	}
	for earliest := never; ; k++ {
		label := e.label(k) - back
		at := e.zone.UTC(label)
		earliest = min(earliest, at)
		if e.hop >= maxClockChange || e.zone.Local(at) == label { // no later label can come earlier
			return earliest - e.after
		}
	}
}

// endsAround returns the lasts of two consecutive windows, with lo < t <= hi. If the hop exceeds
// shortHop, k is the number of the later window.
func (e *edges) endsAround(t Tick) (lo, hi, k Tick) {
	switch {
	case e.hop <= shortHop:
		lo, hi = e.shortEndsAround(t + e.after)
		return lo - e.after, hi - e.after, 0
	case e.months > 0:
		k = ceilDiv(t-e.label(0), Tick(e.months)*meanMonth)
	default:
		k = ceilDiv(e.zone.Local(t)-e.ends, e.hop)
	}
	// That k is only a guess, because months differ and clocks change.
	for lo, hi = e.edge(k-1, 0), e.edge(k, 0); t <= lo; k-- {
		lo, hi = e.edge(k-2, 0), lo
	}
	for ; t > hi; k++ {
		lo, hi = hi, e.edge(k+1, 0)
	}
	return lo, hi, k
}

// shortEndsAround returns two consecutive ends, with lo < t <= hi, for a hop of at most shortHop. Such
// ends are evenly spaced before a change of the clocks, and again after it.
func (e *edges) shortEndsAround(t Tick) (lo, hi Tick) {
	offsetAt := func(t Tick) Tick { return e.zone.Local(t) - t }
	firstEnd := func(t, offset Tick) Tick { return e.label(ceilDiv(t+offset-e.label(0), e.hop)) - offset }
	from, change := t-2*e.hop, t+2*e.hop
	before, after := offsetAt(from), offsetAt(change)
	if (after-before)%e.hop == 0 {
		hi = firstEnd(t, after)
		return hi - e.hop, hi
	}
	for change-from > 1 {
		if middle := from + (change-from)/2; offsetAt(middle) == before {
			from = middle
		} else {
			change = middle
		}
	}
	lo, hi = firstEnd(change, before), firstEnd(change, after)
	if skipped := lo < change+after-before; !skipped || lo >= hi {
		lo -= e.hop
	}
	switch {
	case t <= lo:
		hi = firstEnd(t, before)
	case t > hi:
		hi = firstEnd(t, after)
	default:
		return lo, hi
	}
	return hi - e.hop, hi
}

// calendarWindow is the window (before, last]. The window before it ends with previous.
type calendarWindow struct{ before, last, previous Tick }

// windowFrom returns the first window whose last is t or later.
func (e *edges) windowFrom(t Tick) calendarWindow {
	previous, last, k := e.endsAround(t)
	if e.size == e.hop {
		return calendarWindow{previous, last, previous}
	}
	before := last - e.size
	if min(e.size, e.hop) > shortHop {
		if start := e.edge(k, e.size); start < last || e.size > e.hop {
			before = start
		}
	}
	if e.size > e.hop {
		return calendarWindow{min(before, previous), last, previous}
	}
	return calendarWindow{max(before, previous), last, previous}
}

// startsAround returns two consecutive windows, with final.before < t <= next.before.
func (e *edges) startsAround(t Tick) (final, next calendarWindow) {
	next = e.windowFrom(t + e.size)
	for final = e.windowFrom(next.previous); t <= final.before; {
		final, next = e.windowFrom(final.previous), final
	}
	for t > next.before {
		final, next = next, e.windowFrom(next.last+1)
	}
	return final, next
}

// calendarSlice is slice for windows that are not regular.
func (e *edges) calendarSlice(t Tick) (lo, hi Tick) {
	t = bounded(t)
	lo, hi, _ = e.endsAround(t)
	if e.size == e.hop {
		return lo, hi
	}
	final, next := e.startsAround(t)
	return max(lo, final.before), min(hi, next.before)
}

// calendarWindowFrom is windowFrom for any time, and also for the result of [Window.Slices].
func (e *edges) calendarWindowFrom(t Tick) calendarWindow {
	if e.sliced {
		lo, hi := e.calendarSlice(t)
		return calendarWindow{lo, hi, lo}
	}
	return e.windowFrom(bounded(t))
}
