package poller

import "time"

const (
	// maxNap bounds how long a nap delays data that would not have waited, such as a ping.
	maxNap = 4 * time.Millisecond
	// napMargin leaves time to handle the collected data before it is due.
	napMargin = time.Millisecond
	// A nap costs a wake-up itself, so it pays only if several events arrive during it.
	minEventsPerNap = 2
	// napWindow is the period over which the rate of events is measured.
	napWindow = 100 * time.Millisecond
)

// naps decides when the poller sleeps instead of waiting for the next event.
type naps struct {
	heldUntil func() time.Time // nil: never nap

	since  time.Time     // start of the current window
	events int           // in the current window
	gap    time.Duration // mean time between the events of the previous window
}

func (n *naps) count(events int) { n.events += events }

// length returns how long to sleep before the next poll, or 0.
func (n *naps) length(now time.Time) time.Duration {
	if n.heldUntil == nil {
		return 0
	}
	if elapsed := now.Sub(n.since); elapsed >= napWindow {
		n.since, n.events, n.gap = now, 0, elapsed/time.Duration(max(1, n.events))
	}
	if n.gap > maxNap/minEventsPerNap {
		return 0
	}
	until := n.heldUntil()
	if until.IsZero() {
		return 0
	}
	if d := min(maxNap, until.Sub(now)-napMargin); d >= minEventsPerNap*n.gap {
		return d
	}
	return 0
}
