package panels

import (
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/windows"
)

// maxBuckets is the most windows that @bucket gives a range, which is about one for every three pixels.
// Columns must be wider, and a month must still have one for each day.
const maxBuckets, maxColumnBuckets = 240, 32

const week = 7 * windows.Day

// length is the length of a bucket or of a row's period. One of its fields is set, unless the length is unknown.
type length struct {
	fixed  windows.Tick
	months int
}

// usual returns the length with 30 days for a month, and 365 for a year.
func (l length) usual() windows.Tick {
	return l.fixed + windows.Tick(l.months/12*365+l.months%12*30)*windows.Day
}

// divides reports whether the length divides a range into at most some pieces.
func (l length) divides(r pastsql.Range, most int64) bool {
	return r.ToMillis()-r.FromMillis() <= most*(l.fixed+windows.MonthsSize(l.months)).Millis()
}

// roundLengths returns the lengths that a bucket can have in ascending order, with or without months and years.
func roundLengths(ofCalendar bool) (all []length) {
	const s, m, h = windows.Second, windows.Minute, windows.Hour
	for _, fixed := range []windows.Tick{s, 2 * s, 5 * s, 10 * s, 15 * s, 30 * s, m, 2 * m, 5 * m, 10 * m, 15 * m, 30 * m, h, 2 * h, 3 * h, 6 * h, 12 * h, windows.Day, week} {
		all = append(all, length{fixed: fixed})
	}
	if ofCalendar {
		all = append(all, length{months: 1}, length{months: 12})
	}
	return all
}

// bucketFor returns the length of @bucket: the smallest round length that gives few enough windows, and that holds
// whole periods of the rows. period is zero for readings.
func bucketFor(kind definition.Kind, r pastsql.Range, period length, ofCalendar bool) (b length) {
	most := int64(maxBuckets)
	if kind == definition.Columns {
		most = maxColumnBuckets
	}
	for _, b = range roundLengths(ofCalendar) {
		if b.divides(r, most) {
			break
		}
	}

	switch {
	case period == length{}:
		return b
	case period.months > 0:
		return length{months: multipleFrom(max(b.months, 1), period.months)}
	case kind == definition.TimeSeries && period.fixed == windows.Day && period.divides(r, 367):
		return period // a year begins and ends with partial weeks, in which a line of sums would dip
	case b.months == 0:
		return length{fixed: multipleFrom(b.fixed, period.fixed)}
	case windows.Day%period.fixed == 0:
		return b
	case period.divides(r, maxBuckets) || period.fixed > b.usual(): // months would get four or five weeks in turn
		return period
	}
	return b
}

// multipleFrom returns the first multiple of a unit that is at least n.
func multipleFrom[N int | windows.Tick](n, unit N) N { return (n + unit - 1) / unit * unit }
