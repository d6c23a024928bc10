package backup

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// restoreStamps gives the restored pipelines new stamps, because a sink's database may have kept their rows.
func (r *restorer) restoreStamps() error {
	values := r.settingValues()
	for _, name := range r.Plan.pipelines {
		var d pipelines.Definition
		if json.Unmarshal(values[settings.Pipeline+name], &d) != nil {
			continue // the node reports the damaged definition
		}

		entries, err := restoredStamps(&d, values[settings.PipelineStamps+name], r.Plan.positions[name], r.Now)
		if err != nil {
			return err
		}
		r.settings = append(r.settings, entries...)
	}
	return nil
}

// restoredStamps returns the stamps of a restored pipeline, given their value in the backup. That value and
// the pipeline's restored position may be nil.
func restoredStamps(d *pipelines.Definition, value []byte, at *position, now time.Time) ([]settings.Entry, error) {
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
	for i, q := range queries {
		// No restore keeps the device log, and the earlier hub may have gone on writing until now.
		readsDevices := slices.ContainsFunc(sql.Leaves(q.Parts()), func(leaf *sql.Query) bool { return leaf.FromDevices })
		hasPartialRows := at != nil && at.Course.Current.Partial[i] != windows.Span{}
		if readsDevices || hasPartialRows {
			run.Queries[i] = rowid.Stamp{Missed: new(windows.TickOf(now))}
		}
		run.Queries[i].Version = stamps.Newest
	}

	if at != nil {
		stamps.Holes = append(stamps.Holes, at.holes...)
	}
	stamps.Add(run, 0)

	e, err := stamps.Entry(d.Name)
	return []settings.Entry{e}, err
}
