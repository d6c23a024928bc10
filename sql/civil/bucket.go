package civil

import "github.com/gemello/gemello/windows"

// Bucket divides time into pieces of one width. A piece includes its start and excludes its end.
type Bucket struct {
	// Width must be valid: see [Interval.IsWidth].
	Width Interval
	// Origin is the local time at which one of the pieces starts.
	Origin windows.Tick
	Zone   windows.Zone
}

// IsWidth reports whether the interval can be the width of a bucket: it is positive, and has either
// nothing but months or no months.
func (i Interval) IsWidth() bool {
	return i.Length() > 0 && (i.Months == 0 || i.Days == 0 && i.Ticks == 0)
}

// DefaultOrigin returns the origin that makes years start in January, and weeks on Monday. It is that of
// TimescaleDB and DuckDB.
func DefaultOrigin(width Interval) windows.Tick {
	if width.Months != 0 {
		return startOfMonth(2000 * 12)
	}
	return startOfMonth(2000*12) + 2*windows.Day
}

// Start returns the start of the piece that has a time.
func (b *Bucket) Start(t windows.Tick) windows.Tick {
	local := Local(t, b.Zone)
	if n := b.Width.Months; n != 0 {
		first, offset := b.OriginMonth()
		month := monthOf(local - offset)
		return UTC(startOfMonth(month-floorMod(month-first, n))+offset, b.Zone)
	}
	width := b.Width.Length()
	past := floorMod(local-b.Origin, width)
	if width <= windows.Hour { // the hour that is repeated when the clocks go back is not part of the hour before
		return t - past
	}
	return UTC(local-past, b.Zone)
}

// OriginMonth returns the month of the origin, counted from January of the year 0, and how far the origin
// is into that month.
func (b *Bucket) OriginMonth() (month int64, offset windows.Tick) {
	month = monthOf(b.Origin)
	return month, b.Origin - startOfMonth(month)
}

func monthOf(t windows.Tick) int64 {
	year, month, _ := t.Time().Date()
	return int64(year)*12 + int64(month) - 1
}

func startOfMonth(month int64) windows.Tick {
	within := floorMod(month, 12)
	return windows.Tick(windows.DaysFromCivil((month-within)/12, within+1, 1)) * windows.Day
}

func floorMod[T ~int64](a, b T) T {
	if a %= b; a < 0 {
		return a + b
	}
	return a
}
