package sinks

import (
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// incompleteLogInterval limits the log lines, because one loss can affect rows for as long as a window lasts.
const incompleteLogInterval = 10 * time.Minute

// countIncomplete returns how many of the records a pipeline has marked as incomplete. A device's
// message can have any header, and so does not count.
func countIncomplete(records []*Record) (n int64) {
	for _, r := range records {
		if eventlog.HeaderValue(r, device.HeaderIncomplete) != nil && eventlog.HeaderValue(r, routedHeader) == nil {
			n++
		}
	}
	return n
}

// reportIncompleteLocked warns of incomplete rows, because most destinations have no place for their mark.
// The count includes dead letters, which a retry may still deliver.
func (p *partition) reportIncompleteLocked(b heldBatch) {
	if b.incomplete == 0 {
		return
	}
	w, now := p.w, p.w.o.Now()
	w.status.Incomplete += b.incomplete
	w.status.IncompleteAt = now
	add(w.o.Meters.Incomplete, b.incomplete)
	if now.Sub(w.incompleteLogged) >= incompleteLogInterval {
		w.incompleteLogged = now
		w.o.Logger.Warn("a sink is passing on rows that a pipeline computed without some of its input; run gemello sink show for details",
			"partition", p.number, "before", b.next)
	}
}
