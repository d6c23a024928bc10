package windows

// A Zone converts between UTC and the local time of a time zone. A local time is the Tick with the
// same date and clock reading in UTC. Package windows/timezone has the zones.
type Zone interface {
	Local(utc Tick) Tick
	// UTC must not decrease from one day to the next.
	UTC(local Tick) Tick
}

// maxClockChange bounds how far the clocks of a zone are set back within one window. Daylight
// saving time has needed up to two hours, and Casey in Antarctica three. Kwajalein moved across
// the date line in 1969, and others before it.
const maxClockChange = Day

// localWindow returns the bounds (lo, hi] of the window in a time zone that holds t. Local time
// only gives a first guess, because it runs backwards and skips when the clocks change.
func (e *edges) localWindow(t Tick) (lo, hi Tick) {
	t = min(max(t, MinTick-2*MaxSpan), MaxTick+3*MaxSpan) // such as Unset, which would overflow
	last := func(k Tick) Tick { return e.zone.UTC(e.ends+e.after+k*e.hop) - e.after }
	k := ceilDiv(e.zone.Local(t)-e.ends, e.hop)
	for lo, hi = last(k-1), last(k); t <= lo; k-- {
		lo, hi = last(k-2), lo
	}
	for ; t > hi; k++ {
		lo, hi = hi, last(k+1)
	}
	return lo, hi
}
