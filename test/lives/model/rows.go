package model

import (
	"fmt"
	"slices"
	"time"
)

// Key identifies a row. Its times are in UTC.
type Key struct {
	Group  string // the device or the site
	Window Span
}

func (k Key) String() string {
	return fmt.Sprintf("%s from %s to %s", k.Group, k.Window.From.Format(time.RFC3339), k.Window.To.Format(time.RFC3339))
}

// Totals are the aggregates of a row.
type Totals struct {
	Count int
	Sum   Number
}

func (t Totals) String() string { return fmt.Sprintf("n=%d v=%s", t.Count, t.Sum) }

func (t Totals) plus(o Totals) Totals { return Totals{t.Count + o.Count, t.Sum.Plus(o.Sum)} }

// Rows returns the table that a pipeline would have written if it had always had its present definition, and
// every reading had been punctual. Erased readings do not count.
func (h *Hub) Rows(name string) map[Key]Totals {
	p := h.Pipelines[name]
	rows := map[Key]Totals{}
	count := func(group string, at time.Time, t Totals) {
		key := Key{group, WindowOf(at, p.Window)}
		t.Sum = t.Sum.Times(p.Factor)
		rows[key] = rows[key].plus(t)
	}

	switch name {
	case Daily:
		if _, hasWriter := h.Pipelines[Hourly]; !hasWriter {
			break
		}
		for key, t := range h.Rows(Hourly) {
			count(key.Group, key.Window.To, t)
		}
	case Used:
		for _, s := range h.counterSteps() {
			count(s.device, s.at, Totals{1, Of(s.increase)})
		}
	default:
		for _, r := range h.inOrder() {
			group, v := r.Device, r.Edit(h.Due(r))
			if name == Sites {
				group = h.siteOf(p, r)
			}
			count(group, v.Time, Totals{1, v.Get(p.Field).Times(p.Tariff.PriceAt(v.Time))})
		}
	}
	return rows
}

// inOrder returns the readings that count, in the order of their event times. A late reading that is
// lost does not count, because no hub can know for which window it was.
func (h *Hub) inOrder() []Reading {
	readings := slices.DeleteFunc(slices.Clone(h.Readings), func(r Reading) bool {
		isLostAndLate := r.Lost && r.IsLate()
		return r.Erased || r.IsVoided() || isLostAndLate
	})
	slices.SortStableFunc(readings, func(a, b Reading) int { return h.Due(a).Time.Compare(h.Due(b).Time) })
	return readings
}
