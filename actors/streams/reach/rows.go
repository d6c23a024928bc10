package reach

import (
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// RowWindow returns the window at whose ends all rows of a query are due, or nil.
func RowWindow(q *sql.Query) *windows.Window {
	for keepsTimes(q) {
		q = q.Reads()[0].Query
	}
	return q.FixedWindow()
}

// keepsTimes reports whether the rows of a step are due at the same times as those of its only input.
func keepsTimes(q *sql.Query) bool {
	if q.Window != nil || len(q.Reads()) != 1 {
		return false
	}
	return q.Operator == nil || q.Operator.Delay() == 0
}

// LastRowTime returns the latest time up to reached that a row of the queries can have.
func LastRowTime(queries []*sql.Query, reached windows.Tick) windows.Tick {
	last := windows.Unset
	for _, q := range queries {
		w := q.FixedWindow()
		if w == nil || reached == windows.Unset {
			return reached
		}
		last = max(last, w.PreviousEnd(w.FirstEnd(reached+1)))
	}
	return last
}

// ClosedBy returns a time that no window of the queries which a watermark has closed is later than. A window
// that includes its end is still open when the watermark is at that end, where meters tend to leave it.
func ClosedBy(queries []*sql.Query, watermark windows.Tick) windows.Tick {
	if watermark == windows.Unset || slices.ContainsFunc(queries, ExcludesEnd) {
		return watermark
	}
	return watermark - 1
}

// ExcludesEnd reports whether a query has a fixed window whose end belongs to the next window.
func ExcludesEnd(q *sql.Query) bool {
	w := q.FixedWindow()
	return w != nil && w.StartInclusive
}

// WritesAtWatermark reports whether no row of the queries is ever ahead of the watermark of its partition.
func WritesAtWatermark(queries []*sql.Query) bool {
	mayWriteAhead := func(q *sql.Query) bool { return q.FixedWindow() == nil || q.HasActor() }
	closesByKey := func(q *sql.Query) bool { return q.Window != nil && len(q.Over) > 0 }
	return !slices.ContainsFunc(queries, mayWriteAhead) && !slices.ContainsFunc(sql.Leaves(queries), closesByKey)
}

// TumblesOverRecords reports whether a query is one tumbling window over a source. All of its open
// state is on the cores of that source, with or without a shuffle.
func TumblesOverRecords(q *sql.Query) bool {
	readsOnlyRecords := q.IsLeaf() && q.Dedup == nil && len(q.Union) == 0
	tumbles := q.Window != nil && q.Window.Size <= q.Window.Hop
	return readsOnlyRecords && tumbles
}

// AfterActors returns the nodes that keep rows which an actor has emitted.
func AfterActors(queries []*sql.Query) (nodes []*sql.Query) {
	for _, q := range queries {
		for _, n := range q.Nodes() {
			keepsRows := n.Window != nil || n.Operator != nil
			if keepsRows && slices.ContainsFunc(n.Reads(), func(in sql.Input) bool { return in.Query.HasActor() }) {
				nodes = append(nodes, n)
			}
		}
	}
	return nodes
}

// HasLabels reports whether any of the queries writes rows with a label: see [sql.Query.FollowsWindow].
func HasLabels(queries []*sql.Query) bool {
	return slices.ContainsFunc(queries, (*sql.Query).FollowsWindow)
}
