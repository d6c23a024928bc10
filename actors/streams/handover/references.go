package handover

import (
	"cmp"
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
		key, passed, timed := pipeline.ReferenceKey(d.Name, name), map[uint64]windows.Tick{}, false
		for _, core := range cores {
			for _, v := range streams.ReferencesOf(core.Checkpoint)[key] {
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

// noteDeletedVersions notes a gap for each reference that has lost a version which the rows after a
// time need. That happens if the new queries look further back than the old queries did.
func (st *Steerer) noteDeletedVersions(course *settings.Course, cores []streams.CommittedCore, name string, queries []*sql.Query, after windows.Tick) {
	for _, reference := range sql.JoinedReferences(queries) {
		upTo := windows.MinTick
		for _, core := range cores {
			if kept := streams.ReferencesOf(core.Checkpoint)[pipeline.ReferenceKey(name, reference)]; len(kept) > 0 && kept[0].Reached != 0 {
				upTo = max(upTo, kept[0].Reached)
			}
		}
		if reach.LongestLookback(queries) > 0 && upTo > reach.OldestNeeded(queries, after) {
			reach.NoteGap(course, st.Group.Now(), queries, "earlier versions of the reference data %s had been deleted, so the records up to %s were joined with a later version", reference, upTo)
		}
	}
}
