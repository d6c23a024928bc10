package backup

import (
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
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
			reach.NoteLostWindows(&stamps, queries, d.Late, windows.TickOf(backedUp), windows.TickOf(now))

			e, err := stamps.Entry(d.Name)
			if err != nil {
				return nil, err
			}
			entries = append(entries, e)
		}

		if gaps := doubtsAboutState(queries, backedUp, now); len(gaps) > 0 {
			e, err := withGaps(d.Name, stored.Get(settings.PipelineCourse+d.Name), gaps...)
			if err != nil {
				return nil, err
			}
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// doubtsAboutState returns the doubts about the rows without windows that depend on earlier input.
func doubtsAboutState(queries []*sql.Query, backedUp, now time.Time) (gaps []settings.Gap) {
	if topics := topicsOf(queries, (*sql.Query).HasActor); len(topics) > 0 {
		gaps = append(gaps, actorsLack(topics, backedUp, now))
	}

	// A join, for example, can report that a lost message never came.
	looksBack := func(q *sql.Query) bool { return q.KeepsState() && !q.FollowsWindow() && !q.HasActor() }
	if topics := topicsOf(queries, looksBack); len(topics) > 0 {
		gap := doubt(topics, windows.Since(windows.TickOf(backedUp)),
			"rows that depend on messages from %s to %s may be wrong, because the hub was restored from a backup", timeText(backedUp), timeText(now))
		gap.Until = now.Add(reach.LongestLookback(queries).Duration() + lostRowsShownFor).UTC()
		gaps = append(gaps, gap)
	}
	return gaps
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
