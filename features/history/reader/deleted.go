package reader

import (
	"context"
	"math"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// copiedParts returns the parts for the records that were copied to the history, and the time from
// which those records are complete.
//
// The log can still have records whose files were deleted. The manifest does not know their offsets, and
// a file that remains can overlap a deleted file in time. So the range is divided by time, and no record
// is read twice: the log supplies the period from its oldest record to the start of the history, and the
// files supply the periods before and after.
func (q *query) copiedParts(ctx context.Context) ([]history.Part, manifest.Begin, error) {
	fromFiles := func(f history.Filter) []history.Part {
		if q.manifest == nil || (f.From >= f.To && f.Table.IsZero()) {
			return nil
		}
		return q.fileParts(ctx, slices.DeleteFunc(filesFor(q.manifest, f), isImported), f)
	}
	begin := q.resumed.Begin
	if deleted := begin.Cause == manifest.SizeLimit || begin.Cause == manifest.Expired; !deleted || q.view == nil || q.filter.From >= begin.Time {
		return fromFiles(q.filter), begin, nil
	}
	older := &query{Reader: q.Reader, source: q.source, filter: q.filter.Within(math.MinInt64, begin.Time), view: q.view, corrected: q.corrected}
	parts, logBegin, err := older.logParts(ctx, q.resumed.Position.Next)
	if err != nil {
		return nil, begin, err
	}
	if len(parts) == 0 {
		return fromFiles(q.filter), begin, nil
	}
	sortParts(parts)
	q.fromLog = windows.SpanOfMillis(parts[0].Info().MinTime, begin.Time)
	before, after := q.filter.Within(math.MinInt64, q.fromLog.FromMillis()), q.filter.Within(q.fromLog.ToMillis(), math.MaxInt64)
	switch {
	case q.logHasEverything():
		begin = logBegin
	case q.view.Devices: // in a topic, the records that the log has deleted can have any timestamp
		begin.Time = min(begin.Time, logBegin.Time)
	}
	return slices.Concat(fromFiles(before), parts, fromFiles(after)), begin, nil
}

// logHasEverything reports whether the log still has all records that were ever copied to the history.
func (q *query) logHasEverything() bool {
	trimmed := slices.ContainsFunc(q.partitions(), func(p int32) bool { return q.view.Ranges[p].Start > 0 })
	return !trimmed && len(q.manifest.Positions) == 1 && q.manifest.Restarted == 0
}
