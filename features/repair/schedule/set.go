package schedule

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// maxSeparate is how many entries may get a scan each. More entries share their scans, which then also
// cover the windows between the entries.
const maxSeparate = 4

// Plan relates event times to the ends of a pipeline's windows.
type Plan interface {
	// Affected returns the ends of the windows that readings with some event times can change.
	Affected(events windows.Span) windows.Span
	// NextEnd returns the first end after t.
	NextEnd(t windows.Tick) windows.Tick
	// Reach returns how far before its end a window can depend on a reading.
	Reach() windows.Tick
}

// Set is a queue of pending windows. Its methods return new sets.
type Set doubts.Set

// pendingEntry returns an entry of a [Set].
func pendingEntry(device string, ends windows.Span, since windows.Tick) doubts.Entry {
	doubt := doubts.Doubt{State: doubts.Pending, Cause: reasons.Reason{Code: reasons.InputChanged}}
	return doubts.Entry{Device: device, Ends: ends, Doubt: doubt, Since: since}
}

func (s Set) with(plan Plan, added ...doubts.Entry) Set {
	return Set(doubts.Set(s).With(plan, added...))
}

// hasClosed reports whether any window of the set ends by closed.
func (s Set) hasClosed(closed windows.Tick) bool { return len(s) > 0 && s[0].Ends.First() <= closed }

// cut separates the windows that end by last from all others. If the sorted list of devices is not nil,
// cut takes only the windows of those devices.
func (s Set) cut(plan Plan, last windows.Tick, devices []string) (taken, left Set) {
	next := plan.NextEnd(last)
	for _, e := range s {
		_, listed := slices.BinarySearch(devices, e.Device)
		otherDevice := devices != nil && !listed
		if otherDevice || e.Ends.First() > last {
			left = append(left, e)
			continue
		}

		earlier, later := e, e
		earlier.Ends = e.Ends.Common(windows.UpTo(last))
		later.Ends = windows.Between(next, e.Ends.Last())

		taken = append(taken, earlier)
		if !later.Ends.IsEmpty() {
			left = append(left, later)
		}
	}
	return taken, left.with(plan)
}

// oldest returns the piece that begins with the oldest window of a set, which must not be empty.
func (s Set) oldest(plan Plan, limit size) Piece {
	p := Piece{Ends: s[0].Ends}
	allowed := limit.endsAfter(plan, p.Ends.After)

	included := 0
	for _, e := range s {
		getsOwnScan := len(s) <= maxSeparate && e.Ends.First() > plan.NextEnd(p.Ends.Last())
		if getsOwnScan || !allowed.Has(e.Ends.First()) {
			break
		}
		p.Ends = p.Ends.Join(e.Ends).Common(allowed)
		included++
	}

	// An entry for all devices sorts first, and makes the piece one for all devices.
	if ids := doubts.Set(s[:included]).Devices(); ids[0] != "" {
		p.Devices = ids[:min(len(ids), cmp.Or(limit.devices, doubts.MaxEntries))]
	}
	return p
}
