package leader

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/table"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// topicID returns the ID of a topic, or "" if the topic does not exist.
func (s *Service) topicID(ctx context.Context, topic string) (string, error) {
	info, err := s.o.Log.Topic(ctx, topic)
	switch {
	case errors.Is(err, eventlog.ErrNoTopic):
		return "", nil
	case err != nil:
		return "", err
	}
	return hex.EncodeToString(info.ID[:]), nil
}

// lookAt reads what the topic of a table says about its rows. It looks for marked rows if the table is new, or
// withMarked is set. notes are those that the table is about to take.
func (s *Service) lookAt(ctx context.Context, t *tables.Table, notes []settings.Note, withMarked bool) (tables.Sight, error) {
	sight := tables.Sight{FirstRow: windows.Never}
	place, err := s.o.Past.AdmitRepair(ctx, true)
	if err != nil {
		return sight, err
	}
	defer place.Release()

	all, err := table.Summarize(ctx, place.Options.Reader, t.Topic, history.Filter{}, history.Always())
	if errors.Is(err, eventlog.ErrNoTopic) {
		return sight, nil
	}
	if err != nil {
		return sight, err
	}

	if all.Labeled > 0 {
		sight.FirstRow = windows.TickOfMillis(all.FirstEnd)
	}
	if kept, err := s.o.Past.Keeps(ctx, t.Topic); err == nil && kept.Longest() != pastsql.Forever { // else nothing expires
		sight.Keeps = windows.Ticks(kept.Longest())
	}

	if !t.Known {
		sight.Replaced, err = replacedAt(ctx, place.Options.Reader, t.Topic)
		if err != nil {
			return sight, err
		}
	}
	hasOtherEnds := slices.ContainsFunc(notes, func(n settings.Note) bool { return tables.HasOtherEnds(n.Cause) })
	if all.Labeled > 0 && hasOtherEnds {
		sight.FirstStart, err = firstStart(ctx, place.Options, t.Topic, sight.FirstRow)
		if err != nil {
			return sight, err
		}
	}

	if all.Flagged > 0 && (withMarked || !t.Known) {
		sight.Marked, err = markedRows(ctx, place.Options, t)
	}
	return sight, err
}

// firstStart returns [tables.Sight.FirstStart]. firstRow is in whole milliseconds.
func firstStart(ctx context.Context, o past.Options, topic string, firstRow windows.Tick) (start windows.Tick, _ error) {
	rows, err := table.Open(ctx, o.Reader, topic, history.Filter{Columns: history.Properties}, table.Options{
		Windows: windows.Between(firstRow, firstRow+windows.Millisecond), Withdrawn: true, MaxMemory: o.MaxMemory, Pace: o.Pace,
	})
	if err != nil {
		return 0, err
	}
	defer rows.Close()

	err = rows.Each(ctx, func(_ *history.Row, label *rowid.Label) error {
		if label != nil && (start == 0 || label.Start < start) {
			start = label.Start
		}
		return nil
	})
	if _, damaged := errors.AsType[*history.FileError](err); damaged { // queries report the file
		err = nil
	}
	return start, err
}

// replacedAt returns [tables.Sight.Replaced].
func replacedAt(ctx context.Context, reader history.Reader, topic string) (at windows.Tick, _ error) {
	snapshot, err := reader.Open(ctx, topic, history.Filter{From: 0, To: 1})
	if err != nil {
		return 0, err
	}
	defer snapshot.Close()

	losses, err := snapshot.Losses(ctx)
	for _, loss := range losses {
		if loss.Reason == reasons.LostWithTopic {
			at = max(at, loss.Arrived.Last())
		}
	}
	return at, err
}

// markedRows returns the rows of a table whose newest version is incomplete. A pipeline without the setting repair
// marks such rows only in their labels.
func markedRows(ctx context.Context, o past.Options, t *tables.Table) (doubts.Set, error) {
	rows, err := table.Open(ctx, o.Reader, t.Topic, history.Filter{Columns: history.Properties}, table.Options{
		Windows: history.Always(), MaxMemory: o.MaxMemory, Pace: o.Pace,
	})
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	writer := rowid.Hash(t.Pipeline)
	marked := doubts.Builder{Grid: t.Grid()}
	err = rows.Each(ctx, func(_ *history.Row, label *rowid.Label) error {
		if label != nil && label.Incomplete && label.Writer == writer {
			marked.Add(t.Layout.DeviceOf(label), windows.Instant(label.End), doubts.Doubt{})
		}
		return nil
	})

	if _, damaged := errors.AsType[*history.FileError](err); damaged { // queries report the file
		err = nil
	}
	return marked.Set(), err
}
