package backup

import (
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// lostRows are rows that a topic lacks after a restore.
type lostRows struct {
	writer string // the pipeline at which the loss began
	topic  string
	rows   windows.Span
}

// restoredQuery is one query of a pipeline that has a position.
type restoredQuery struct {
	pipeline string
	at       *position
	index    int
	plan     *sql.Query
}

// markReaders passes the losses of restored pipelines down their chains. A lost window may get no row at
// all, so its readers cannot rely on a marked row. Each definition must have a position.
func markReaders(defs []pipelines.Definition, positions map[string]*position, now time.Time) {
	queries := restoredQueries(defs, positions)

	var losses []lostRows
	for _, q := range queries {
		if lost, ok := q.ownLoss(now); ok {
			losses = append(losses, lost)
		}
	}

	// The list grows during the loop. The loop ends, because a writer's loss is passed on to each topic once.
	for next := 0; next < len(losses); next++ {
		for _, q := range queries {
			if !slices.Contains(q.at.Queries[q.index].Sources, losses[next].topic) {
				continue
			}

			passed := q.loseInput(losses[next])
			known := slices.ContainsFunc(losses, func(l lostRows) bool { return l.writer == passed.writer && l.topic == passed.topic })
			if !known {
				losses = append(losses, passed)
			}
		}
	}
}

func restoredQueries(defs []pipelines.Definition, positions map[string]*position) (queries []restoredQuery) {
	for _, d := range defs {
		at := positions[d.Name]
		plans, _ := pipelines.Compile(&d, true) // a pipeline that does not compile writes nothing
		for i := range min(len(plans), len(at.Queries)) {
			queries = append(queries, restoredQuery{pipeline: d.Name, at: at, index: i, plan: plans[i]})
		}
	}
	return queries
}

// ownLoss returns the rows that the query loses with its state. It reports false if the backup expects no such loss.
func (q restoredQuery) ownLoss(now time.Time) (lostRows, bool) {
	open := q.at.Queries[q.index].Open
	marked := q.at.Course.Current.Partial[q.index]
	if open == nil || marked.Until < open.Until {
		return lostRows{}, false
	}

	rows := *open
	rows.Until = max(rows.Until, windows.TickOf(now)) // the earlier hub may have run until now
	return lostRows{writer: q.pipeline, topic: q.plan.Into, rows: rows}, true
}

// loseInput notes that a source of the query lacks rows, and returns what the query's own topic lacks as a result.
func (q restoredQuery) loseInput(input lostRows) lostRows {
	output := lostRows{writer: input.writer, topic: q.plan.Into, rows: input.rows}
	if !q.plan.KeepsState() { // its rows are missing, but never partial
		return output
	}

	output.rows.Until = lastAffectedRow(q.plan, input.rows.Until)
	q.at.markRows(q.index, windows.UpTo(output.rows.Until))
	q.at.lose("the rows that pipeline %s had yet to write", input.writer)
	return output
}
