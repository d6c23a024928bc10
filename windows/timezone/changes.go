package timezone

import (
	"time"

	"github.com/gemello/gemello/windows"
)

// lastYear ends the search for a difference. Zone files list single changes only until this century's
// end. The rules that follow repeat with the calendar, which takes 400 years.
const lastYear = 2500

// Under returns the zone as an earlier version of the rules had it, and the first instant in 1970 or
// later at which the two differ. They may agree again afterwards.
//
// If they never differ, it returns the zone itself and false. So it does for a fixed offset, and for a
// version that gemello has never had.
func (z Zone) Under(version string) (former Zone, since windows.Tick, changed bool) {
	load := releases()[version][z.location.String()]
	if load == nil {
		return z, 0, false
	}

	former = load()
	since, changed = z.FirstDifference(former, startOf(1970))
	return former, since, changed
}

// FirstChange returns the first instant in the year 2000 or later at which any zone differs from an
// earlier version of the rules, or false if none does.
func FirstChange(version string) (first windows.Tick, found bool) {
	present := releases()[Version()]
	for name, former := range releases()[version] {
		since, changed := present[name]().FirstDifference(former(), startOf(2000))
		if changed && (!found || since < first) {
			first, found = since, true
		}
	}
	return first, found
}

// FirstDifference returns the first instant, not before from, at which the clocks of two zones differ,
// or false if they never do.
func (z Zone) FirstDifference(other Zone, from windows.Tick) (windows.Tick, bool) {
	end := startOf(lastYear)
	for at := from; at < end; at = min(z.sameUntil(at), other.sameUntil(at)) {
		if z.offset(at) != other.offset(at) {
			return at, true
		}
	}
	return 0, false
}

// sameUntil returns a later instant before which the zone's offset does not change.
func (z Zone) sameUntil(at windows.Tick) windows.Tick {
	_, end := at.Time().In(z.location).ZoneBounds()
	if end.IsZero() {
		return startOf(lastYear)
	}

	// Go takes each year to have 365 days here, so the last day of a leap year lies after its own end.
	if until := windows.TickOf(end); until > at {
		return until
	}
	return startOf(at.Time().UTC().Year() + 1)
}

func startOf(year int) windows.Tick {
	return windows.TickOf(time.Date(year, time.January, 1, 0, 0, 0, 0, time.UTC))
}

// WasRevised reports whether any earlier version of the rules had the zone otherwise.
func (z Zone) WasRevised() bool {
	for version, zones := range releases() {
		if version != Version() && zones[z.location.String()] != nil {
			return true
		}
	}
	return false
}
