package backup

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// describeQuery returns the sources of a query, and the state that only those sources could rebuild.
func (s *positionSurvey) describeQuery(ctx context.Context, r *runAt, query int) (described queryState) {
	queries, _ := s.runningPlan(r, query)
	q := queries[query]
	for _, leaf := range sql.Leaves(q.Parts()) {
		described.Sources = append(described.Sources, s.Catalog.SourceTopic(leaf))
	}

	progress := s.progressOf(r, query)
	if progress.hasOpenWindows {
		described.State = append(described.State, "its open windows")
	}
	if progress.hasRead && slices.ContainsFunc(q.Nodes(), keepsRecords) {
		described.State = append(described.State, "the open windows and earlier records that its operators keep")
	}
	if q.HasActor() && s.rowsWait(ctx, r) {
		described.State = append(described.State, "the rows that are waiting for its actors")
	}
	if progress.behind || r.unread {
		described.State = append(described.State, "the input that it had not read at the backup")
	}

	// The state affects the unwritten rows, up to the last row that the newest record can reach.
	if len(described.State) > 0 && progress.newest > windows.MinTick {
		open := windows.UpTo(lastAffectedRow(q, progress.newest))
		if _, times := s.written(r, query); len(times) > 0 {
			open.After = slices.Min(times)
		}
		described.Open = &open
	}
	return described
}

// queryProgress sums up the checkpoints of a query. Each flag is set if it is true of any partition.
type queryProgress struct {
	hasOpenWindows bool
	hasRead        bool
	behind         bool
	newest         windows.Tick // the latest time that the query has reached in a source, or Unset
}

func (s *positionSurvey) progressOf(r *runAt, query int) queryProgress {
	ids := s.idsOf(r, query)
	sum := queryProgress{newest: windows.Unset}

	for topic, partitions := range r.entries {
		for _, entry := range slices.Concat(partitions...) {
			if !slices.Contains(ids, entry.ID) {
				continue
			}

			sum.hasOpenWindows = sum.hasOpenWindows || entry.OpenWindows > 0
			sum.hasRead = sum.hasRead || entry.next > entry.From
			sum.behind = sum.behind || entry.Lane.Behind
			if !s.Catalog.IsShuffle(topic) {
				sum.newest = max(sum.newest, timeReached(entry.PipelineClock))
			}
		}
	}
	return sum
}

// idsOf returns the IDs that the parts of a query can have in checkpoints.
func (s *positionSurvey) idsOf(r *runAt, query int) []string {
	queries, _ := s.runningPlan(r, query)
	return slices.Concat(pipelines.QueryIDs(&r.def, queries)[query], pipelines.QueryIDs(&r.def, r.compiled.Plan)[query])
}

// rowsWait reports whether rows wait for an actor of a run. A core that does not answer may have such rows.
func (s *positionSurvey) rowsWait(ctx context.Context, r *runAt) bool {
	ctx, cancel := context.WithTimeout(ctx, positionsTimeout)
	defer cancel()

	for topic, partitions := range r.entries {
		waits, err := fanout.Collect(ctx, int32(len(partitions)), func(ctx context.Context, p int32) (bool, error) {
			return s.Pipelines.RowsWaitForActors(ctx, r.def.Name, topic, p)
		})
		if err != nil || slices.Contains(waits, true) {
			return true
		}
	}
	return false
}

// keepsRecords reports whether a step of a query keeps earlier records. Actors do not count, because a backup
// has their state.
func keepsRecords(step *sql.Query) bool {
	return step.Dedup != nil || (step.Operator != nil && step.Actor() == nil)
}

// keepsActorRows reports whether a query keeps the rows of an actor in a step that is not an actor.
func keepsActorRows(q *sql.Query) bool {
	return slices.ContainsFunc(reach.AfterActors(q.Parts()), func(n *sql.Query) bool { return n.Actor() == nil })
}

// lastAffectedRow returns the time of the last row of a query that is partial if the input up to a time is lost.
func lastAffectedRow(q *sql.Query, lostUntil windows.Tick) windows.Tick {
	return reach.SwitchAfterLoss(q.Parts(), q.Parts(), lostUntil, lostUntil)
}
