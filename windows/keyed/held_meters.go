package keyed

import (
	"bytes"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Groups that differ only in their labels, such as the tenant or the tariff, divide the readings of one meter among
// them. Each group has its own totals, and the meter has what connects one reading with the next:
//
//   - The step of a counter is taken from the meter's previous reading, whichever group has had it.
//   - A reading ends the validity of the meter's previous reading, so no time is counted in two groups.
//
// A meter is stored as a [heldGroup] without totals. The field encoded of each series has the key of the group with
// the last reading. A meter matters only while that reading is valid, and then that group is alive too. So meters are
// never due, and their timers only clean up.

// meterOf returns the meter of a row, or nil if groups have no labels. It takes the meter's held readings away from
// other groups, so call it before the row's own group is looked up.
func (h *Held) meterOf(row *stage.Row) *heldGroup {
	if h.labels == 0 {
		return nil
	}

	h.meterKey = windows.AppendTupleWithout(h.meterKey[:0], row.Key, h.labels)
	e, created := h.meters.Open(h.meterKey)
	if created {
		e.Value.series = h.newSeries()
	}
	h.meters.SetTimer(e, row.Time+max(h.valid, h.remember))

	for i := range h.plans {
		p, s := &h.plans[i], &e.Value.series[i]
		if p.kind == windows.LastValue || p.kind == windows.Increase || bytes.Equal(s.encoded, row.Key) {
			continue
		}

		if _, isReading := p.number(&row.Values[p.arg]); isReading {
			h.endReading(s.encoded, i, row.Time)
			s.encoded = append(s.encoded[:0], row.Key...)
		}
	}
	return &e.Value
}

// endReading ends the validity of the last reading of a group's series, if that group is still alive.
func (h *Held) endReading(key []byte, i int, at windows.Tick) {
	e := h.keys.Get(key)
	if e == nil {
		return
	}

	s := &e.Value.series[i]
	s.elapse(h.plans[i].kind, h.validFor(&e.Value, s.at, at))
	s.at = windows.Unset
}
