package inspect

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// explainCourse adds to the explanation of a window what the start or an edit of the pipeline means for it.
func (ins *Inspector) explainCourse(ctx context.Context, w *pipelines.Why, s *streams.Status, q *sql.Query) {
	if w.EndTime == "" {
		return // the explanation is about no particular window
	}

	ins.explainStart(ctx, w, &s.Definition, q)

	if h := s.Handover; h != nil && w.End <= h.At {
		w.Text += fmt.Sprintf("The previous query writes this window, because the pipeline was changed with the switch time %s.\n", h.At)
	}
	if s.State == streams.StateCatchingUp {
		w.Text += fmt.Sprintf("The pipeline is catching up: %d%% is done, and %s are left.\n", s.CatchUp.Percent(), plural.Count(s.CatchUp.Left, "offset"))
	}
}

// explainStart adds whether the start of the pipeline has cost a window its row or a part of its input.
func (ins *Inspector) explainStart(ctx context.Context, w *pipelines.Why, d *pipelines.Definition, q *sql.Query) {
	course := ins.Settings.Course(w.Pipeline)
	place := slices.IndexFunc(ins.catalog.Plan(d), func(other *sql.Query) bool { return other.Hash() == q.Hash() })
	skipped := course.Current.Partial[place]
	began := ins.runner.Began(ctx, d)

	switch {
	case course.From != nil && w.End < *course.From:
		// The user has asked only for later rows.
		w.Text += fmt.Sprintf("The window has no row, because the pipeline was started with the rows from %s on.\n", *course.From)

	case course.Current.SkipsPartial && skipped.Has(w.End):
		// The backfill writes no row that it knows to be incomplete.
		w.Partial = true
		w.Text += "The pipeline leaves this window out, because it was started in the past, and the log has only partial input for the window. " +
			"To compute the row from the history, run \"gemello pipeline repair\".\n"

	case q.Window != nil:
		// The window is not left out, but may reach back to before the start.
		explainMissedInput(w, q, began)
	}
}

// explainMissedInput adds whether a window depends on records from before the pipeline began.
func explainMissedInput(w *pipelines.Why, q *sql.Query, began windows.Tick) {
	if q.FixedWindow() == nil {
		// The end of a session does not tell its start, so only the earliest possible input is known.
		if earliest := w.End - q.Lookback(); earliest < began {
			w.Text += fmt.Sprintf("The window is partial if it began before the pipeline did: it lacks the records from before %s.\n", began)
		}
		return
	}

	start := q.Window.Start(w.End)
	inputLookback := q.Lookback() - q.Reach()
	hold, holds := q.Operator.(sql.Hold)

	switch {
	case start-inputLookback < began:
		// The window, or an earlier step that feeds it, has missed records.
		w.Partial = true
		w.Text += fmt.Sprintf("The window is partial: it began before the pipeline did, so it lacks the records from before %s. "+
			"To include them, run \"gemello pipeline repair\", or apply the pipeline with --restart and --from.\n", began)

	case holds && start-hold.Valid < began:
		// The window has all of its own records, but an older reading may still have been valid at its start.
		w.Text += fmt.Sprintf("HOLD cannot carry readings from before %s into the window, because the pipeline began then.\n", began)
	}
}
