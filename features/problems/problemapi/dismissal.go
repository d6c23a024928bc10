package problemapi

import (
	"slices"
	"time"

	"github.com/gemello/gemello/internal/warning"
)

// Signature says who has dismissed a problem, and when.
type Signature struct {
	By string    `json:"by,omitempty"` // hidden from limited users
	At time.Time `json:"at"`
}

// Dismissal records how bad a problem was when an operator dismissed it. It hides the problem only while the
// problem is no worse. When the problem improves, the dismissal shrinks with it, so that a relapse shows too.
type Dismissal struct {
	Signature
	Severity warning.Severity `json:"severity"`
	Affected int64            `json:"affected,omitempty"`
	Events   int64            `json:"events,omitempty"`
	Devices  []string         `json:"devices,omitempty"`
}

// Dismiss returns the dismissal of a problem as it is now.
func Dismiss(e *Entry, by Signature) Dismissal {
	return Dismissal{Signature: by, Severity: e.Severity, Affected: e.Affected, Events: e.Events, Devices: e.Devices}
}

// Covers reports whether a problem is no worse than what was dismissed.
func (d *Dismissal) Covers(e *Entry) bool {
	switch {
	case e.Severity.Rank() > d.Severity.Rank(), e.Affected > d.Affected:
		return false
	case e.Events > d.Events && e.Events >= 2*d.Events:
		return false
	case int64(len(d.Devices)) < d.Affected: // the IDs are only a sample, so the count decides
		return true
	}

	// One device may have recovered while another has failed.
	return !slices.ContainsFunc(e.Devices, func(id string) bool { return !slices.Contains(d.Devices, id) })
}

// Follow returns the dismissal that fits the present state of its problem, and whether that differs from d.
// The result is nil if the problem has become worse, or if e is nil because the problem has ended.
func (d *Dismissal) Follow(e *Entry) (next *Dismissal, changed bool) {
	if e == nil || !d.Covers(e) {
		return nil, true
	}

	// A count of recent events rises and falls all the time, and each change of a dismissal is a write.
	hasFewerEvents := e.Events < d.Events/2
	isMilder := e.Severity != d.Severity || e.Affected < d.Affected
	if !hasFewerEvents && !isMilder {
		return d, false
	}

	narrowed := Dismiss(e, d.Signature)
	if !hasFewerEvents {
		narrowed.Events = d.Events
	}
	return &narrowed, true
}
