package doubts

import (
	"cmp"
	"encoding/json"
	"slices"
	"unicode/utf8"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	// MaxEntries is the size of a full [Set].
	MaxEntries = 1024
	// maxDeviceBytes is the length of the longest device ID. The column deviceId of a topic can be longer.
	maxDeviceBytes = 128
)

// Grid has the ends of a table's windows.
type Grid interface {
	// NextEnd returns the first end after t.
	NextEnd(t windows.Tick) windows.Tick
}

// AnyTime is the grid of a table whose windows can end at any time, or are not known.
type AnyTime struct{}

// NextEnd implements [Grid].
func (AnyTime) NextEnd(t windows.Tick) windows.Tick { return t + 1 }

// Set is a list of entries in the order of their first ends. Entries with different doubts may overlap. No method
// changes a set, so sets may be shared.
//
// Unlike [windows.Spans], a set keeps devices apart, is bounded, and joins spans that have no window between them.
// It cannot express "all devices but one", so every operation errs on the side of doubt.
type Set []Entry

// IsStorable reports whether JSON stores a device's ID exactly, and in little space.
func IsStorable(id string) bool {
	quoted, _ := json.Marshal(id) // a string always encodes
	return id != "" && len(quoted) <= maxDeviceBytes+len(`""`) && utf8.ValidString(id)
}

// With returns a set of at most [MaxEntries] that covers s and the added entries. A full set gets coarser: it
// first forgets its devices, then closes its gaps, and at last forgets its reasons.
func (s Set) With(grid Grid, added ...Entry) Set {
	all := slices.Clone(s)
	for _, e := range added {
		if e.Device != "" && !IsStorable(e.Device) {
			e.Device = ""
		}
		e.Ends = e.Ends.Common(windows.AllTime())
		if !e.Ends.IsEmpty() {
			all = append(all, e)
		}
	}
	all = all.joined(grid, 0)

	// Joining leaves an entry for each device, so it cannot make room among very many devices.
	if len(all) > MaxEntries && all.kinds() > MaxEntries/2 {
		all = all.Changed(func(e *Entry) { e.Device = "" }).joined(grid, 0)
	}
	if len(all) > MaxEntries && all.kinds() > MaxEntries/2 {
		all = all.Changed(forgetReasons).joined(grid, 0)
	}

	for gap := windows.Second; len(all) > MaxEntries; gap *= 2 {
		all = all.joined(grid, gap)
	}

	slices.SortStableFunc(all, byFirstEnd)
	return all
}

func forgetReasons(e *Entry) {
	e.Doubt = Doubt{State: e.State, Cause: reasons.Reason{Code: e.Cause.Code}, Accepted: e.Accepted}
}

func byFirstEnd(a, b Entry) int { return cmp.Compare(a.Ends.After, b.Ends.After) }

// kind is what entries must have in common to be merged.
type kind struct {
	device string
	doubt  Doubt
}

func (s Set) kinds() int {
	seen := map[kind]bool{}
	for _, e := range s {
		seen[kind{e.Device, e.Doubt}] = true
	}
	return len(seen)
}

// joined merges the entries of each kind that are adjacent or at most gap apart. It reorders s.
func (s Set) joined(grid Grid, gap windows.Tick) (out Set) {
	slices.SortStableFunc(s, func(a, b Entry) int { return cmp.Or(byFirstEnd(a, b), cmp.Compare(a.Device, b.Device)) })

	newest := map[kind]int{} // the index in out
	for _, e := range s {
		at, known := newest[kind{e.Device, e.Doubt}]
		if known && e.Ends.First()-gap <= grid.NextEnd(out[at].Ends.Last()) {
			out[at].absorb(e)
			continue
		}

		newest[kind{e.Device, e.Doubt}] = len(out)
		out = append(out, e)
	}
	return out
}

func (e *Entry) absorb(other Entry) {
	e.Ends = e.Ends.Join(other.Ends)

	if e.State == Pending { // a new mark must not hide how long the others have waited
		e.Since = min(e.Since, other.Since)
	} else {
		e.Since = max(e.Since, other.Since)
	}
}

// Where returns the entries that meet a condition.
func (s Set) Where(wanted func(Entry) bool) (found Set) {
	for _, e := range s {
		if wanted(e) {
			found = append(found, e)
		}
	}
	return found
}

// Changed returns a copy in which change has seen each entry. Pass the result to [Set.With] if entries may have
// become empty, moved, or equal in their doubts.
func (s Set) Changed(change func(*Entry)) Set {
	s = slices.Clone(s)
	for i := range s {
		change(&s[i])
	}
	return s
}

// Within returns the parts of the entries that are in a span.
func (s Set) Within(ends windows.Span) Set { return s.Common(Set{{Ends: ends}}) }

// Common returns the parts of the entries that another set has too. They keep their own doubts.
func (s Set) Common(other Set) (parts Set) {
	others := other.Index()
	for _, e := range s {
		add := func(device string, spans windows.Spans) {
			for _, ends := range spans.Within(e.Ends) {
				parts = append(parts, Entry{Device: device, Ends: ends, Doubt: e.Doubt, Since: e.Since})
			}
		}

		if e.Device != "" {
			add(e.Device, others.of(e.Device))
			continue
		}
		for _, device := range others.devices {
			add(device, others.byDevice[device])
		}
	}

	slices.SortStableFunc(parts, byFirstEnd)
	return parts
}

// Without returns the parts of the entries that another set does not cover. An entry for all devices stays where
// the other set has only some devices.
func (s Set) Without(other Set) (parts Set) {
	others := other.Index()
	for _, e := range s {
		for _, ends := range windows.SpansOf(e.Ends).Without(others.of(e.Device).Within(e.Ends)...) {
			parts = append(parts, Entry{Device: e.Device, Ends: ends, Doubt: e.Doubt, Since: e.Since})
		}
	}

	slices.SortStableFunc(parts, byFirstEnd)
	return parts
}

// OnGrid returns the entries that have the end of a window. Cutting can leave entries between two ends.
func (s Set) OnGrid(grid Grid) Set {
	return s.Where(func(e Entry) bool { return e.Ends.Has(grid.NextEnd(e.Ends.After)) })
}

// Span returns the shortest span that covers all entries.
func (s Set) Span() (all windows.Span) {
	for _, e := range s {
		all = all.Join(e.Ends)
	}
	return all
}

// Devices returns the distinct values of Entry.Device in order.
func (s Set) Devices() (ids []string) {
	for _, e := range s {
		ids = append(ids, e.Device)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
