package model

import (
	"slices"
	"time"
)

// Correction is what the owner has done to a reading.
type Correction struct {
	ID   string
	Made time.Time
	// Field is empty if the whole reading is voided. Value is NULL if the field is voided.
	Field      string
	Value, Was Number
}

// IsVoided reports whether the owner has voided the whole reading.
func (r Reading) IsVoided() bool {
	return slices.ContainsFunc(r.Corrections, func(c Correction) bool { return c.Field == "" })
}

// Edit applies the reading's corrections to what a type makes of it.
func (r Reading) Edit(v Value) Value {
	read := v // each correction is about the driver's value, and the last one wins

	for _, c := range r.Corrections {
		isRenamed := read.Field != c.Field && read.Energy.Valid

		switch {
		case c.Field == "":
		case !isRenamed:
			v.Field, v.Energy = c.Field, c.Value
		case read.Energy == c.Was:
			v.Energy = c.Value
		default: // the unit may have changed with the name
			v.Energy = Number{}
		}
	}
	return v
}

// Chosen returns the indexes of the readings of a device that the hub dates from one time to another, inclusive.
func (h *Hub) Chosen(device string, first, last time.Time) (indexes []int) {
	for i, r := range h.Readings {
		isInRange := !r.Stored.Time.Before(first) && !r.Stored.Time.After(last)
		if r.Device == device && r.Exists() && isInRange {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// Correct adds a correction to some readings.
func (h *Hub) Correct(indexes []int, c Correction) {
	for _, i := range indexes {
		r := &h.Readings[i]
		c.Was = r.Stored.Energy
		r.Corrections = append(slices.Clip(r.Corrections), c)
		h.noteCorrected(*r, c.Made)
	}
}

// UndoCorrection takes a correction from all of its readings.
func (h *Hub) UndoCorrection(id string, now time.Time) {
	isUndone := func(c Correction) bool { return c.ID == id }

	for i, r := range h.Readings {
		if slices.ContainsFunc(r.Corrections, isUndone) {
			h.Readings[i].Corrections = slices.DeleteFunc(slices.Clone(r.Corrections), isUndone)
			h.noteCorrected(r, now)
		}
	}
}

func (h *Hub) noteCorrected(r Reading, now time.Time) {
	for _, t := range []time.Time{r.Stored.Time, h.Due(r).Time} {
		h.add(Event{Kind: InputChanged, At: now, Span: Instant(t), Device: r.Device, Batch: true})
	}
}
