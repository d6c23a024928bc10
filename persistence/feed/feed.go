package feed

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// keptBytes is the memory for the ends of all partitions that are followed, and
	// maxKeptBytes that for one of them.
	keptBytes, maxKeptBytes = 16 << 20, 4 << 20
	// followBytes bounds a fetch of the ends. Its records take up to 50 times as much memory.
	followBytes = 256 << 10
)

// Feed follows a topic for its readers, from the first one of a partition until the last has gone.
//
// One goroutine reads all partitions that are followed and appends what comes to the end that is kept
// of each. A reader whose place is within that end takes its records from there; one further back
// reads from the log with a cursor until it gets there, within the memory that all cursors share. A
// cursor alone for each would be simpler, and would
// have the log read and sent, and this node decompress, the same records ten times for ten.
type Feed struct {
	log    *eventlog.Log
	topic  string
	logger *slog.Logger

	numberings numberings
	searched   atomic.Int64 // records that searches have looked at

	mu     sync.Mutex // guards the following
	tails  map[int32]*tail
	reader *eventlog.Reader   // nil while nothing is followed
	stop   context.CancelFunc // ends what the goroutine of reader waits for
	done   chan struct{}      // closed when the goroutine of reader has ended
}

// New returns a feed of a hub's events topic. core returns the name of the core that writes a
// partition, which is the key of its checkpoints.
func New(log *eventlog.Log, topics eventlog.TopicNames, core func(partition int32) string, logger *slog.Logger) *Feed {
	return &Feed{
		log: log, topic: topics.Events, logger: logger, tails: make(map[int32]*tail),
		numberings: numberings{log: log, topic: topics.Checkpoints, core: core, all: make(map[int32]*numbering)},
	}
}

// tail is the end of a partition: the committed events in [first, next).
type tail struct {
	readers   int        // guarded by the feed's lock
	numbering *numbering // tells the events from other records, for all offsets before next

	mu          sync.Mutex // guards the following
	first, next int64
	records     []*eventlog.Record
	bytes       int
	moved       chan struct{} // closed when there is more
	err         error         // why no more comes

	newest atomic.Pointer[Newest] // never nil
}

// Read offers each committed event of a partition from an offset on, with its sequence number and the
// newest event of the partition at that moment, until ctx ends. What retention has taken is left out.
//
// offer must neither block nor keep or change the record. If it returns false, Read waits for ready and
// offers the record again. A reader that waits thus holds no memory that the node cannot take back.
func (f *Feed) Read(ctx context.Context, partition int32, from int64, offer func(r *eventlog.Record, number int64, newest Newest) bool, ready <-chan struct{}) error {
	t, err := f.enter(ctx, partition)
	if err != nil {
		return err
	}
	defer f.leave(partition, t)
	cursor := f.log.NewCursor(f.topic, partition, from)
	defer cursor.Close()
	for ctx.Err() == nil {
		r, first, next, moved, err := t.at(from)
		numbering := t.numbering.known.Load()
		switch {
		case from < first:
			if r, from, err = f.catchUp(ctx, cursor, numbering, partition, from, first); err != nil {
				return err
			}
		case r == nil && from < next:
			from = next
		case r == nil && err != nil:
			return err
		case r == nil:
			await(ctx, moved)
		}
		if r == nil {
			continue
		}
		if number, isEvent := numbering.NumberOf(r); !isEvent || offer(r, number, *t.newest.Load()) {
			from = r.Offset + 1
			cursor.MoveTo(from)
		} else {
			await(ctx, ready)
		}
	}
	return ctx.Err()
}

func await(ctx context.Context, c <-chan struct{}) {
	select {
	case <-c:
	case <-ctx.Done():
	}
}

// at returns the first kept record from an offset on, if there is one, and the state of the tail.
func (t *tail) at(from int64) (r *eventlog.Record, first, next int64, moved <-chan struct{}, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i, _ := slices.BinarySearchFunc(t.records, from, func(r *eventlog.Record, from int64) int { return cmp.Compare(r.Offset, from) })
	if i < len(t.records) {
		r = t.records[i]
	}
	return r, t.first, t.next, t.moved, t.err
}

// catchUp returns the first record in [from, to) from the log, if there is one, and the offset at
// which the reader is then. It skips the numbering's gaps.
func (f *Feed) catchUp(ctx context.Context, cursor *eventlog.Cursor, numbering *eventlog.Numbering, partition int32, from, to int64) (*eventlog.Record, int64, error) {
	if from = numbering.SkipGap(from); from >= to {
		return nil, to, nil
	}
	cursor.MoveTo(from)
	r, err := cursor.Peek(ctx, to)
	switch {
	case err == nil && r == nil:
		return nil, to, nil
	case !errors.Is(err, eventlog.ErrOffsetOutOfRange):
		return r, from, err
	}
	bounds, boundsErr := f.bounds(ctx, partition)
	if boundsErr != nil || bounds.Start <= from {
		return nil, from, cmp.Or(boundsErr, err)
	}
	return nil, min(bounds.Start, to), nil
}

