package tracker

import (
	"math"

	"github.com/gemello/gemello/windows"
)

// maxClockLag is how far a device's clock may be behind without making its readings old.
const maxClockLag = MaxEarly

// givenAt returns when the usable values of an observation count as given to a rule with NoData, or 0 if they
// are nothing new. The sender may be nil.
//
// A reading counts at its time of measurement. But a slow clock would then make every reading old, so the
// function tells three kinds of old readings apart by the sender's newest reading so far:
//
//   - A repeat has the same time, and is never newer than the original.
//   - A late upload brings readings faster than they were measured, or later than the sender's previous reading came.
//   - A slow clock keeps its pace and its lag. Up to maxClockLag of that lag is forgiven.
//
// A restart forgets the newest reading, so the first reading afterwards counts at its own time.
func (s *sender) givenAt(o *Observation) windows.Tick {
	switch {
	case o.Taken == 0 && o.Secondhand && s != nil && s.taken != 0:
		return 0 // the remembered reading has counted already, at its own time
	case o.Taken == 0:
		return o.Given
	}

	lag := o.Arrival - o.Taken
	age := max(lag, 0)
	if s == nil {
		return o.Given - age
	}

	usualLag := windows.Tick(s.lagMillis) * windows.Millisecond
	switch {
	case o.Taken < s.taken:
		return o.Given - age
	case o.Taken == s.taken: // a fast clock must not make the repeat newer
		return o.Given - max(age, lag-usualLag)
	}

	step := o.Taken - s.taken
	sincePrevious := step + lag - usualLag
	if keepsPace := sincePrevious >= step/2; keepsPace {
		age -= max(min(age, usualLag, maxClockLag), 0)
	}

	s.taken, s.lagMillis = o.Taken, int32(min(max(lag/windows.Millisecond, math.MinInt32), math.MaxInt32))
	return o.Given - age
}
