package rewrite

import (
	"context"
	"fmt"
	"maps"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/windows"
)

const (
	deviceLog = "hub.device-log"
	hour      = int64(time.Hour / time.Millisecond)
)

var start = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// rig is a history with a rewriter, and plays the part of a reread of the devices a and c.
type rig struct {
	Rewriter
	t        *testing.T
	passed   atomic.Int64
	log      *eventlog.Log
	appender *eventlog.Appender
	store    *manifest.Store
	deleted  *deletions.Store

	covered   windows.Span // by the overlay
	read      int          // calls of Read
	done      []pastsql.Piece
	announced []recorder.DeviceSpan
}

// newRig returns a rig whose history is off.
func newRig(t *testing.T) *rig {
	r := &rig{t: t}
	r.log, _ = logtest.Start(t, logtest.Options{Clock: nodetime.New(nodetime.Options{Now: r.now})})
	must(t, r.log.EnsureTopics(t.Context(),
		eventlog.TopicSpec{Name: deviceLog, Partitions: 1, Retention: -1, LogAppendTime: true},
		eventlog.TopicSpec{Name: "hub.settings", Partitions: 1, Retention: -1}))
	shared, err := settings.Open(t.Context(), r.log, "hub.settings")
	must(t, err)
	shared.Audit = func(context.Context, ...device.SettingChange) error { return nil }
	follower, err := r.log.NewReader(eventlog.ReaderOptions{})
	must(t, err)
	t.Cleanup(follower.Close)
	ended := make(chan error, 1)
	go func() { ended <- shared.Follow(t.Context(), follower) }()
	t.Cleanup(func() { must(t, <-ended) })
	r.appender, err = r.log.NewAppender(eventlog.AppenderOptions{})
	must(t, err)
	t.Cleanup(r.appender.Close)
	r.deleted, r.Facts, r.Pace = deletions.NewStore(shared), witness.Store{Settings: shared}, context.Context.Err
	r.Announce = func(_ context.Context, spans []recorder.DeviceSpan) error {
		r.announced = append(r.announced, spans...)
		return nil
	}
	r.openReader()
	return r
}

func (r *rig) now() time.Time { return start.Add(time.Duration(r.passed.Load())) }

func (r *rig) openReader() {
	r.Reader = reader.Hiding{Reader: reader.New(reader.Options{Log: r.log, Hub: "hub", Store: r.store, Overlay: r.overlay}), Deleted: r.deleted.Load}
}

// record turns the history on, or replaces its recorder.
func (r *rig) record(o recorder.Options) {
	if r.store == nil {
		r.store = manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: r.t.TempDir()}), "id")
	}
	o.Log, o.Hub, o.Store, o.Deleted, o.Overlay = r.log, "hub", r.store, r.deleted.Known, r.overlay
	o.Sources = func() []recorder.Source {
		return []recorder.Source{{Name: history.Devices, Keep: time.Hour, Mine: true}}
	}
	r.Recorder = recorder.New(o)
	r.t.Cleanup(r.Recorder.Close)
	r.openReader()
}

// send appends a message for each letter of devices, and lets a second pass.
func (r *rig) send(devices string) {
	done := make(chan error, 1)
	for _, id := range []byte(devices) {
		r.appender.Append(r.t.Context(), &eventlog.Record{Topic: deviceLog, Key: []byte{id}, Value: []byte("7")}, func(_ *eventlog.Record, err error) { done <- err })
		must(r.t, <-done)
	}
	r.passed.Add(int64(time.Second))
}

// file sends messages, and gives them a file.
func (r *rig) file(devices string) {
	r.send(devices)
	must(r.t, r.Recorder.Flush(r.t.Context()))
}

func (r *rig) files() []manifest.File {
	files, err := r.Recorder.Files()
	must(r.t, err)
	return files
}

// drive is a driver that finds a new field, and a time one hour before the arrival.
func drive(row *history.Row) []byte {
	return device.Readings(nil).Append(row.Time-hour, fmt.Appendf(nil, `{"level":%s}`, row.Body))
}

func (r *rig) overlay(_ context.Context, arrived windows.Span) (read history.Reread, _ error) {
	if r.covered.Overlaps(arrived) {
		read = func(row *history.Row, _ int64) ([]byte, error) {
			if string(row.Key) == "b" || !r.covered.HasMillis(row.Time) {
				return row.Readings, nil
			}
			return drive(row), nil
		}
	}
	return read, nil
}

func (r *rig) request() pastsql.Rewrite {
	return pastsql.Rewrite{
		Devices: []string{"a", "c"}, Arrived: windows.SpanOfMillis(0, r.now().UnixMilli()),
		Read: func(row *history.Row, _ int64) ([]byte, error) {
			r.read++
			return drive(row), nil
		},
		Prepare: func(p pastsql.Piece) error {
			r.covered = r.covered.Join(p.Arrived)
			return nil
		},
		Done: func(p pastsql.Piece) error {
			r.done = append(r.done, p)
			return nil
		},
	}
}

// counts has the number of rows by device and reading.
type counts = map[string]int

const newA = `a{"level":7}`

func (r *rig) want(want counts) {
	r.t.Helper()
	s, err := r.Reader.Open(r.t.Context(), history.Devices, history.Filter{To: math.MaxInt64, Columns: history.Key | history.Readings})
	must(r.t, err)
	defer s.Close()
	got := counts{}
	for _, part := range s.Parts {
		must(r.t, part.Scan(r.t.Context(), func(b *history.Batch) error {
			for i := range b.Len {
				reading, _ := device.Readings(b.ReadingsAt(i)).Single()
				got[string(b.Key[i])+string(reading.JSON)]++
			}
			return nil
		}))
	}
	if !maps.Equal(got, want) {
		r.t.Fatalf("a query sees %v, want %v", got, want)
	}
}
