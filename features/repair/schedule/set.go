package schedule

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/windows"
)

const (
	maxRanges = 1024 // in one Set
	// maxSeparate is how many ranges may get a scan each. More ranges share their scans, which then also
	// cover the windows between the ranges.
	maxSeparate = 4
)

// Plan relates event times to the ends of a pipeline's windows.
type Plan interface {
	// Affected returns the first and last end of the windows that readings in [from, to] can change.
	Affected(events windows.Span) windows.Span
	// NextEnd returns the first end after t.
	NextEnd(t windows.Tick) windows.Tick
	// Reach returns how far before its end a window can depend on a reading.
	Reach() windows.Tick
}

// Range stands for the windows that end in [First, Last].
type Range struct {
	Device string       `json:"device,omitempty"` // empty for all devices
	First  windows.Tick `json:"first"`
	Last   windows.Tick `json:"last"`
}

// Set is a list of ranges in the order of First. Its methods return new sets.
type Set []Range

// with returns a set of at most maxRanges that covers s and the added ranges.
func (s Set) with(plan Plan, added ...Range) Set {
	all := slices.Concat(s, added).joined(plan, 0)
	if len(all) > maxRanges && len(all.devices()) > maxRanges/2 {
		for i := range all {
			all[i].Device = ""
		}
		all = all.joined(plan, 0)
	}
	for gap := windows.Second; len(all) > maxRanges; gap *= 2 {
		all = all.joined(plan, gap)
	}
	slices.SortStableFunc(all, func(a, b Range) int { return cmp.Compare(a.First, b.First) })
	return all
}

// joined sorts s by device, and merges each device's ranges that are adjacent or at most gap apart.
func (s Set) joined(plan Plan, gap windows.Tick) (out Set) {
	slices.SortFunc(s, func(a, b Range) int { return cmp.Or(cmp.Compare(a.Device, b.Device), cmp.Compare(a.First, b.First)) })
	for _, r := range s {
		if i := len(out) - 1; i >= 0 && out[i].Device == r.Device && r.First-gap <= plan.NextEnd(out[i].Last) {
			out[i].Last = max(out[i].Last, r.Last)
		} else {
			out = append(out, r)
		}
	}
	return out
}

// devices returns the distinct values of Range.Device in order.
func (s Set) devices() (ids []string) {
	for _, r := range s {
		ids = append(ids, r.Device)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// cut separates the windows that end by last from all others. If the sorted list of devices is not nil,
// cut takes only the windows of those devices.
func (s Set) cut(plan Plan, last windows.Tick, devices []string) (taken, left Set) {
	next := plan.NextEnd(last)
	for _, r := range s {
		_, listed := slices.BinarySearch(devices, r.Device)
		if r.First > last || (devices != nil && !listed) {
			left = append(left, r)
			continue
		}
		taken = append(taken, Range{r.Device, r.First, min(r.Last, last)})
		if next <= r.Last {
			left = append(left, Range{r.Device, next, r.Last})
		}
	}
	return taken, left.with(plan)
}

// oldest returns the piece that begins with the oldest window of a set, which must not be empty.
func (s Set) oldest(plan Plan, limit size) Piece {
	p := Piece{First: s[0].First, Last: s[0].Last}
	bound, n := limit.last(plan, p.First), 0
	for _, r := range s {
		separate := len(s) <= maxSeparate && r.First > plan.NextEnd(p.Last)
		if separate || r.First > bound {
			break
		}
		p.Last = min(max(p.Last, r.Last), bound)
		n++
	}
	if ids := s[:n].devices(); ids[0] != "" {
		p.Devices = ids[:min(len(ids), cmp.Or(limit.devices, maxRanges))]
	}
	return p
}
