package sinksim

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/persistence/eventlog"
)

// row is a row of the topic "rows", as every destination must hold it.
type row struct {
	ID       int64   `json:"id" parquet:"id,optional"`
	Round    int64   `json:"round" parquet:"round,optional"`
	DeviceID string  `json:"deviceId" parquet:"deviceId,optional"`
	V        float64 `json:"v" parquet:"v,optional"`
	Note     *string `json:"note" parquet:"note,optional"` // a pointer, because "" must not become null

	place string // in the topic
}

func (r row) String() string {
	text, _ := json.Marshal(r) // the fields are plain values
	return "the row " + string(text)
}

// action is a row of the topic "twins" or "commands".
type action struct {
	DeviceID, Message string
	Desired           map[string]bool
}

func texts(rows []row) []string {
	items := make([]string, len(rows))
	for i, r := range rows {
		items[i] = r.String()
	}
	return items
}

// readTopic returns the committed rows of a topic, in the order of each partition. It calls
// found, if that is not nil, with each row and its record.
func readTopic[T any](ctx context.Context, log *eventlog.Log, topic string, found func(*T, *eventlog.Record)) ([]T, error) {
	ranges, err := log.Offsets(ctx, topic)
	if err != nil {
		return nil, err
	}
	var all []T
	for partition, r := range ranges {
		err := log.ReadRange(ctx, topic, partition, r.Start, r.Stable, func(record *eventlog.Record) error {
			var value T
			err := json.Unmarshal(record.Value, &value)
			if found != nil {
				found(&value, record)
			}
			all = append(all, value)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("cannot read topic %s: %w", topic, err)
		}
	}
	return all, nil
}

func place(partition int32, offset int64) string {
	return fmt.Sprintf("partition %d, offset %d", partition, offset)
}

// staleAfter is how long a node measures the lag before it reports the previous measurement, which
// is 0 after a start.
const staleAfter = 1500 * time.Millisecond

// awaitSinks waits until every sink reports that it has delivered its whole topic.
func (r *run) awaitSinks(ctx context.Context) error {
	return r.await(ctx, func(ctx context.Context) error {
		var list struct{ Sinks []sinkapi.Status }
		asked := time.Now()
		if err := r.hub.Call(ctx, http.MethodGet, "/sinks", nil, nil, &list); err != nil {
			return err
		}
		for _, s := range list.Sinks {
			if s.State != sinkapi.Running || s.Lag == nil {
				return fmt.Errorf("sink %s is %s", s.Name, strings.TrimSuffix(s.State+": "+s.Cause, ": "))
			}
			if *s.Lag > 0 {
				return fmt.Errorf("sink %s has not delivered %d records", s.Name, *s.Lag)
			}
		}
		if time.Since(asked) >= staleAfter {
			return errors.New("the hub is too slow to measure the lag of its sinks")
		}
		return nil
	})
}

// judge waits for the pipelines and the sinks, and compares the destinations with the topics.
func (r *run) judge(ctx context.Context, v *Verdict) error {
	var rows []row
	var patches, messages []action
	err := r.await(ctx, func(ctx context.Context) (err error) {
		rows, err = readTopic(ctx, r.log, r.topic("rows"), func(row *row, record *eventlog.Record) { row.place = place(record.Partition, record.Offset) })
		if err == nil {
			patches, err = readTopic[action](ctx, r.log, r.topic("twins"), nil)
		}
		if err == nil {
			messages, err = readTopic[action](ctx, r.log, r.topic("commands"), nil)
		}
		if got, want := len(rows)+len(patches)+len(messages), int(r.feeder.rows)+2*r.feeder.actions; err == nil && got != want {
			err = fmt.Errorf("the pipelines have written %d rows for %d records", got, want)
		}
		return err
	})
	if err != nil {
		return err
	}
	v.Rows, v.Patches, v.Messages = len(rows), len(patches), len(messages)
	if err := r.awaitSinks(ctx); err != nil {
		return err
	}
	if err := r.judgeTables(ctx, v, rows); err != nil {
		return err
	}
	if err := judgeFiles(v, r.archive(), rows); err != nil {
		return err
	}
	if err := r.kafka.judge(ctx, v, rows); err != nil {
		return err
	}
	return r.judgeActions(ctx, v, patches, messages)
}

func (r *run) judgeTables(ctx context.Context, v *Verdict, rows []row) error {
	var accepted []row
	var rejections []string
	latest := map[string]row{} // the rows of one device are in one partition
	for _, row := range rows {
		if row.Note != nil && strings.ContainsRune(*row.Note, 0) {
			v.Rejected++
			rejections = append(rejections, deadLetter("table", row.place), deadLetter("latest", row.place))
		} else {
			accepted, latest[row.DeviceID] = append(accepted, row), row
		}
	}
	for _, table := range []struct {
		name string
		want []row
	}{{"all_rows", accepted}, {"latest_rows", slices.Collect(maps.Values(latest))}} {
		result, err := r.database.Query(ctx, "SELECT coalesce(json_agg(t), '[]') FROM "+table.name+" t")
		if err != nil {
			return fmt.Errorf("cannot read table %s: %w", table.name, err)
		}
		var got []row
		if err := json.Unmarshal([]byte(result[0][0]), &got); err != nil {
			return fmt.Errorf("table %s has a column of the wrong type: %w", table.name, err)
		}
		v.compare("table "+table.name, texts(table.want), texts(got))
	}

	letters, err := readTopic[struct {
		Sink, Detail string
		Partition    int32
		Offset       int64
	}](ctx, r.log, eventlog.NamesOf(r.hub.Name).DeadLetter, nil)
	got := map[string]bool{} // dead letters are written at least once
	for _, l := range letters {
		text := deadLetter(l.Sink, place(l.Partition, l.Offset))
		if !strings.Contains(l.Detail, "0x00") { // PostgreSQL's message for a NUL
			text += " (" + l.Detail + ")"
		}
		got[text] = true
	}
	v.compare("dead-letter topic", rejections, slices.Collect(maps.Keys(got)))
	return err
}

func deadLetter(sink, place string) string {
	return fmt.Sprintf("the dead letter of sink %s for %s", sink, place)
}

// judgeFiles reads every file that a reader's pattern would match. Each must be complete.
func judgeFiles(v *Verdict, archive string, rows []row) error {
	for _, format := range []struct {
		name string
		read func(string) ([]row, error)
	}{{"parquet", func(name string) ([]row, error) { return parquet.ReadFile[row](name) }}, {"jsonl", readJSONLines}} {
		got, err := readFiles(v, archive, format.name, format.read)
		if err != nil {
			return err
		}
		v.compare(format.name+" files", texts(rows), texts(got))
	}
	return nil
}

func readFiles(v *Verdict, archive, format string, read func(string) ([]row, error)) (rows []row, err error) {
	dir := filepath.Join(archive, format)
	names, err := fs.Glob(os.DirFS(dir), "date=*/*."+format)
	for _, name := range names {
		part, err := read(filepath.Join(dir, name))
		if err != nil {
			v.Wrong++
			v.Findings = append(v.Findings, fmt.Sprintf("cannot read the file %s: %v", name, err))
		}
		rows = append(rows, part...)
	}
	return rows, err
}

func readJSONLines(name string) (rows []row, err error) {
	text, err := os.ReadFile(name)
	for line := range bytes.Lines(text) {
		var r row
		if err := json.Unmarshal(line, &r); err != nil {
			return rows, err
		}
		rows = append(rows, r)
	}
	return rows, err
}

func (r *run) judgeActions(ctx context.Context, v *Verdict, patches, messages []action) error {
	// The items of the comparison.
	property := func(id, name string) string { return "the desired property " + name + " of " + id }
	version := func(id string) string { return "a new version of the twin of " + id }
	message := func(id, body string) string { return "the message " + body + " for " + id }

	var wantProperties, wantVersions, wantMessages []string
	for _, p := range patches {
		wantVersions = append(wantVersions, version(p.DeviceID))
		for name := range p.Desired {
			wantProperties = append(wantProperties, property(p.DeviceID, name))
		}
	}
	for _, m := range messages {
		wantMessages = append(wantMessages, message(m.DeviceID, m.Message))
	}
	var mu sync.Mutex
	var gotProperties, gotVersions, gotMessages []string
	err := inParallel(ctx, len(r.devices), func(ctx context.Context, i int) error {
		d := r.devices[i]
		names, patched, err := r.desired(ctx, d.id)
		if err != nil {
			return err
		}
		bodies, err := r.receive(ctx, d)
		mu.Lock()
		defer mu.Unlock()
		for _, name := range names {
			gotProperties = append(gotProperties, property(d.id, name))
		}
		for range patched {
			gotVersions = append(gotVersions, version(d.id))
		}
		for _, body := range bodies {
			gotMessages = append(gotMessages, message(d.id, body))
		}
		return err
	})
	v.compare("twins", wantProperties, gotProperties)
	v.compare("twins", wantVersions, gotVersions)
	v.compare("cloud-to-device messages", wantMessages, gotMessages)
	return err
}
