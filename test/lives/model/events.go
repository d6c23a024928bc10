package model

import (
	"slices"
	"time"
)

// Kind says what an [Event] is.
type Kind int

// The kinds of events.
const (
	InputChanged Kind = iota // a reading came late, or was imported, corrected, undone or read again; or a site was backdated
	LateArrived              // a late reading arrived, which a pipeline without repair counts now
	TypeEdited               // the type was created, changed or deleted
	Reread                   // the owner has run a reread
	Edited                   // the definition of Table has changed
	Recreated                // the pipeline of Table was deleted during Gap
	Repaired                 // the owner has asked for a repair of Table
	Remedied                 // the owner has asked for a repair of the doubtful windows of Table
	Accepted                 // the owner has accepted the doubtful rows of Table
	Erased                   // the history of Device was deleted
	InputLost                // a log has deleted records that arrived during Gap, and that the hub may not have read
	Restored                 // the hub was restored, and may lack what arrived during Gap
	Resumed                  // the hub was restored from an exact backup, and lacks only what arrived during Gap
)

// Event is something that can change rows after their windows have begun.
type Event struct {
	Kind   Kind
	At     time.Time
	Span   Span   // the event times that it concerns
	Table  string // empty: all tables
	Device string // empty: all devices

	Batch        bool                        // of InputChanged: the owner has changed the reading, and not its device
	Gap          Span                        // of Recreated, InputLost, Restored and Resumed
	Before       Pipeline                    // of Edited
	PresentTwins bool                        // of Repaired
	Rows         map[string]map[Key]Totals   // of Erased and Accepted: the right tables at that moment
	Kept         map[string]map[Key][]Totals // of Accepted: the rows that differed from those, or were missing

	number int // the index in Hub.Events
}

// IsAfter reports whether e happened later than o.
func (e Event) IsAfter(o Event) bool { return e.number > o.number }

func (h *Hub) add(e Event) {
	e.number = len(h.Events)
	h.Events = append(h.Events, e)
}

// HasChangedSince reports whether anything that calls for a repair has happened after a time.
func (h *Hub) HasChangedSince(t time.Time) bool {
	return slices.ContainsFunc(h.Events, func(e Event) bool { return e.Kind != TypeEdited && e.At.After(t) })
}

// Last returns the newest event of a kind.
func (h *Hub) Last(kind Kind) (last Event, found bool) {
	for _, e := range h.Events {
		if e.Kind == kind {
			last, found = e, true
		}
	}
	return last, found
}
