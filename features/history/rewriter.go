package history

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/rewrite"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// rewriter implements pastsql.Rewriter.
type rewriter struct {
	rewrite.Rewriter
	p *hub.Parts
	// Attach sets these fields before the node runs.
	job     func(context.Context)
	overlay history.Overlay
}

func (w *rewriter) Attach(job func(context.Context), overlay history.Overlay) {
	w.job, w.overlay = job, overlay
	if w.Recorder == nil { // otherwise the keeper calls lead
		w.p.Lead(lead.Job{Name: "rereads", Run: w.lead, OnPartitionZero: true})
	}
}

// lead runs the attached job until ctx ends.
func (w *rewriter) lead(ctx context.Context) {
	var job sync.WaitGroup
	defer job.Wait()
	if w.job != nil {
		job.Go(func() { w.job(ctx) })
	}
	w.Run(ctx)
}

// correct is the attached overlay, for the parts of the history that are created before Attach is called.
func (w *rewriter) correct(ctx context.Context, arrived windows.Span) (read history.Reread, err error) {
	if w.overlay != nil {
		read, err = w.overlay(ctx, arrived)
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

func (w *rewriter) Followers() map[string][]string {
	readers, _ := importReaders(w.p) // the rewrite reports the error
	all := map[string][]string{}
	for i := range readers {
		all[readers[i].Name] = w.p.Actors.FieldsRead(&readers[i].Definition)[history.Devices]
	}
	return all
}

func (w *rewriter) RepairAdvice(changed windows.Span) (list []string) {
	all, _ := w.p.Actors.Catalog.Repairables() // the rewrite has reported the error
	oldest := time.UnixMilli(changed.FromMillis() - 1)
	for i := range all {
		r := &all[i]
		follows := r.Repair > 0 && w.p.Past.Now().Sub(oldest) <= r.Repair.Duration()
		if !changed.IsZero() && !follows && slices.Contains(r.Sources, history.Devices) {
			list = append(list, fmt.Sprintf("pipeline %s may have rows from the old readings that it does not repair by itself; to correct them, run 'gemello pipeline repair %[1]s --from %s'",
				r.Name, oldest.UTC().Format(time.RFC3339)))
		}
	}
	return append(list, w.p.Actors.Catalog.BeyondRepair()...)
}
