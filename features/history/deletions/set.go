package deletions

import (
	"cmp"
	"slices"
	"sort"
)

// Deletion hides the past of a device and its modules.
type Deletion struct {
	Device string `json:"-"`
	// Through is the time of the newest row that is hidden, in Unix milliseconds.
	Through int64 `json:"through"`
	// Stamp is greater than the stamps of all earlier deletions. It is also about the time of the deletion,
	// so stamps still grow after a restore has lost the newest deletions.
	Stamp int64 `json:"stamp"`
	// Times has the encoded times of the hidden rows: see [Collector]. It is empty if they are not known.
	Times string `json:"times,omitempty"`
	// Hidden is a time from which no query has read the rows, or 0 if that is not known.
	Hidden int64 `json:"hidden,omitempty"`
}

// Set is an immutable set of deletions. The zero value is empty.
//
// Each file of the history has the stamp up to which deletions were applied to it, and only later
// deletions hide its rows. A row's time alone cannot decide, because readings that are imported after
// a deletion are older than the deletion, and must stay.
type Set struct {
	list     []Deletion // in the order of their stamps
	byDevice map[string]Deletion
}

// NewSet returns the set of some deletions, which must be of different devices.
func NewSet(all ...Deletion) Set {
	s := Set{slices.Clone(all), make(map[string]Deletion, len(all))}
	slices.SortFunc(s.list, func(a, b Deletion) int { return cmp.Compare(a.Stamp, b.Stamp) })
	for _, d := range all {
		s.byDevice[d.Device] = d
	}
	return s
}

// Stamp returns the stamp of the newest deletion, or 0.
func (s Set) Stamp() int64 {
	if len(s.list) == 0 {
		return 0
	}
	return s.list[len(s.list)-1].Stamp
}

// After returns the deletions with a greater stamp, oldest first. The caller must not change them.
func (s Set) After(stamp int64) []Deletion {
	return s.list[sort.Search(len(s.list), func(i int) bool { return s.list[i].Stamp > stamp }):]
}

// Has reports whether a device has a deletion.
func (s Set) Has(device string) bool { return s.byDevice[device].Stamp > 0 }

// Hides reports whether a row is deleted. purged is the stamp of the row's file, or 0 for a row of the log.
func (s Set) Hides(device []byte, time, purged int64) bool {
	d := s.byDevice[string(device)]
	return d.Stamp > purged && time <= d.Through
}
