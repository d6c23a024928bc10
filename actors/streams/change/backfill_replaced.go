package change

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows/rowid"
)

// correctedSource returns a topic in which a backfill may meet several versions of a row, or "". The live
// pipeline cannot take back a version that it has counted, so only a repair gives the right totals.
func (ed *Editor) correctedSource(ctx context.Context, d *pipelines.Definition) string {
	counting := slices.DeleteFunc(slices.Clone(ed.catalog.Plan(d)), func(q *sql.Query) bool { return !q.KeepsState() })
	origin := ed.Settings.Course(d.Name).Origin

	for _, leaf := range sql.Leaves(counting) {
		if leaf.FromDevices {
			continue // the messages of devices have no versions
		}

		hasWriter, rewrites := ed.runner.WriterOf(leaf)
		if rewrites {
			// The writer's corrections may still be to come.
			return leaf.Source
		}

		// If the search fails, assume corrections wherever a pipeline could have written them.
		found, err := ed.findCorrection(ctx, leaf.Source, origin[leaf.Source])
		if found || (err != nil && hasWriter) {
			return leaf.Source
		}
	}
	return ""
}

// findCorrection reports whether a topic has a row from the offsets on that can replace another row. It
// returns an error if the topic is too long to read in time.
func (ed *Editor) findCorrection(ctx context.Context, topic string, offsets []int64) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, inspect.FieldTimeout)
	defer cancel()

	there, err := ed.Log.Offsets(ctx, topic)
	if err != nil {
		return false, err
	}

	for p, offset := range offsets {
		found, err := ed.Log.FirstMatch(ctx, topic, int32(p), offset, there[int32(p)].Stable, isCorrection)
		if found != nil || err != nil {
			return found != nil, err
		}
	}
	return false, nil
}

func isCorrection(r *eventlog.Record) bool {
	label, err := rowid.Parse(eventlog.HeaderValue(r, rowid.Header), r.Key)
	return err == nil && label.IsCorrection()
}
