package inspect

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// maxExplained bounds the queries of a pipeline that Why explains.
const maxExplained = 8

// Why explains the windows, left joins and analytic functions of a pipeline. The text covers one query
// after the other, and the other members are those of the first query. Of several plain windows, only
// the first is explained.
func (ins *Inspector) Why(ctx context.Context, name, key string, end time.Time) (pipelines.Why, error) {
	s, queries, err := ins.runner.Pipeline(ctx, name)
	if err != nil {
		return pipelines.Why{}, err
	}
	var at windows.Tick
	if !end.IsZero() {
		at = windows.TickOf(end)
	}
	var all, analytic []pipelines.Why
	for i, root := range queries {
		subject, q, ok := pipelines.SubjectOf(queries, i)
		if !ok || root.Part() > 0 || len(all)+len(analytic) == maxExplained || len(all) > 0 && q.Operator == nil && !q.InWindowList() && q.Window.Regular() {
			continue
		}
		w := ins.runner.Explain(ctx, &s, q, &subject, key, at)
		ins.runner.ExplainChains(ctx, &w, &s, root)
		if q.Waiting().Kind == sql.WaitsForOrder { // These come last, so that they do not displace a window.
			analytic = append(analytic, w)
			continue
		}
		// Only the last node of a query writes its rows to the output.
		if rowKey := key; w.Closed && q == root {
			if len(q.Keys) == 0 {
				rowKey = windowKey
			}
			if rowKey != "" {
				ins.findRow(ctx, &w, q, &s, rowKey)
			}
		}
		if len(all) == 0 {
			ins.explainCourse(ctx, &w, &s, q)
		}
		all = append(all, w)
	}
	if all = append(all, analytic...); len(all) == 0 {
		w := ins.runner.Explain(ctx, &s, queries[0], nil, key, at)
		if queries[0].KeepsState() {
			ins.runner.ExplainChains(ctx, &w, &s, queries[0])
		}
		return w, nil
	}
	for _, w := range all[1:] {
		all[0].Text += "\n" + w.Text
	}
	return all[0], nil
}

// windowKey is the key of rows whose group is the window alone.
const windowKey = "[]"

// explainCourse adds to the explanation of a window what the start or an edit of the pipeline means for it.
func (ins *Inspector) explainCourse(ctx context.Context, w *pipelines.Why, s *streams.Status, q *sql.Query) {
	if w.EndTime == "" {
		return
	}
	course := ins.Settings.Course(w.Pipeline)
	t, _ := ins.catalog.Compile(&s.Definition) // q is one of its queries
	skipped := course.Current.Partial[slices.IndexFunc(t.Plan, func(other *sql.Query) bool { return other.Hash() == q.Hash() })]
	hold, holds := q.Operator.(sql.Hold)
	switch began := ins.runner.Began(ctx, &s.Definition); {
	case course.From != nil && w.End < *course.From:
		w.Text += fmt.Sprintf("The window has no row, because the pipeline was started with the rows from %s on.\n", *course.From)
	case course.Current.SkipsPartial && skipped.Has(w.End):
		w.Partial = true
		w.Text += "The pipeline leaves this window out, because it was started in the past, and the log has only partial input for the window. " +
			"To compute the row from the history, run \"gemello pipeline repair\".\n"
	case q.Window == nil:
	case q.FixedWindow() == nil && w.End-q.Lookback() < began: // where a session began is not known any more
		w.Text += fmt.Sprintf("The window is partial if it began before the pipeline did: it lacks the records from before %s.\n", began)
	case q.FixedWindow() != nil && q.Window.Start(w.End)-(q.Lookback()-q.Reach()) < began:
		w.Partial = true
		w.Text += fmt.Sprintf("The window is partial: it began before the pipeline did, so it lacks the records from before %s. "+
			"To include them, run \"gemello pipeline repair\", or apply the pipeline with --restart and --from.\n", began)
	case holds && q.Window.Start(w.End)-hold.Valid < began:
		w.Text += fmt.Sprintf("HOLD cannot carry readings from before %s into the window, because the pipeline began then.\n", began)
	}
	if h := s.Handover; h != nil && w.End <= h.At {
		w.Text += fmt.Sprintf("The previous query writes this window, because the pipeline was changed with the switch time %s.\n", h.At)
	}
	if s.State == streams.StateCatchingUp {
		w.Text += fmt.Sprintf("The pipeline is catching up: %d%% is done, and %s are left.\n", s.CatchUp.Percent(), plural.Count(s.CatchUp.Left, "offset"))
	}
}
