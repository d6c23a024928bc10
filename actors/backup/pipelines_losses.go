package backup

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// deletedInput is the loss that both a backup and a restore can find.
const deletedInput = "whatever depends on the records that retention has deleted from topic %s"

// describeQuery returns the sources of a query, and the state that only those sources could rebuild.
func (s *positionSurvey) describeQuery(ctx context.Context, r *runAt, query int) (described queryState) {
	queries, _ := s.plan(r, query)
	q := queries[query]
	for _, leaf := range sql.Leaves(q.Parts()) {
		described.Sources = append(described.Sources, s.topicOf(leaf))
	}
	ids := s.idsOf(r, query)
	var open, fed, behind bool
	newest := windows.Unset
	for topic, partitions := range r.entries {
		for _, at := range slices.Concat(partitions...) {
			if slices.Contains(ids, at.ID) {
				open = open || at.OpenWindows > 0
				fed = fed || at.position > at.From
				behind = behind || at.Lane.Behind
				if !s.Catalog.IsShuffle(topic) {
					newest = max(newest, windows.Tick(at.MaxTs), windows.Tick(at.Watermark))
				}
			}
		}
	}
	if open {
		described.State = append(described.State, "its open windows")
	}
	if fed && slices.ContainsFunc(q.Nodes(), func(n *sql.Query) bool { return n.Dedup != nil || (n.Operator != nil && n.Actor() == nil) }) {
		described.State = append(described.State, "the open windows and earlier records that its operators keep")
	}
	if q.HasActor() && s.rowsWait(ctx, r) {
		described.State = append(described.State, "the rows that are waiting for its actors")
	}
	if behind || r.unread {
		described.State = append(described.State, "the input that it had not read at the backup")
	}
	if len(described.State) > 0 && newest > windows.MinTick {
		described.Open = new(windows.UpTo(reach.SwitchAfterLoss(q.Parts(), q.Parts(), newest, newest)))
		if _, times := s.written(r, query); len(times) > 0 {
			described.Open.After = slices.Min(times)
		}
	}
	return described
}

// idsOf returns the IDs that the parts of a query can have in checkpoints.
func (s *positionSurvey) idsOf(r *runAt, query int) []string {
	queries, _ := s.plan(r, query)
	return slices.Concat(pipelines.QueryIDs(&r.def, queries)[query], pipelines.QueryIDs(&r.def, r.topics.Plan)[query])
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

// keepsActorRows reports whether a query keeps the rows of an actor in a step that is not an actor.
func keepsActorRows(q *sql.Query) bool {
	return slices.ContainsFunc(reach.AfterActors(q.Parts()), func(n *sql.Query) bool { return n.Actor() == nil })
}

// noteLosses adds what a restore loses even if all of the user's topics remain.
func (s *positionSurvey) noteLosses(r *runAt, at *position) {
	at.Course.Current.Partial = maps.Clone(r.course.Current.Partial)
	for i, q := range r.topics.Plan {
		at.keepMarks(r, i, s.idsOf(r, i))
		described := &at.Queries[i]
		switch {
		case stampsOnRead(r), slices.ContainsFunc(described.Sources, func(topic string) bool { return !s.outlastsHub(topic) }):
			at.loseState(described)
			at.markPartial(i)
		case len(described.State) > 0 && keepsActorRows(q):
			at.lose("the rows that actors have emitted into its open windows")
			at.markPartial(i)
		}
		if q.Grace > 0 && at.Course.Current.Written[i] != windows.Unset {
			at.lose("later revisions of the windows up to %s", at.Course.Current.Written[i])
		}
	}
	at.notePreviousRuns(r)
}

func (at *position) lose(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(at.Lost, text) {
		at.Lost = append(at.Lost, text)
	}
}

func (at *position) loseState(q *queryState) {
	for _, text := range q.State {
		at.lose("%s", text)
	}
}

// markPartial makes the restored pipeline mark the rows that depend on the state of a query.
func (at *position) markPartial(query int) {
	if open := at.Queries[query].Open; open != nil {
		at.markRows(query, *open)
	}
}

// keepsState reports whether a query over a topic had state.
func (at *position) keepsState(topic string) bool {
	return slices.ContainsFunc(at.Queries, func(q queryState) bool { return len(q.State) > 0 && slices.Contains(q.Sources, topic) })
}

// warnings returns what a backup says about one pipeline. remote says that the log can outlast the hub.
func (at *position) warnings(name string, remote bool) (list []string) {
	elsewhere := position{Lost: slices.Clone(at.Lost)}
	for i := range at.Queries {
		elsewhere.loseState(&at.Queries[i])
	}
	for i, text := range elsewhere.Lost {
		if remote && i >= len(at.Lost) {
			text += ", unless you restore on the same Kafka cluster"
		}
		list = append(list, fmt.Sprintf("in a restore, pipeline %s loses %s", name, text))
	}
	if at.Inexact {
		list = append(list, fmt.Sprintf("the position of pipeline %s is incomplete, so a restore may repeat its rows; create another backup when the pipeline is running", name))
	}
	return list
}

// repeatWarning returns what a backup says about all pipelines that have a position in a topic.
func repeatWarning(names []string, remote bool) []string {
	if len(names) == 0 {
		return nil
	}
	text := "these pipelines repeat all of their rows if you copy their source topics to the restored hub: "
	if remote {
		text = "on the same Kafka cluster, these pipelines continue at their positions, but repeat any rows that they write after this backup began, " +
			"so that sinks and other pipelines get those rows twice: "
	}
	return []string{text + strings.Join(names, ", ")}
}
