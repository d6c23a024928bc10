package backup

import (
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// notePreviousRuns describes what a restore loses of an edit, because a backup has only the newest query.
//
// An edit without its input can wait for months. The restored pipeline would write nothing in that time, so
// the changed query takes over where the previous query stands, and marks the rows of its open windows.
func (at *position) notePreviousRuns(r *runAt) {
	edit, restored := &r.course.Current, &at.Course.Current
	if len(r.course.Previous) == 0 {
		return
	}
	if edit.After == nil || *edit.After <= windows.MinTick {
		at.lose("the rows that its previous query has yet to write")
		return
	}
	oldest := &r.course.Previous[0]
	reached := slices.Max(append([]windows.Tick{r.previousReached}, oldest.Written...))
	for _, t := range []*windows.Tick{oldest.After, edit.Seen} {
		if t != nil {
			reached = max(reached, *t)
		}
	}
	if edit.Expired == "" || r.previousReached <= windows.MinTick || reached >= *edit.After {
		at.lose("the rows up to %s that its previous query has yet to write", *edit.After)
		return
	}
	restored.After = &reached
	for query, span := range reach.PartialRows(r.topics.Plan, reached, *edit.After) {
		at.markRows(query, span)
	}
	at.lose("the open windows of its previous query and any unwritten rows up to %s (the changed query takes over then, instead of waiting until %s)", reached, *edit.After)
}

// keepMarks passes on the marks of a query that has lost state. Its rewind points have moved past the lost
// records, so the restored pipeline could not notice that loss.
func (at *position) keepMarks(r *runAt, query int, ids []string) {
	for _, partitions := range r.entries {
		for _, entry := range slices.Concat(partitions...) {
			if entry.Loss.At != 0 && slices.Contains(ids, entry.ID) {
				at.markRows(query, windows.UpTo(windows.Tick(entry.Loss.Until)))
			}
		}
	}
}

// markRows adds to the rows of a query that the restored pipeline marks.
func (at *position) markRows(query int, span windows.Span) {
	run := &at.Course.Current
	if run.Partial == nil {
		run.Partial = map[int]windows.Span{}
	}
	if earlier, ok := run.Partial[query]; ok {
		span.Until = max(span.Until, earlier.Until)
	}
	run.Partial[query] = span
}

// markReaders passes the losses of restored pipelines down their chains. A lost window may get no row at
// all, so its readers cannot rely on a marked row. Each definition must have a position.
func markReaders(defs []pipelines.Definition, positions map[string]*position, now time.Time) {
	type lostRows struct {
		writer, topic string
		rows          windows.Span
	}
	var losses []lostRows
	plans := map[string][]*sql.Query{}
	for _, d := range defs {
		at := positions[d.Name]
		queries, _ := pipelines.Compile(&d, true) // a pipeline that does not compile writes nothing
		plans[d.Name] = queries[:min(len(queries), len(at.Queries))]
		for i, q := range plans[d.Name] {
			if open := at.Queries[i].Open; open != nil && at.Course.Current.Partial[i].Until >= open.Until {
				rows := *open
				rows.Until = max(rows.Until, windows.TickOf(now)) // the earlier hub may have run until now
				losses = append(losses, lostRows{writer: d.Name, topic: q.Into, rows: rows})
			}
		}
	}
	for next := 0; next < len(losses); next++ {
		for _, d := range defs {
			for i, q := range plans[d.Name] {
				at, lost := positions[d.Name], losses[next]
				if !slices.Contains(at.Queries[i].Sources, lost.topic) {
					continue
				}
				if q.KeepsState() {
					at.holes = append(at.holes, settings.Hole{Span: lost.rows, Topic: lost.topic, Restored: now.UTC()})
					lost.rows.Until = reach.SwitchAfterLoss(q.Parts(), q.Parts(), lost.rows.Until, lost.rows.Until)
					at.markRows(i, windows.UpTo(lost.rows.Until))
					at.lose("the rows that pipeline %s had yet to write", lost.writer)
				}
				if !slices.ContainsFunc(losses, func(l lostRows) bool { return l.writer == lost.writer && l.topic == q.Into }) {
					losses = append(losses, lostRows{writer: lost.writer, topic: q.Into, rows: lost.rows})
				}
			}
		}
	}
}
