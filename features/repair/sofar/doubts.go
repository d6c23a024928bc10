package sofar

import (
	"context"
	"slices"

	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// addDoubts is step 4, for the windows of an output that have some ends.
//
// Most stored doubts do not apply, because the rows are computed from the present query and input. Two kinds do: readings
// that await a reread are the present input, and a source's loss that the owner has accepted needs no warning.
func (c *computation) addDoubts(ctx context.Context, open *openRows, o *graph.Output, ends windows.Span, in *inputs, found recompute.Findings) error {
	name := o.Pipeline.Name
	table, err := c.o.Doubts.Of(ctx, o.Topic)
	if err != nil {
		return err
	}

	var stored doubts.Set
	if at := slices.IndexFunc(table.Writers, func(w doubts.Writer) bool { return w.Pipeline == name }); at >= 0 {
		stored = table.Writers[at].Entries.Within(ends)
	}

	lacking := slices.Concat(found.Lacking, found.Marked).Changed(func(e *doubts.Entry) {
		missed := reasons.Reason{Code: e.Obstacle.Code, Subject: e.Obstacle.Subject} // without what it means for earlier rows
		e.Doubt = doubts.Doubt{State: doubts.Incomplete, Cause: reasons.Reason{Code: reasons.MarkedRows}, Obstacle: missed, Pipeline: name, Passing: true}
	})
	accepted := stored.Where(func(e doubts.Entry) bool { return e.Accepted && e.State == doubts.Incomplete })
	stale := stored.Where(func(e doubts.Entry) bool { return e.AwaitsReread() && e.Pipeline == name })
	inherited := in.inherited(o).Within(ends)
	unexplained := lacking.Without(accepted).Without(inherited.Where(func(e doubts.Entry) bool { return e.State != doubts.Pending }))

	if entries := doubts.Set(nil).With(o, slices.Concat(accepted, stale, inherited, unexplained).OnGrid(o)...); len(entries) > 0 {
		open.doubts = append(open.doubts, doubts.Writer{Layout: o.Layout, Pipeline: name, Label: rowid.Hash(name), Entries: entries, Open: true})
	}
	return nil
}

// inherited returns entries for the windows of an output that depend on doubtful rows of its sources.
func (in *inputs) inherited(o *graph.Output) (entries doubts.Set) {
	for _, topic := range o.Sources() {
		s := in.sources[topic]
		if s == nil {
			continue
		}

		for _, w := range s.doubts.Writers {
			own := s.doubts
			own.Writers = []doubts.Writer{w}
			reported := own.Reported(doubts.Selection{Ends: windows.AllTime()})

			isSettled := func(e doubts.Entry) bool { return e.State != doubts.Pending }
			entries = append(entries, o.Derive(topic, w.Layout, append(reported.Where(isSettled), pendingRows(&w, own.Now)...))...)
		}
	}
	return entries
}

// pendingRows returns the entries for those rows of a writer that await a repair, also if they are too new for a warning.
func pendingRows(w *doubts.Writer, now windows.Tick) doubts.Set {
	pending := w.Entries.Where(func(e doubts.Entry) bool { return e.IsOpen() && e.State == doubts.Pending })
	if w.Open {
		return pending
	}

	// The row of an open window is computed from the present input, and its repair is not due before the window closes.
	closed := pending.Within(windows.UpTo(now - w.Delay))
	return closed.Changed(func(e *doubts.Entry) { e.Since = max(e.Since, e.Ends.First()+w.Delay) })
}
