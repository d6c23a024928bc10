package inspect

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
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

	list := ins.explainQueries(ctx, &s, queries, key, at)
	if len(list) == 0 {
		// No query has a node whose rows wait, so explain the pipeline by its first query.
		w := ins.runner.Explain(ctx, &s, queries[0], nil, key, at)
		if queries[0].KeepsState() {
			ins.runner.ExplainChains(ctx, &w, &s, queries[0])
		}
		return w, nil
	}

	first := list[0]
	for _, w := range list[1:] {
		first.Text += "\n" + w.Text
	}
	return first, nil
}

// explainQueries explains the queries whose rows wait for something. Analytic functions come last,
// so that they do not displace a window.
func (ins *Inspector) explainQueries(ctx context.Context, s *streams.Status, queries []*sql.Query, key string, at windows.Tick) []pipelines.Why {
	var list, analytic []pipelines.Why
	for i, root := range queries {
		if len(list)+len(analytic) == maxExplained {
			break
		}

		subject, q, waits := pipelines.SubjectOf(queries, i)
		isFirst := len(list) == 0
		switch {
		case !waits:
			// The query has no window, left join, pattern or analytic function.
			continue

		case root.Part() > 0:
			// The first part of a union stands for all parts.
			continue

		case !isFirst && isPlainWindow(q):
			// Only a query with rules of its own is worth a further explanation.
			continue
		}

		w := ins.runner.Explain(ctx, s, q, &subject, key, at)
		ins.runner.ExplainChains(ctx, &w, s, root)
		if q.Waiting().Kind == sql.WaitsForOrder {
			analytic = append(analytic, w)
			continue
		}

		// Only the last node of a query writes its rows to the output.
		mayHaveRow := w.Closed && q == root
		if rowKey := rowKeyOf(q, key); mayHaveRow && rowKey != "" {
			ins.findRow(ctx, &w, q, s, rowKey)
		}
		if isFirst {
			ins.explainCourse(ctx, &w, s, q)
		}
		list = append(list, w)
	}
	return append(list, analytic...)
}

// isPlainWindow reports whether a node that waits is a single tumbling or hopping window of a constant
// size, without HOLD.
func isPlainWindow(q *sql.Query) bool {
	return q.Operator == nil && !q.InWindowList() && q.Window.Regular()
}

// windowKey is the key of rows whose group is the window alone.
const windowKey = "[]"

// rowKeyOf returns the key of the row to look for, or "" if the query needs a key and the user gave none.
func rowKeyOf(q *sql.Query, given string) string {
	if len(q.Keys) == 0 {
		return windowKey
	}
	return given
}
