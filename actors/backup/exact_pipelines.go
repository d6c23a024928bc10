package backup

import (
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// resumedPipelines returns the settings for step 4 of [Resume].
func resumedPipelines(stored *settings.Settings, backedUp, now time.Time) (entries []settings.Entry, err error) {
	definitions, _, err := stored.Pipelines()
	if err != nil {
		return nil, err
	}

	for i := range definitions {
		d := &definitions[i]
		queries, _ := pipelines.Compile(d, true) // a pipeline that does not compile writes nothing

		if reach.HasLabels(queries) {
			stamps := settings.ParseStamps(stored.Get(settings.PipelineStamps + d.Name))
			raiseVersions(&stamps, len(queries), now)
			noteLostWindows(&stamps, d, queries, backedUp, now)

			e, err := stamps.Entry(d.Name)
			if err != nil {
				return nil, err
			}
			entries = append(entries, e)
		}

		if topics := topicsOf(queries, (*sql.Query).HasActor); len(topics) > 0 {
			e, err := withGaps(d.Name, stored.Get(settings.PipelineCourse+d.Name), actorsLack(topics, backedUp, now))
			if err != nil {
				return nil, err
			}
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// raiseVersions makes the rows of all runs newer than those that a database has kept of the lost hub.
func raiseVersions(stamps *settings.Stamps, queries int, now time.Time) {
	if len(stamps.Runs) == 0 { // an earlier release has stored the pipeline
		stamps.Runs = []settings.StampedRun{{Queries: make([]rowid.Stamp, queries)}}
	}

	for _, run := range stamps.Runs {
		stamps.Advance(now)
		for i := range run.Queries {
			run.Queries[i].Version = stamps.Newest
		}
	}
}

// noteLostWindows puts the windows in doubt that were open at some time between the backup and now. Labels would
// not be enough, because a window whose input is all lost gets no row.
func noteLostWindows(stamps *settings.Stamps, d *pipelines.Definition, queries []*sql.Query, backedUp, now time.Time) {
	lost := map[string]windows.Span{}
	for _, q := range queries {
		if !q.FollowsWindow() {
			continue
		}

		first := windows.TickOf(backedUp)
		if slices.ContainsFunc(sql.Leaves(q.Parts()), func(leaf *sql.Query) bool { return leaf.Timestamp != nil }) {
			first -= min(d.Late, d.OutOfOrder) // a window waits that long for its readings
		}

		last := max(windows.TickOf(now), lastAffectedRow(q, windows.TickOf(now)))
		lost[q.Into] = lost[q.Into].Join(windows.Between(first, last))
	}

	addNotes(stamps, lost, reasons.Restored)
}
