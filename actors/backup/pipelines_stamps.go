package backup

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// restoreStamps gives the restored pipelines new stamps, because a sink's database may have kept their rows.
func (r *restorer) restoreStamps(hasRows func(topic string) bool) error {
	values := r.settingValues()
	if err := r.noteDeletedPipelines(values, hasRows); err != nil {
		return err
	}

	for _, name := range r.Plan.pipelines {
		var d pipelines.Definition
		if json.Unmarshal(values[settings.Pipeline+name], &d) != nil {
			continue // the node reports the damaged definition
		}

		entries, err := restoredStamps(&d, values[settings.PipelineStamps+name], r.Plan.positions[name], hasRows, r.repeats, r.Now)
		if err != nil {
			return err
		}
		r.settings = append(r.settings, entries...)
	}
	return nil
}

// noteDeletedPipelines notes the rows that deleted pipelines have lost, for a new pipeline of the same name.
func (r *restorer) noteDeletedPipelines(values map[string][]byte, hasRows func(topic string) bool) error {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		name, isStamps := strings.CutPrefix(key, settings.PipelineStamps)
		if !isStamps || values[settings.Pipeline+name] != nil {
			continue
		}

		stamps := settings.ParseStamps(values[key])
		topics := slices.Concat(slices.Collect(maps.Keys(stamps.Written)), slices.Collect(maps.Keys(stamps.Meanings)))
		slices.Sort(topics)
		lost := slices.DeleteFunc(slices.Compact(topics), hasRows)
		if len(lost) == 0 {
			continue
		}

		// Newest also dates the deletion, so it moves only by a step.
		stamps.Advance(time.Time{})
		for _, topic := range lost {
			stamps.AddNote(settings.Note{Topic: topic, Ends: windows.UpTo(windows.TickOf(r.Now)), Cause: reasons.Restored})
		}

		e, err := stamps.Entry(name)
		if err != nil {
			return err
		}
		r.settings = append(r.settings, e)
	}
	return nil
}

// restoredStamps returns the stamps of a restored pipeline, given their value in the backup. That value and
// the pipeline's restored position may be nil. hasRows reports whether a result topic has outlasted the hub, and
// repeats has the topics that get rows twice.
func restoredStamps(d *pipelines.Definition, value []byte, at *position, hasRows func(topic string) bool, repeats map[string]bool, now time.Time) ([]settings.Entry, error) {
	queries, _ := pipelines.Compile(d, true) // a pipeline that does not compile writes nothing
	if !reach.HasLabels(queries) {
		return nil, nil
	}

	stamps := settings.ParseStamps(value)
	stamps.Advance(now)

	// A query that loses nothing keeps the stamp of its last run, with a newer version.
	run := settings.StampedRun{Queries: make([]rowid.Stamp, len(queries))}
	if n := len(stamps.Runs); n > 0 {
		copy(run.Queries, stamps.Runs[n-1].Queries)
	}
	lost := map[string]windows.Span{} // the ends of the windows that each topic lacks
	doubled := map[string]windows.Span{}
	for i, q := range queries {
		// No restore keeps the device log, and the earlier hub may have gone on writing until now.
		readsDevices := slices.ContainsFunc(sql.Leaves(q.Parts()), func(leaf *sql.Query) bool { return leaf.FromDevices })
		hasPartialRows := at != nil && at.Course.Current.Partial[i] != windows.Span{}
		countsTwice := at.rereads(i, func(topic string) bool { return repeats[topic] })
		if readsDevices || hasPartialRows || countsTwice { // the label keeps such a row from replacing a right one
			run.Queries[i] = rowid.Stamp{Missed: new(windows.TickOf(now))}
		}
		run.Queries[i].Version = stamps.Newest

		if q.FollowsWindow() {
			lost[q.Into] = lost[q.Into].Join(lostEnds(q, at.writtenUpTo(i), readsDevices || hasPartialRows, hasRows(q.Into), now))
		}
		if q.FollowsWindow() && countsTwice {
			doubled[q.Into] = doubled[q.Into].Join(lostEnds(q, at.writtenUpTo(i), true, true, now))
		}
	}

	stamps.AddNotes(settings.Note{Cause: reasons.Restored}, lost)
	stamps.AddNotes(settings.Note{Cause: reasons.CountedTwice}, doubled)
	stamps.Add(run, 0)

	e, err := stamps.Entry(d.Name)
	return []settings.Entry{e}, err
}

// lostEnds returns the ends of the windows that a restored query's topic lacks, or has only in part. The query had
// written the windows up to written at the backup. lostState says that its open windows are gone.
func lostEnds(q *sql.Query, written windows.Tick, lostState, hasRows bool, now time.Time) windows.Span {
	ends := windows.UpTo(windows.TickOf(now))
	if lostState {
		ends.Until = max(ends.Until, lastAffectedRow(q, ends.Until))
	}

	switch {
	case !hasRows: // a backup has no results
		return ends
	case lostState:
		ends.After = written
		return ends
	}
	return windows.Span{} // the query reads its open windows again
}

// writtenUpTo returns the time up to which a query had written its rows at the backup, or Unset if that is not
// known. The position may be nil.
func (at *position) writtenUpTo(query int) windows.Tick {
	switch {
	case at == nil || query >= len(at.Queries):
		return windows.Unset
	case at.Queries[query].Open != nil:
		return at.Queries[query].Open.After
	}
	return at.written[query]
}
