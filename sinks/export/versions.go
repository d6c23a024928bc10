package export

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// selects describes a record in e.record, and reports whether the request's range and condition select it.
func (e *exporter) selects(partition int32, r *eventlog.Record) bool {
	at, record := r.Timestamp, &e.record
	if !e.Messages {
		record.Place, record.Time = newest.Place{Part: partition, Row: r.Offset}, at.UnixMilli()
		record.Key, record.Body = r.Key, r.Value
		newest.ReadHeaders(record, r.Headers)
	}

	inRange := (e.From.IsZero() || !at.Before(e.From)) && (e.To.IsZero() || at.Before(e.To))
	if e.Newest && record.Labeled {
		inRange = doubts.EndsBetween(e.From, e.To).HasMillis(record.Label.End.Millis())
	}

	selected := inRange && (e.Accept == nil || e.Accept(r))
	if selected && record.Labeled {
		e.ends = e.ends.Join(windows.Instant(record.Label.End))
	}
	return selected
}

// findVersions returns the index of the spans of the first pass. The progress stands still meanwhile.
func (e *exporter) findVersions(ctx context.Context, spans map[int32]span) (*newest.Index, error) {
	if !e.all.NeedsIndex() {
		return &newest.Index{}, nil
	}
	e.share = 0
	return newest.Resolve(func(_ *newest.Need, visit func(*newest.Record)) error {
		_, err := e.read(ctx, spans, func(*source) error {
			visit(&e.record)
			return nil
		})
		return err
	}, e.all, newest.Options{Explains: e.Doubts.Explains})
}

// hideReplaced makes the later passes leave out the rows that are replaced or withdrawn.
func (e *exporter) hideReplaced(ctx context.Context, spans map[int32]span) error {
	if _, err := e.read(ctx, spans, func(*source) error { return nil }); err != nil {
		return err
	}
	index, err := e.findVersions(ctx, spans)
	if err != nil {
		return err
	}
	e.hidden = *index
	e.warnOfRows(index)
	return nil
}

// warnOfReplaced warns if the export has written rows that are replaced or withdrawn.
func (e *exporter) warnOfReplaced(ctx context.Context, spans map[int32]span) error {
	e.done = 1
	index, err := e.findVersions(ctx, spans)
	if err != nil {
		return err
	}
	if index.Hidden > 0 {
		e.warn(warning.Coded{Code: "replacedRows", Message: fmt.Sprintf(
			"the export includes rows that were replaced or withdrawn (%d in all), so a window can count more than once; to leave them out, use --newest", index.Hidden)})
	}
	index.Moved, index.Presumed = 0, 0 // the export has those rows
	e.warnOfRows(index)
	return nil
}

// warnOfRows gives the warnings of an index, and the warning about the doubtful windows that the export covers.
func (e *exporter) warnOfRows(index *newest.Index) {
	reported := e.Doubts.Reported(doubts.Selection{Ends: e.ends})
	e.warn(e.Doubts.AddWarning(index.Warnings(e.Topic), reported)...)
}

func (e *exporter) warn(warnings ...warning.Coded) {
	for _, w := range warnings {
		if e.Warn != nil {
			e.Warn(w)
		}
	}
}