// enter has a partition followed, from its end on if nobody does yet.
func (f *Feed) enter(ctx context.Context, partition int32) (*tail, error) {
	f.mu.Lock()
	if t := f.tails[partition]; t != nil {
		t.readers++
		f.mu.Unlock()
		return t, nil
	}
	f.mu.Unlock()
	p, err := f.Partition(ctx, partition)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if t := f.tails[partition]; t != nil {
		t.readers++
		return t, nil
	}
	if f.reader == nil {
		if f.reader, err = f.log.NewReader(eventlog.ReaderOptions{MaxBytes: followBytes, MaxPartitionBytes: followBytes}); err != nil {
			return nil, err
		}
		var following context.Context
		following, f.stop = context.WithCancel(context.Background())
		f.done = make(chan struct{})
		go f.follow(following, f.reader, f.done)
	}
	t := &tail{readers: 1, numbering: f.numberings.of(partition), first: p.End, next: p.End, moved: make(chan struct{})}
	t.newest.Store(&p.Newest)
	f.tails[partition] = t
	f.reader.Assign(f.topic, partition, p.End)
	return t, nil
}

// leave ends what enter began.
func (f *Feed) leave(partition int32, t *tail) {
	f.mu.Lock()
	if t.readers--; t.readers > 0 || f.tails[partition] != t {
		f.mu.Unlock()
		return
	}
	delete(f.tails, partition)
	reader, done := f.reader, f.done
	if len(f.tails) > 0 {
		reader.Unassign(f.topic, partition)
		f.mu.Unlock()
		return
	}
	f.reader = nil
	f.stop()
	f.mu.Unlock()
	reader.Close()
	<-done
}

// follow appends what comes to the ends of partitions.
func (f *Feed) follow(ctx context.Context, reader *eventlog.Reader, done chan<- struct{}) {
	defer close(done)
	for {
		batches, err := reader.Poll(context.Background())
		if errors.Is(err, eventlog.ErrClosed) {
			return
		}
		if err != nil {
			f.logger.Warn("cannot read the events topic for AMQP event readers; Event Hubs clients receive telemetry late while the node retries", "topic", f.topic, "err", err)
			time.Sleep(pause)
			continue
		}
		for i := range batches {
			f.mu.Lock()
			t, share := f.tails[batches[i].Partition], keptBytes/max(1, len(f.tails))
			f.mu.Unlock()
			if t != nil {
				numbering := t.keepEvents(ctx, &batches[i])
				t.add(&batches[i], numbering, min(share, maxKeptBytes))
			}
		}
	}
}

// numberingTimeout bounds how long all followed partitions wait for the numbering of one of them.
const numberingTimeout = 30 * time.Second

// keepEvents removes the records that are no events from a batch, and returns the numbering of the
// others. If the numbering can't be read, the batch gets that error and loses its records.
func (t *tail) keepEvents(ctx context.Context, b *eventlog.Batch) *eventlog.Numbering {
	numbering := t.numbering.known.Load()
	if numbering == nil && len(b.Records) > 0 {
		// The numbering may have begun within the batch.
		ctx, cancel := context.WithTimeout(ctx, numberingTimeout)
		defer cancel()
		var err error
		if numbering, err = t.numbering.covering(ctx, b.Next); err != nil {
			b.Records, b.Next, b.Err = nil, b.First, err
		}
	}
	b.Records = slices.DeleteFunc(b.Records, func(r *eventlog.Record) bool {
		_, isEvent := numbering.NumberOf(r)
		return !isEvent
	})
	return numbering
}

// pause is how long a reading that failed waits.
const pause = time.Second

// add takes a batch of events, and lets go of the oldest records when all take more than most bytes.
func (t *tail) add(b *eventlog.Batch, numbering *eventlog.Numbering, most int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if b.Err != nil {
		t.err = b.Err
	} else if b.First != t.next {
		return // of an earlier assignment
	}
	t.next = max(t.next, b.Next)
	for _, r := range b.Records {
		t.bytes += eventlog.RecordBytes(r)
	}
	old := len(t.records)
	t.records = append(t.records, b.Records...)
	if n := len(b.Records); n > 0 {
		last := b.Records[n-1]
		number, _ := numbering.NumberOf(last)
		t.newest.Store(&Newest{Offset: last.Offset, Number: number, Enqueued: last.Timestamp})
	}
	drop := 0
	for ; t.bytes > most && drop < len(t.records)-1; drop++ {
		t.bytes -= eventlog.RecordBytes(t.records[drop])
	}
	for i := max(old, drop); i < len(t.records); i++ {
		t.records[i] = eventlog.CloneRecord(t.records[i]) // or it would keep its whole fetch in memory
	}
	if drop > 0 {
		t.records = slices.Delete(t.records, 0, drop)
		t.first = t.records[0].Offset
	}
	close(t.moved)
	t.moved = make(chan struct{})
}
