package recompute

import (
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// The owner can accept earlier rows, and a part of their successors can then come into doubt again. An earlier row is
// replaced whole or not at all, and so are the rows with which it shares a successor. The successors of all those rows
// are a bundle. A piece that wants one window of a bundle also adds the others, which it would otherwise skip.
//
// An earlier row that names no device may have counted any device, so its bundle is that of all devices.

// origin identifies the branch of an earlier query.
type origin struct{ branch, shape uint32 }

func originOf(label *rowid.Label) origin { return origin{label.Branch, label.Shape} }

// study finds the bundles of a topic, and the place of the device in the groups of each earlier query. Without that
// place, the row of a device that has no successor would seem to concern all devices.
func (r *repair) study(t *topic) error {
	if !r.skips(t, "", r.ends) {
		return nil
	}
	t.bundles, t.devicePlaces = map[origin]windows.Spans{}, map[origin]int{}

	// Withdrawn rows count too, so that a piece finds the same bundles when it is repeated after a crash.
	return r.eachEarlier(t, r.ends, func(_ *history.Row, label *rowid.Label) error {
		if label == nil || label.Loose {
			return nil
		}

		from := originOf(label)
		if place := r.placeOfDevice(t, r.groupOf(label)); place >= 0 {
			t.devicePlaces[from] = place
		}

		for _, out := range t.outputs {
			ends := out.successors(label)
			if !slices.Contains(t.bundles[from].Within(ends), ends) {
				t.bundles[from] = t.bundles[from].With(ends)
			}
		}
		return nil
	})
}

// bundleOf returns the bundle that has the output's successors of an earlier row.
func (out *output) bundleOf(label *rowid.Label) windows.Span {
	ends := out.successors(label)
	for _, bundle := range out.topic.bundles[originOf(label)] {
		if bundle.Overlaps(ends) {
			return bundle
		}
	}
	return ends
}

// refusal returns why the piece may not add all of the output's successors of an earlier row, or "".
func (r *repair) refusal(out *output, label *rowid.Label) reasons.Code {
	topic, device := out.topic.name, r.deviceOfSuccessors(out, label)
	if !r.skips(out.topic, device, out.successors(label)) {
		return ""
	}

	bundle := out.bundleOf(label)
	switch {
	case r.piece.Awaits.has(topic, device, bundle): // a later piece can succeed
		return reasons.OtherShape
	case !r.piece.Wants.has(topic, device, bundle):
		return reasons.AcceptedRows
	case r.ends != r.owned: // the edges never meet, so the bundle would be all of the accepted past
		return reasons.AcceptedRows
	}
	return ""
}

// leavesAlone reports whether an earlier row is none of the piece's business, and so is not worth a report.
func (r *repair) leavesAlone(t *topic, label *rowid.Label) bool {
	return !slices.ContainsFunc(t.outputs, func(out *output) bool {
		device := r.deviceOfSuccessors(out, label)
		return !r.skips(t, device, out.successors(label)) || r.piece.Wants.has(t.name, device, out.bundleOf(label))
	})
}

// noteJoined adds the successors of an earlier row to a set, if the piece adds them although it would skip some.
func (r *repair) noteJoined(t *topic, label *rowid.Label, joined *doubts.Builder) {
	for _, out := range t.outputs {
		device, ends := r.deviceOfSuccessors(out, label), out.successors(label)
		if r.skips(t, device, ends) && r.refusal(out, label) == "" {
			joined.Add(device, ends, doubts.Doubt{})
		}
	}
}
