package model

import (
	"reflect"
	"slices"
	"time"
)

// CanContinue reports whether the model knows what a hub has that is restored from a backup, and continues the history
// of h. Only readings may have changed since that backup, and the log must still have all that the backup needs.
func (h *Hub) CanContinue(backup *Hub, age time.Duration) bool {
	// The events of an earlier restore replace those that have followed its backup.
	isPrefix := len(h.Events) >= len(backup.Events) && slices.EqualFunc(h.Events[:len(backup.Events)], backup.Events, func(a, b Event) bool {
		return a.Kind == b.Kind && a.At.Equal(b.At)
	})
	isOfOtherThings := func(e Event) bool { return !slices.Contains([]Kind{InputChanged, LateArrived, Erased}, e.Kind) }
	if !isPrefix || slices.ContainsFunc(h.Events[len(backup.Events):], isOfOtherThings) {
		return false
	}

	hasSameDefinitions := reflect.DeepEqual([]any{h.Devices, h.Deleted, h.Pipelines, h.Tables}, []any{backup.Devices, backup.Deleted, backup.Pipelines, backup.Tables})
	isUnsettled := func(r Reading) bool { return r.Unsure || (r.Exists() && h.AwaitsReread(r)) }
	return hasSameDefinitions && age < h.Retention-Day && !slices.ContainsFunc(backup.Readings, isUnsettled)
}

// Continued is like [Hub.Resumed] for a hub that continues the history of h. That hub has the readings of h, and its
// tables must follow them.
func (h *Hub) Continued(backup *Hub, gap Span) *Hub {
	continued := backup.Clone()
	continued.Readings = slices.Clone(h.Readings)
	continued.add(Event{Kind: Resumed, At: gap.To, Span: Span{From: gap.From.Add(-Delay), To: gap.To}, Gap: gap})

	noteChange := func(r Reading) {
		continued.add(Event{Kind: InputChanged, At: gap.To, Span: Instant(r.Stored.Time), Device: r.Device, Batch: true})
	}
	find := func(in []Reading, r Reading) int {
		return slices.IndexFunc(in, func(o Reading) bool { return o.ID == r.ID && o.Delivered.Equal(r.Delivered) })
	}

	for i, r := range continued.Readings {
		at := find(backup.Readings, r)
		if at < 0 {
			continued.Readings[i].AfterBackup = true
		}

		hasOtherCorrections := len(r.Corrections) > 0
		if at >= 0 {
			hasOtherCorrections = !slices.Equal(r.Corrections, backup.Readings[at].Corrections)
		}
		continued.unlistedCorrections = continued.unlistedCorrections || hasOtherCorrections

		if at < 0 || hasOtherCorrections || r.Erased != backup.Readings[at].Erased {
			noteChange(r)
		}
	}

	for _, r := range backup.Readings {
		if wasUndone := find(h.Readings, r) < 0; wasUndone {
			noteChange(r)
		}
	}
	return continued
}

// HasUnlistedCorrections reports whether the history has other corrections than the hub lists. Whatever rewrites such
// a reading gives it the listed ones.
func (h *Hub) HasUnlistedCorrections() bool { return h.unlistedCorrections }
