package recompute

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/timezone"
)

// New rules of a time zone can move the end of a window whose row is written. That row is an earlier row (see earlier.go)
// with two differences:
//
//   - It has only one successor, the window with the nearest end. With all windows that it overlaps, the last such row
//     would have to wait until the open window closes.
//   - Even a careful request withdraws it. Its successor is the same month or day, so the table loses no value.

// hasRevisedZone reports whether the output's rows may have ends that other zone rules have given them.
func (out *output) hasRevisedZone() bool {
	zone, hasZone := out.grid.Zone.(timezone.Zone)
	return hasZone && zone.WasRevised()
}

// movedEnd returns the present end of a row's window, and reports whether the row has another end.
func (out *output) movedEnd(label *rowid.Label) (end windows.Tick, moved bool) {
	isOwn := label.Branch == out.common.Branch && label.Shape == out.common.Shape
	if out.grid.Zone == nil || !isOwn {
		return label.End, false
	}

	before, after := out.endBefore(label.End), out.grid.EndFrom(label.End)
	if label.End-before < after-label.End {
		return before, true
	}
	return after, after != label.End
}

// hasMoved reports whether a row of the current query has an end that is none any more.
func (t *topic) hasMoved(label *rowid.Label) bool {
	if !t.hasIdentity(label) {
		return false
	}

	_, moved := t.outputs[label.Branch].movedEnd(label)
	return moved
}

// spares reports whether the piece keeps an earlier row only because it is careful.
func (r *repair) spares(t *topic, label *rowid.Label) bool {
	return r.piece.Careful && !t.hasMoved(label)
}
