package schedule

import (
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// A repair with the present twins pins them to the windows that it has computed. Otherwise the next late reading
// would give those windows the twins of their own time again.

// maxPinned is the number of entries in [Ledger.Pinned] from which further such repairs are refused.
const maxPinned = 1000

// pin notes that the windows of a piece see the twins of its request. computed is the time that the windows cover.
func (l *Ledger) pin(p Piece, computed windows.Span) {
	if !p.PresentTwins || computed.IsEmpty() {
		return
	}

	devices := p.Devices
	if devices == nil {
		devices = []string{""}
	}

	for _, device := range devices {
		added := pendingEntry(device, computed, windows.TickOf(p.Request.Created))
		others := doubts.Set(l.Pinned).Without(doubts.Set{added})

		// The previous piece of the request ends where this piece begins.
		others = slices.DeleteFunc(others, func(e doubts.Entry) bool {
			adjoins := e.Device == device && e.Since == added.Since && e.Ends.Until == computed.After
			if adjoins {
				added.Ends.After = e.Ends.After
			}
			return adjoins
		})
		l.Pinned = Set(append(others, added))
	}
}

// beforePins ends a piece where pinned windows begin. A window with HOLD or a hop reads earlier readings too, and
// those must see its twins.
func (l *Ledger) beforePins(plan Plan, p Piece) Piece {
	for _, e := range l.Pinned {
		if e.Ends.After >= p.FirstEnd(plan) && e.Ends.After < p.Ends.Last() {
			p.Ends.Until = e.Ends.After
			p.More = p.Request != nil
		}
	}
	return p
}

// FrozenAt returns [recompute.Options.FrozenAt] for a piece, if s is [Ledger.Pinned]. The result does not refer to s.
func (s Set) FrozenAt(plan Plan, p Piece) func(device string, at windows.Tick) int64 {
	pins := doubts.Set(s).Where(func(e doubts.Entry) bool { return e.Ends.Overlaps(p.Ends.Widen(plan.Reach(), plan.Reach())) })
	pins = pins.Changed(func(e *doubts.Entry) {
		if e.Ends.Has(p.FirstEnd(plan)) {
			e.Ends.After = windows.Unset
		}
	})

	if p.PresentTwins {
		pins = doubts.Set{{Ends: windows.UpTo(windows.Never), Since: windows.TickOf(p.Request.Created)}}
	}
	if len(pins) == 0 {
		return nil
	}

	return func(device string, at windows.Tick) (moment int64) {
		for i := range pins {
			e := &pins[i]
			isOfDevice := e.Device == "" || e.Device == device
			if isOfDevice && e.Ends.Has(at) && at <= e.Since { // a later reading gets the twin at its event time
				moment = max(moment, e.Since.Millis())
			}
		}
		return moment
	}
}
