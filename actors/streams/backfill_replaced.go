package streams

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows/rowid"
)

// correctedSource returns a topic in which a backfill may meet several versions of a row, or "". The live
// pipeline cannot take back a version that it has counted, so only a repair gives the right totals.
func (rn *Runner) correctedSource(ctx context.Context, d *pipelines.Definition) string {
	t, _ := rn.topicsOf(d) // it was compiled before it was applied
	counting := slices.DeleteFunc(slices.Clone(t.plans[0]), func(q *sql.Query) bool { return !q.KeepsState() })
	origin := rn.Settings.Course(d.Name).Origin
	for _, leaf := range sql.Leaves(counting) {
		if leaf.FromDevices {
			continue
		}
		writers := rn.chains.Load().writersOf(leaf)
		if slices.ContainsFunc(writers, rn.rewrites) { // its rows may still be to come
			return leaf.Source
		}
		found, err := rn.findCorrection(ctx, leaf.Source, origin[leaf.Source])
		if found || (err != nil && len(writers) > 0) {
			return leaf.Source
		}
	}
	return ""
}

// rewrites reports whether an output writes windows that an earlier run of its pipeline has written.
func (rn *Runner) rewrites(o *output) bool {
	stamps := settings.ParseStamps(rn.Settings.Get(settings.PipelineStamps + o.def.Name))
	run := stamps.Of(o.run.Number)
	return o.index < len(run) && !run[o.index].Rewrites.IsEmpty()
}

// findCorrection reports whether a topic has a row from the offsets on that can replace another row. It
// returns an error if the topic is too long to read in time.
func (rn *Runner) findCorrection(ctx context.Context, topic string, offsets []int64) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, fieldTimeout)
	defer cancel()
	there, err := rn.log.Offsets(ctx, topic)
	if err != nil {
		return false, err
	}
	for p, offset := range offsets {
		found, err := rn.log.FirstMatch(ctx, topic, int32(p), offset, there[int32(p)].Stable, isCorrection)
		if found != nil || err != nil {
			return found != nil, err
		}
	}
	return false, nil
}

func isCorrection(r *eventlog.Record) bool {
	label, err := rowid.Parse(eventlog.HeaderValue(r, rowid.Header), r.Key)
	return err == nil && (label.Repaired || label.Rewritten || label.Revision > 0)
}
