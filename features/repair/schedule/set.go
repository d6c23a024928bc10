package schedule

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/windows"
)

const (
	maxEntries = 1024 // in one Set
	// maxSeparate is how many entries may get a scan each. More entries share their scans, which then also
	// cover the windows between the entries.
	maxSeparate = 4
)

// Plan relates event times to the ends of a pipeline's windows.
type Plan interface {
	// Affected returns the ends of the windows that readings with some event times can change.
	Affected(events windows.Span) windows.Span
	// NextEnd returns the first end after t.
	NextEnd(t windows.Tick) windows.Tick
	// Reach returns how far before its end a window can depend on a reading.
	Reach() windows.Tick
}

// Entry stands for some windows of a device.
type Entry struct {
	Device string // empty for all devices
	Ends   windows.Span
}

// Set is a list of entries in the order of their first ends. Its methods return new sets.
//
// Unlike [windows.Spans], a Set keeps devices apart, is bounded, and joins spans that have no window between them.
type Set []Entry

func byFirstEnd(a, b Entry) int { return cmp.Compare(a.Ends.First(), b.Ends.First()) }

// with returns a set of at most maxEntries that covers s and the added entries.
func (s Set) with(plan Plan, added ...Entry) Set {
	all := slices.Concat(s, added).joined(plan, 0)

	// Joining leaves an entry for each device, so it cannot make room among very many devices.
	if len(all) > maxEntries && len(all.devices()) > maxEntries/2 {
		for i := range all {
			all[i].Device = ""
		}
		all = all.joined(plan, 0)
	}

	for gap := windows.Second; len(all) > maxEntries; gap *= 2 {
		all = all.joined(plan, gap)
	}

	slices.SortStableFunc(all, byFirstEnd)
	return all
}

// joined sorts s by device, and merges each device's entries that are adjacent or at most gap apart.
func (s Set) joined(plan Plan, gap windows.Tick) (out Set) {
	slices.SortFunc(s, func(a, b Entry) int { return cmp.Or(cmp.Compare(a.Device, b.Device), byFirstEnd(a, b)) })

	for _, e := range s {
		if len(out) > 0 {
			previous := &out[len(out)-1]
			if previous.Device == e.Device && e.Ends.First()-gap <= plan.NextEnd(previous.Ends.Last()) {
				previous.Ends = previous.Ends.Join(e.Ends)
				continue
			}
		}
		out = append(out, e)
	}
	return out
}

// devices returns the distinct values of Entry.Device in order.
func (s Set) devices() (ids []string) {
	for _, e := range s {
		ids = append(ids, e.Device)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// hasClosed reports whether any window of the set ends by closed.
func (s Set) hasClosed(closed windows.Tick) bool { return len(s) > 0 && s[0].Ends.First() <= closed }

// overlaps reports whether the set has any of some ends, for any device.
func (s Set) overlaps(ends windows.Span) bool {
	return slices.ContainsFunc(s, func(e Entry) bool { return e.Ends.Overlaps(ends) })
}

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

		taken = append(taken, Entry{Device: e.Device, Ends: e.Ends.Common(windows.UpTo(last))})
		if later := windows.Between(next, e.Ends.Last()); !later.IsEmpty() {
			left = append(left, Entry{Device: e.Device, Ends: later})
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
	if ids := s[:included].devices(); ids[0] != "" {
		p.Devices = ids[:min(len(ids), cmp.Or(limit.devices, maxEntries))]
	}
	return p
}
