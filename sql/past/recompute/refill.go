package recompute

import (
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// Refill says that a requested repair has put all rows of some windows into a topic. A restore empties the
// result topics, so without refills only the first pipeline of a chain could get its past back.
type Refill struct {
	Began time.Time
	Ends  windows.Span
	Kept  windows.Spans // the exceptions
	// Partial are the ends that lack rows for good, because the history of a device was deleted.
	Partial windows.Spans
}

// Hole describes the rows that a topic has lost.
type Hole struct {
	Topic string
	Rows  windows.Span // their times
	Since int64        // in Unix milliseconds
}

// noteHole makes obstacles of the rows that a topic has lost, and has not got back since.
func (r *repair) noteHole(out *output, hole Hole) {
	add := func(why cause, rows windows.Spans) {
		for _, times := range rows {
			out.add(obstacle{cause: why, ends: out.query.Affected(times)}, r.ends)
		}
	}

	missing := windows.SpansOf(hole.Rows)
	beforeLoss := windows.Span{After: hole.Rows.After, Until: tickOf(hole.Since)}
	for _, refill := range r.o.Refills[hole.Topic] {
		if refill.Began.UnixMilli() < hole.Since { // its rows were lost too
			continue
		}

		refilled := windows.SpansOf(refill.Ends).Without(refill.Kept...)
		missing = missing.Without(refilled...)
		add(causeOf(incompleteSource, reasons.LostToDeletion), refill.Partial.Within(beforeLoss))
	}

	add(cause{kind: missingInput, reason: reasons.Reason{Code: reasons.NeedsRefill, Subject: hole.Topic}}, missing)
}
