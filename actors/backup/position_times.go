package backup

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// cut makes step 2 of [position], and returns the time after which the restored query writes its rows
// on a partition without a start.
func (s *positionSurvey) cut(ctx context.Context, r *runAt, query int, at *position) (windows.Tick, error) {
	q := r.compiled.Plan[query]
	writer, times := s.written(r, query)

	switch {
	case len(times) == 0: // the rows go by offsets alone
		return windows.Unset, nil
	case !slices.ContainsFunc(at.Queries[query].Sources, s.outlastsHub): // no input is read again
		return windows.Unset, nil
	case !s.Catalog.IsShuffle(writer): // each existing partition keeps its own time in its start
		return slices.Max(times), nil
	case q.HasActor() && !keepsActorRows(q): // the state of each key says which rows the actor has had
		return slices.Min(times), nil
	}

	// A restore may move a key to any shuffle partition, so all partitions must have written up to one time.
	oldest, newest := slices.Min(times), slices.Max(times)
	_, err := s.awaitRun(ctx, r.def, func(later *runAt) bool {
		if _, times := s.written(later, query); len(times) > 0 {
			oldest = slices.Min(times)
		}
		return oldest >= newest
	})
	if oldest < newest {
		at.lose("some rows up to %s, which a suspended or slow partition had not written", newest)
	}
	return newest, err
}

// written returns the topic whose cores write the rows of a query, and for each of these cores the time
// up to which all rows are written. It returns no times for a query whose rows go by offsets alone.
func (s *positionSurvey) written(r *runAt, query int) (writer string, times []windows.Tick) {
	queries, writer := s.runningPlan(r, query)
	query -= queries[query].Part() // the first part stands for the whole query
	q := queries[query]

	hasWindow := slices.ContainsFunc(q.Nodes(), func(n *sql.Query) bool { return n.Window != nil })
	if !q.HasOperator() && !hasWindow {
		return writer, nil
	}

	id := pipelines.OutputIDs(&r.def, queries)[query]
	for p, list := range r.entries[writer] {
		written := windows.Unset
		if i := slices.IndexFunc(list, func(at queryAt) bool { return at.ID == id }); i >= 0 {
			written = writtenAt(q, windows.Tick(list[i].Watermark))
		}

		// The run may still be catching up after an earlier restore.
		if earlier := r.duty(writer, p).Restored.Written; query < len(earlier) {
			written = max(written, earlier[query])
		}
		times = append(times, written)
	}
	return writer, times
}

// writtenAt returns the time up to which a query has written all rows at a watermark, or Unset.
func writtenAt(q *sql.Query, watermark windows.Tick) windows.Tick {
	if watermark <= windows.MinTick {
		return windows.Unset
	}

	// A record may still have the time of the watermark. So a window that ends there has closed only if
	// it does not include its end.
	closed := watermark - 1
	if w := reach.RowWindow(q); w != nil && w.StartInclusive {
		closed = watermark
	}
	return reach.LastRowTime([]*sql.Query{q}, closed)
}

// runningPlan returns the plan by which a query runs, and the topic whose cores write the query's rows.
func (s *positionSurvey) runningPlan(r *runAt, query int) (queries []*sql.Query, writer string) {
	queries = r.compiled.Plan
	source := s.Catalog.SourceTopic(queries[query].First())

	needsMerging := queries[query].Shuffles() || len(r.entries[source]) > 1
	if needsMerging && r.compiled.Unmergeable == nil {
		queries = r.compiled.MergingPlan
	}

	if queries[query].Shuffles() {
		return queries, r.compiled.Shuffle.Name
	}
	return queries, source
}
