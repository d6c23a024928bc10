package history

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// readableTimeout outlasts the transaction of a node that has stalled.
const readableTimeout = 30 * time.Second

// Unmarked returns the marks that the stored changes of the past have yet to write, as far as this node knows them.
// They may cover more than the marks that follow.
func (e *Exports) Unmarked() []marks.Dated { return e.unmarked() }

// unmarked leaves errors to the queries and pipelines, which report the settings that cannot be decoded.
func (w *rewriter) unmarked() (all []marks.Dated) {
	add := func(at int64, marksFor func(*catalog.Repairable) []marks.Mark) {
		readers, _ := importReaders(w.p)
		for i := range readers {
			all = append(all, marks.Dated{At: windows.TickOfMillis(at), Marks: marksFor(&readers[i])})
		}
	}

	set, _ := w.corrections.Known()
	for _, c := range set.Changes() {
		if !c.Announced {
			add(c.Time, func(r *catalog.Repairable) []marks.Mark { return marksOfChange(r, c, nil) })
		}
	}

	// A reread stores the times of each piece before it replaces the readings.
	if facts, _ := w.Facts.Known(history.Devices); !facts.Unannounced.IsZero() {
		at, spans := w.Facts.ChangedAt(history.Devices).UnixMilli(), []recorder.DeviceSpan{{Span: facts.Unannounced.Span()}}
		add(at, func(r *catalog.Repairable) []marks.Mark { return marksOf(r, at, spans) })
	}
	return all
}

// publishMarks returns when all nodes can read some marks. An open transaction of another writer hides them, and their
// change must keep the rows pending until then.
func publishMarks(ctx context.Context, p *hub.Parts, list []marks.Mark) error {
	if len(list) == 0 {
		return nil
	}
	if err := p.Actors.Catalog.AppendMarks(ctx, list); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, readableTimeout)
	defer cancel()
	topic := eventlog.RepairsTopic(p.Config.Hub).Name
	retry := pause.Backoff{First: 5 * time.Millisecond, Max: 250 * time.Millisecond}

	written, err := p.Log.PartitionOffsets(ctx, topic, 0)
	for present := written; err == nil && present.Stable < written.High; {
		if !retry.Wait(ctx) {
			return fmt.Errorf("a writer of the topic %s has not ended its transaction", topic)
		}
		present, err = p.Log.PartitionOffsets(ctx, topic, 0)
	}
	return err
}
