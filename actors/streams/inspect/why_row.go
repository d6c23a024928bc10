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
	if _, named := q.WindowID(); q.InWindowList() && (!named || q.WindowIDColumn() == "") {
		w.Text += fmt.Sprintf("The row cannot be looked up, because the rows in %s do not name their window. Use Window('id', …), and add System.Window().Id to the SELECT list.\n", topic)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, findRowTimeout)
	defer cancel()
	part, err := ins.searchRow(ctx, w, q, s, key, end)
	if w.Row == nil && err == nil && w.Mark-w.End < recentlyClosed && pause.For(ctx, 2*ins.Group.CommitEvery) {
		part, err = ins.searchRow(ctx, w, q, s, key, end) // it may not have been committed before
	}
	switch {
	case w.Row != nil:
		text := "The window produced a row"
		if w.Row.Records > 0 {
			text += " from " + plural.Count(w.Row.Records, "record")
		}
		w.Text = fmt.Sprintf("%s: topic %s, partition %d, offset %d.\n", text, topic, w.Row.Partition, w.Row.Offset) + w.Text
	case err != nil:
		w.Text += fmt.Sprintf("The search for the row did not finish: %v. To look for the row yourself, run: gemello tail --from start -- %s\n", err, topic)
	default:
		why := q.Waiting().NoRow
		if q.Having != nil {
			why += ", or HAVING filtered the row out"
		}
		of := fmt.Sprintf(" with the key %q", key)
		if len(q.Keys) == 0 {
			of = ""
		}
		w.Text = fmt.Sprintf("Partition %d of the topic %s has no row%s for this window. Either %s, or the topic's retention has deleted the row.\n", part, topic, of, why) + w.Text
	}
}

// searchRow reads the rows of a key's partition since the window could close at the
// earliest, and returns that partition.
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
	r, count := ranges[part], q.Column("COUNT(*)")
	err = ins.Log.ScanRange(ctx, topic, part, max(r.Start, since[part]), r.Stable, func(rec *eventlog.Record) error {
		if string(rec.Key) != key {
			return nil
		}
		var row map[string]json.RawMessage
		if json.Unmarshal(rec.Value, &row) != nil || string(row[end]) != `"`+w.EndTime+`"` || !pipelines.HasWindowID(q, row) {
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
