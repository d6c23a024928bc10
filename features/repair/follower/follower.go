package follower

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

const (
	// loadTimeout bounds how long a query waits for a node that is still reading the topic.
	loadTimeout = 20 * time.Second
	// idleWait is how long the log holds a fetch without records. A new record ends the wait.
	idleWait = 10 * time.Second
)

// Options connect a [Follower] to its node. All fields are required.
type Options struct {
	Log      *eventlog.Log
	Hub      string
	Settings *settings.Settings
	// Unmarked returns the marks that the stored changes of the past have yet to write. It depends only on the settings.
	Unmarked func() []marks.Dated
	Now      func() time.Time // follows the log's clock
	Logger   *slog.Logger
}

// Follower is one node's copy of the doubtful windows. It is safe for concurrent use.
type Follower struct {
	o     Options
	topic string
	known *graph.Settings

	// mu guards the following. It is never held during I/O.
	mu       sync.Mutex
	records  map[string]*record // the tables, ledgers and unmerged marks by their keys
	position int64              // the offset of the next record
	loaded   bool               // the follower has had all records that the topic had at its start
	moved    chan struct{}      // is closed when position or loaded changes
	caughtUp uint64             // the version of the settings whose changes of the past have all their marks in records
	view     *view              // nil after a change of the records
}

// New returns a follower that has read nothing yet.
func New(o Options) *Follower {
	return &Follower{
		o: o, topic: eventlog.RepairsTopic(o.Hub).Name, known: graph.Follow(o.Settings),
		records: map[string]*record{}, moved: make(chan struct{}),
	}
}

// Settings returns the follower's view of the settings.
func (f *Follower) Settings() *graph.Settings { return f.known }

func (f *Follower) hasTopic() bool { return f.o.Settings.Claimed(f.o.Hub, f.topic) }

// Run follows the topic, once the hub has claimed it, until ctx ends.
func (f *Follower) Run(ctx context.Context) {
	err := pause.Until(ctx, func() (bool, <-chan struct{}) {
		changed := f.o.Settings.NextChange()
		return f.hasTopic(), changed
	})

	retry := pause.Backoff{First: 50 * time.Millisecond, Max: 5 * time.Second}
	for ok := err == nil; ok; ok = retry.Wait(ctx) {
		err := f.follow(ctx)
		if errors.Is(err, eventlog.ErrNoTopic) { // the claim comes first, and a missing topic has no doubts
			f.apply(nil, 0, true)
		}
		f.o.Logger.Debug("cannot follow the doubtful windows", "err", err) // the log has its own health component
	}
}

// follow returns why it cannot go on.
func (f *Follower) follow(ctx context.Context) error {
	bounds, err := f.o.Log.PartitionOffsets(ctx, f.topic, 0)
	if err != nil {
		return err
	}
	reader, err := f.o.Log.NewReader(eventlog.ReaderOptions{MaxWait: idleWait})
	if err != nil {
		return err
	}
	defer reader.Close()

	// A tombstone may have expired since the last attempt, so each attempt reads the whole topic. Queries keep the
	// earlier records until then.
	reader.Assign(f.topic, 0, bounds.Start)
	values, next, complete := map[string]*record{}, bounds.Start, false
	for {
		if complete || next >= bounds.Stable {
			f.apply(values, next, !complete)
			values, complete = map[string]*record{}, true
		}

		batches, err := reader.Poll(ctx)
		for _, b := range batches {
			err = cmp.Or(err, b.Err)
			collect(values, b.Records)
			next = max(next, b.Next)
		}
		if err != nil {
			return err
		}
	}
}

// collect keeps the newest value of each table, ledger and record with marks. A nil value stands for a deletion.
func collect(values map[string]*record, records []*eventlog.Record) {
	for _, r := range records {
		key := string(r.Key)
		if strings.HasPrefix(key, tables.KeyPrefix) || strings.HasPrefix(key, schedule.KeyPrefix) || strings.HasPrefix(key, marks.KeyPrefix) {
			values[key] = &record{value: slices.Clone(r.Value), marks: marks.Dated{At: windows.TickOf(r.Timestamp)}}
		}
	}
}

// apply takes new values, or else all values of the topic.
func (f *Follower) apply(values map[string]*record, next int64, isAll bool) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if isAll {
		clear(f.records)
	}
	for key, r := range values {
		if r.value == nil {
			delete(f.records, key)
		} else {
			f.records[key] = r
		}
	}
	if isAll || len(values) > 0 {
		f.view = nil
	}

	f.position, f.loaded = next, true
	close(f.moved)
	f.moved = make(chan struct{})
}

// await waits until the follower has loaded the topic, and has read the records before an offset.
func (f *Follower) await(ctx context.Context, offset int64) error {
	reached := func() (bool, <-chan struct{}) {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.loaded && f.position >= offset, f.moved
	}
	if ok, _ := reached(); ok {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	if pause.Until(ctx, reached) != nil {
		return fmt.Errorf("cannot tell which rows are in doubt, because this node has not read the topic %s yet; try again later%.0w", f.topic, device.ErrUnavailable)
	}
	return nil
}

// awaitLoad waits until the follower has loaded the topic, if the hub has one.
func (f *Follower) awaitLoad(ctx context.Context) error {
	if !f.hasTopic() {
		return nil
	}
	return f.await(ctx, 0)
}

// CatchUp returns when the node has all that the leader had committed before the call.
func (f *Follower) CatchUp(ctx context.Context) error {
	stable, err := f.o.Log.Stable(ctx, f.topic)
	if err != nil {
		return err
	}
	return f.await(ctx, stable[0])
}

// Of returns the doubtful windows of a topic. It uses the log only while the node starts.
func (f *Follower) Of(ctx context.Context, topic string) (doubts.Table, error) {
	if err := f.awaitLoad(ctx); err != nil {
		return doubts.Table{}, err
	}
	return f.tableOf(f.current(), topic), nil
}

func (f *Follower) tableOf(v *view, topic string) doubts.Table {
	return doubts.Table{Topic: topic, Writers: v.writers[topic], Remarks: f.remarksOn(topic), Now: windows.TickOf(f.o.Now())}
}

// FrozenAt returns [schedule.Set.FrozenAt] for some windows of a pipeline. It uses the log only while the node starts.
func (f *Follower) FrozenAt(ctx context.Context, pipeline string, plan schedule.Plan, ends windows.Span) (func(string, windows.Tick) int64, error) {
	if err := f.awaitLoad(ctx); err != nil {
		return nil, err
	}

	f.mu.Lock()
	defer f.mu.Unlock()

	var pinned schedule.Set
	key := schedule.KeyPrefix + pipeline
	if r := f.records[key]; r != nil {
		f.decode(key, r)
		pinned = r.pinned
	}
	return pinned.FrozenAt(plan, schedule.Piece{Ends: ends}), nil
}
