package handover

import (
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// referenceTimes returns when the joins over rows of windows and operators switched their versions,
// by the key of the reference. The new run may make those joins on other cores than the old run did.
func referenceTimes(cores []streams.CommittedCore, d *pipelines.Definition) map[string][]settings.ReferenceTime {
	all := map[string][]settings.ReferenceTime{}
	for _, name := range d.References.Names() {
		key := pipeline.ReferenceKey(d.Name, name)
		passed, timed := earliestPassed(cores, key)
		if !timed || len(passed) < 2 {
			continue // no such join has switched its version
		}

		for _, id := range slices.Sorted(maps.Keys(passed)) {
			all[key] = append(all[key], settings.ReferenceTime{ID: id, Passed: passed[id]})
		}
	}
	return all
}

// earliestPassed returns when the first core switched to each version of a reference, or 0 for a version
// without such a time. It also reports whether any version has a time.
func earliestPassed(cores []streams.CommittedCore, key string) (passed map[uint64]windows.Tick, timed bool) {
	passed = map[uint64]windows.Tick{}
	for _, core := range cores {
		for _, v := range streams.ReferencesOf(core.Checkpoint)[key] {
			hasTime := v.Passed != 0
			timed = timed || hasTime

			if known := passed[v.ID]; known == 0 || (hasTime && v.Passed < known) {
				passed[v.ID] = v.Passed
			}
		}
	}
	return passed, timed
}

// noteDeletedVersions notes a gap for each reference that has lost a version which the rows after a
// time need. That happens if the new queries look further back than the old queries did.
func (t *takeover) noteDeletedVersions(after windows.Tick) {
	queries := t.next.Plan
	for _, reference := range sql.JoinedReferences(queries) {
		key := pipeline.ReferenceKey(t.next.def.Name, reference)
		upTo := windows.MinTick
		for _, core := range t.cores {
			if kept := streams.ReferencesOf(core.Checkpoint)[key]; len(kept) > 0 && kept[0].Reached != 0 {
				upTo = max(upTo, kept[0].Reached)
			}
		}

		if reach.LongestLookback(queries) > 0 && upTo > reach.OldestNeeded(queries, after) {
			t.noteGap("earlier versions of the reference data %s had been deleted, so the records up to %s were joined with a later version", reference, upTo)
		}
	}
}
