package streams

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// This file has what the new run of an edit needs in order to recompute its state, and the warnings
// about what the hub no longer has.

// referenceNeed returns which input of a pipeline may be read again after a checkpoint.
func (c *pipelinesCore) referenceNeed(cp *recovery.Checkpoint, name string) pipelines.ReferenceNeed {
	need := pipelines.ReferenceNeed{Offset: cp.Offset, After: windows.MaxTick}
	for _, at := range (&committedCore{Checkpoint: cp}).entries(name) {
		need.Offset = min(need.Offset, at.Rewind)
	}
	// No edit switches before this watermark. That of the shuffle topic counts too, because an edit
	// of a pipeline that is suspended there takes over from where it has stopped.
	rn, plan, watermark := c.runner, c.source.plan.Load(), newestWatermark(cp, name)
	for _, shuffle := range rn.shuffleSources() {
		if shuffle == c.source {
			continue
		}
		for _, h := range shuffle.hosts() {
			if merged := newestWatermark(h.Committed(), name); merged > windows.MinTick {
				watermark = min(watermark, merged)
			}
		}
	}
	if course := plan.courses[name]; course != nil && course.Current.After != nil && (len(course.Previous) > 0 || !course.Current.Begun) {
		watermark = min(watermark, max(*course.Current.After, windows.MinTick)) // the new run is still recomputing
	}
	for i := range plan.pipelines {
		if d := &plan.pipelines[i]; d.Name == name {
			if queries, err := rn.compile(d, true); err == nil && slices.ContainsFunc(queries, (*sql.Query).KeepsState) {
				need.After = min(need.After, oldestNeeded(queries, watermark-1))
			}
		}
	}
	return need
}

// newestWatermark returns the greatest watermark of a pipeline's queries in a checkpoint, which may be
// nil. It returns MinTick if there is none.
func newestWatermark(cp *recovery.Checkpoint, name string) windows.Tick {
	newest := windows.MinTick
	if cp != nil {
		for _, at := range (&committedCore{Checkpoint: cp}).entries(name) {
			newest = max(newest, windows.Tick(at.Watermark))
		}
	}
	return newest
}

// referenceTimes returns when the joins over rows of windows and operators switched their versions,
// by the key of the reference. The new run may make those joins on other cores than the old run did.
func referenceTimes(cores []committedCore, d *pipelines.Definition) map[string][]settings.ReferenceTime {
	all := map[string][]settings.ReferenceTime{}
	for _, name := range d.References.Names() {
		key, passed, timed := pipeline.ReferenceKey(d.Name, name), map[uint64]windows.Tick{}, false
		for _, core := range cores {
			for _, v := range referencesOf(core.Checkpoint)[key] {
				if timed = timed || v.Passed != 0; passed[v.ID] == 0 || v.Passed != 0 && v.Passed < passed[v.ID] {
					passed[v.ID] = v.Passed
				}
			}
		}
		if !timed || len(passed) < 2 {
			continue
		}
		for id, at := range passed {
			all[key] = append(all[key], settings.ReferenceTime{ID: id, Passed: at})
		}
		slices.SortFunc(all[key], func(a, b settings.ReferenceTime) int { return cmp.Compare(a.ID, b.ID) })
	}
	return all
}

// gapShownFor is how long the status reports a gap after the rows that it affects were due.
const gapShownFor = 24 * time.Hour

// noteGap adds a warning to a course that the state of the queries could not be recomputed exactly.
func (rn *Runner) noteGap(course *settings.Course, queries []*sql.Query, format string, args ...any) {
	now := rn.Group.Now().UTC()
	addGap(course, settings.Gap{
		Text:  "the state of the pipeline could not be recomputed exactly at " + now.Format(time.RFC3339) + ": " + fmt.Sprintf(format, args...),
		Until: now.Add(longestLookback(queries).Duration() + gapShownFor),
	})
}

func addGap(course *settings.Course, gap settings.Gap) {
	const maxGaps = 8
	course.Gaps = append(course.Gaps[max(0, len(course.Gaps)-maxGaps+1):], gap)
}

// noteDeletedVersions notes a gap for each reference that has lost a version which the rows after a
// time need. That happens if the new queries look further back than the old queries did.
func (rn *Runner) noteDeletedVersions(course *settings.Course, cores []committedCore, name string, queries []*sql.Query, after windows.Tick) {
	for _, reference := range sql.JoinedReferences(queries) {
		upTo := windows.MinTick
		for _, core := range cores {
			if kept := referencesOf(core.Checkpoint)[pipeline.ReferenceKey(name, reference)]; len(kept) > 0 && kept[0].Reached != 0 {
				upTo = max(upTo, kept[0].Reached)
			}
		}
		if longestLookback(queries) > 0 && upTo > oldestNeeded(queries, after) {
			rn.noteGap(course, queries, "earlier versions of the reference data %s had been deleted, so the records up to %s were joined with a later version", reference, upTo)
		}
	}
}

// gapWarnings returns the gaps of a course that the status still reports.
func gapWarnings(course *settings.Course, now time.Time) (list []pipeline.Warning) {
	for _, gap := range course.Gaps {
		if now.Before(gap.Until) {
			list = append(list, pipeline.Warning{Kind: pipeline.SourceWarning, Message: gap.Text})
		}
	}
	return list
}
