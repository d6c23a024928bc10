package history

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/features/history/amend"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/rewrite"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// rewriter implements pastsql.Rewriter.
type rewriter struct {
	rewrite.Rewriter
	p *hub.Parts

	deletions   *deletions.Store
	corrections *corrections.Store
	amendments  *amend.Service
	// Attach sets these fields before the node runs.
	job     func(context.Context)
	overlay history.Overlay
}

func (w *rewriter) Attach(job func(context.Context), overlay history.Overlay) {
	w.job, w.overlay = job, overlay
}

// lead runs the attached job, and the work that follows corrections, until ctx ends.
func (w *rewriter) lead(ctx context.Context) {
	var job sync.WaitGroup
	defer job.Wait()
	if w.job != nil {
		job.Go(func() { w.job(ctx) })
	}
	job.Go(func() { w.amendments.Lead(ctx) })
	w.Run(ctx)
}

// correct is the attached overlay, for the parts of the history that are created before Attach is called.
func (w *rewriter) correct(ctx context.Context, arrived windows.Span) (read history.Reread, err error) {
	if w.overlay != nil {
		read, err = w.overlay(ctx, arrived)
	}
	return read, err
}

// correctCopy is the overlay for the rows that the recorder copies from the log.
func (w *rewriter) correctCopy(ctx context.Context, arrived windows.Span) (history.Reread, error) {
	read, err := w.correct(ctx, arrived)
	if err != nil {
		return nil, err
	}

	set, err := w.corrections.Known()
	if set.MayHave(nil) {
		read = set.After(read)
	}
	return read, err
}

// announce stores the new edition first, which also makes this node see the pipelines of other nodes.
func (w *rewriter) announce(ctx context.Context, spans []recorder.DeviceSpan) error {
	if err := w.p.Actors.SharedSettings().Put(ctx, deletions.Edited()); err != nil {
		return err
	}
	return appendMarks(ctx, w.p, w.p.Past.Now().UnixMilli(), spans)
}

// NoteRemovals implements [pastsql.Rewriter].
func (w *rewriter) NoteRemovals(ctx context.Context, removals []pastsql.Removal) error {
	if err := w.p.Actors.SharedSettings().CatchUpShared(ctx); err != nil {
		return err
	}
	readers, err := importReaders(w.p)
	if err != nil {
		return err
	}

	var set marks.Set
	for i := range readers {
		r := &readers[i]
		for _, removal := range removals {
			if !r.Plan.ReadsField(removal.Field) {
				continue
			}

			m := markOf(r, recorder.DeviceSpan{Device: removal.Device, Span: removal.Times})
			m.Cause = reasons.ValuesRemoved
			if r.OwnTime { // only the query knows the event times
				m.Events = m.Events.Widen(r.Repair, r.Early)
			}
			set.Add(m)
		}
	}

	if list := set.Take(); len(list) > 0 {
		return w.p.Actors.Catalog.AppendMarks(ctx, list)
	}
	return nil
}

// RepairAdvice implements [pastsql.Rewriter]. A pipeline with the setting repair knows its outdated rows itself.
func (w *rewriter) RepairAdvice(changed windows.Span) (list []string) {
	all, _ := w.p.Actors.Catalog.Repairables() // the rewrite has reported the error
	oldest := time.UnixMilli(changed.FromMillis() - 1)
	for i := range all {
		r := &all[i]
		if !changed.IsZero() && r.Repair == 0 && slices.Contains(r.Sources, history.Devices) {
			list = append(list, fmt.Sprintf("pipeline %s may have rows from the old readings that it does not repair by itself; to correct them, run '%s'",
				r.Name, repairFrom(r.Name, oldest)))
		}
	}
	return append(list, w.p.Actors.Catalog.BeyondRepair()...)
}
