package state

import (
	"hash/fnv"
	"slices"
)

// Scan says that a persistent session has not been sent all retained messages of a subscription.
type Scan struct {
	Filter uint64 `json:"filter"`          // see FilterHash
	At     int64  `json:"at"`              // the backlog has the messages from this offset on
	After  string `json:"after,omitempty"` // the last topic that was sent
}

// FilterHash names a filter within its session. With the filters' texts, the scans of a large session would
// not fit into its record.
func FilterHash(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // never fails
	return h.Sum64()
}

// startScans stores the scans that a record begins, in place of earlier scans for its filters.
func (s *State) startScans(session *Session, r *Subscribe) {
	ended := map[uint64]bool{}
	for _, filter := range r.Remove {
		ended[FilterHash(filter)] = true
	}
	var begun []Scan
	for _, filter := range r.Scans {
		if !ended[filter] {
			ended[filter], begun = true, append(begun, Scan{Filter: filter, At: s.position})
		}
	}
	session.Scans = append(slices.DeleteFunc(session.Scans, func(sc Scan) bool { return ended[sc.Filter] }), begun...)
}
