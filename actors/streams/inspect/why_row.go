package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// findRowTimeout bounds the search for one row on its topic.
const findRowTimeout = 5 * time.Second

// recentlyClosed is how far behind the watermark a window may end whose rows are perhaps still
// on their way.
const recentlyClosed = 5 * windows.Second

// errRowFound ends a search.
var errRowFound = errors.New("found")

// findRow puts in front of an explanation whether a closed window has a row for a key,
// and where it lies.
func (ins *Inspector) findRow(ctx context.Context, w *pipelines.Why, q *sql.Query, s *streams.Status, key string) {
	topic := q.Into
	end := q.Column("System.Timestamp()", "System.WindowEnd()")
	if end == "" {
		w.Text += fmt.Sprintf("The row cannot be looked up, because the rows in %s do not contain the end of their window. Add System.Timestamp() to the SELECT list.\n", topic)
		return
	}

	// Several windows of a list can end at the same time.
	if q.InWindowList() && !rowsNameWindow(q) {
		w.Text += fmt.Sprintf("The row cannot be looked up, because the rows in %s do not name their window. Use Window('id', …), and add System.Window().Id to the SELECT list.\n", topic)
		return
	}

	ctx, cancel := context.WithTimeout(ctx, findRowTimeout)
	defer cancel()
	part, err := ins.searchRow(ctx, w, q, s, key, end)

	// The row of a window that has just closed may not be committed yet.
	absent := w.Row == nil && err == nil
	justClosed := w.Mark-w.End < recentlyClosed
	if absent && justClosed && pause.For(ctx, 2*ins.Group.CommitEvery) {
		part, err = ins.searchRow(ctx, w, q, s, key, end)
	}

	switch {
	case w.Row != nil:
		// A row counts even if the search for its later revisions has failed.
		w.Text = foundRowText(topic, w.Row) + w.Text

	case err != nil:
		// The row may be among the records that were not read.
		w.Text += fmt.Sprintf("The search for the row did not finish: %v. To look for the row yourself, run: %s\n", err, shellword.Gemello("tail", "--from", "start").Operands(topic))

	default:
		w.Text = missingRowText(q, part, key) + w.Text
	}
}

// rowsNameWindow reports whether the rows of a query have a column with the ID of their window.
func rowsNameWindow(q *sql.Query) bool {
	_, named := q.WindowID()
	return named && q.WindowIDColumn() != ""
}

// foundRowText says where the row of a window is.
func foundRowText(topic string, row *pipelines.RowPlace) string {
	text := "The window produced a row"
	if row.Records > 0 {
		text += " from " + plural.Count(row.Records, "record")
	}
	return fmt.Sprintf("%s: topic %s, partition %d, offset %d.\n", text, topic, row.Partition, row.Offset)
}

// missingRowText lists the possible reasons why a partition has no row for a window.
func missingRowText(q *sql.Query, part int32, key string) string {
	why := q.Waiting().NoRow
	if q.Having != nil {
		why += ", or HAVING filtered the row out"
	}

	withKey := ""
	if len(q.Keys) > 0 {
		withKey = fmt.Sprintf(" with the key %q", key)
	}
	return fmt.Sprintf("Partition %d of the topic %s has no row%s for this window. Either %s, or the topic's retention has deleted the row.\n", part, q.Into, withKey, why)
}

// searchRow reads the rows of a key's partition since the window could close at the earliest, and sets
// w.Row if it finds the window's row. end names the column with the window's end. It returns the partition.
func (ins *Inspector) searchRow(ctx context.Context, w *pipelines.Why, q *sql.Query, s *streams.Status, key, end string) (int32, error) {
	topic := q.Into
	ranges, err := ins.Log.Offsets(ctx, topic)
	if err != nil {
		return 0, err
	}
	part := eventlog.Partition([]byte(key), int32(len(ranges)))

	// Records may be ahead of the clock by as much as a pipeline may allow.
	since, err := ins.Log.OffsetsSince(ctx, topic, w.End.Time().Add(-s.Definition.EnsureDefaults().Early.Duration()))
	if err != nil {
		return part, err
	}

	r := ranges[part]
	count := q.Column("COUNT(*)")
	err = ins.Log.ScanRange(ctx, topic, part, max(r.Start, since[part]), r.Stable, func(rec *eventlog.Record) error {
		if string(rec.Key) != key {
			return nil
		}

		var row map[string]json.RawMessage
		if json.Unmarshal(rec.Value, &row) != nil {
			return nil
		}
		sameWindow := string(row[end]) == `"`+w.EndTime+`"` && pipelines.HasWindowID(q, row)
		if !sameWindow {
			return nil
		}

		w.Row = &pipelines.RowPlace{Topic: topic, Partition: part, Offset: rec.Offset}
		if json.Unmarshal(row[count], &w.Row.Records) != nil {
			w.Row.Records = 0
		}

		if q.Grace > 0 {
			return nil // a later revision counts
		}
		return errRowFound
	})
	if errors.Is(err, errRowFound) {
		err = nil
	}
	return part, err
}
