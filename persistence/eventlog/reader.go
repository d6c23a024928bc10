package eventlog

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/syncwait"
)

// ReaderOptions bound a reader.
type ReaderOptions struct {
	// MaxBytes bounds one fetch over all partitions of a broker, and so what
	// is buffered ahead of Poll; 0 is 16 MiB. The log may exceed it by one
	// batch.
	MaxBytes int32
	// MaxPartitionBytes bounds what one fetch brings of one partition; 0 is
	// 2 MiB.
	MaxPartitionBytes int32
	// MaxWait is how long the log holds a fetch for which it has no records;
	// 0 is 500 ms. What is assigned or resumed meanwhile waits for its end.
	MaxWait time.Duration
	// ReadUncommitted hands out records of open and aborted transactions too.
	ReadUncommitted bool

	// Packed leaves records as the log keeps them until Batch.Take asks for them, where
	// that is possible: in a log of this process, or with Backlog.
	Packed bool
	// Backlog says that the reader is for partitions that have much to read. With Packed, such a
	// reader uses less CPU and memory for each record of a log in another process, but more for
	// each fetch that brings nothing.
	Backlog bool
	// Patient lets a reader at the end of the log wait for up to Options.SyncWait when records
	// arrive steadily, so that one fetch brings many of them.
	Patient bool

	// Budgeted reads through cursors, within the memory that all cursors of the log share:
	// it is for readers of which there may be many, or that may stall. MaxBytes then bounds
	// the memory of the records of one Poll, and the other options are not used.
	Budgeted bool

	control bool // hand out control records
}

type topicPartition struct {
	topic     string
	partition int32
}

// assignmentChange is requested by any goroutine and applied by the one that polls, so that
// no batch fetched before it is returned after it.
type assignmentChange struct {
	kind   byte // one of the change kinds
	tp     topicPartition
	offset int64
	id     uint64 // of an assignment
}

// progress is how far an assigned partition was read.
type progress struct {
	next       int64
	assignment uint64
}

const (
	changeAssign byte = iota
	changeUnassign
	changePause // from here on: of fetching, not of the assignment
	changeResume
)

// Reader follows directly assigned partitions. Poll is for one goroutine; the
// other methods are safe for concurrent use and take effect with the next
// Poll, or with the one that is waiting.
type Reader struct {
	source  source
	metrics *metrics
	pace    syncwait.Reads // owned by the goroutine that polls

	mu      sync.Mutex // guards what follows; never held during I/O
	changes []assignmentChange
	wake    context.CancelFunc // ends the wait of the Poll under way; nil if none
	closed  bool
	newest  uint64 // assignment
}

// source fetches for a reader. All but close is called by the goroutine that polls.
type source interface {
	apply(c assignmentChange)
	// poll waits until there is something to return, or ctx ends, which is no error.
	poll(ctx context.Context) ([]Batch, error)
	close()
}

// NewReader makes a reader with nothing assigned. On a log in another process it has a client
// of its own, unless it is Budgeted.
func (l *Log) NewReader(o ReaderOptions) (*Reader, error) { return newReader(l, o) }

func newReader(l *Log, o ReaderOptions, more ...kgo.Opt) (*Reader, error) {
	o.MaxBytes = cmp.Or(o.MaxBytes, 16<<20)
	o.MaxPartitionBytes = cmp.Or(o.MaxPartitionBytes, 2<<20)
	o.MaxWait = cmp.Or(o.MaxWait, fetchMaxWait)
	r := &Reader{metrics: l.metrics}
	if o.Patient {
		r.pace.Wait = l.opts.SyncWait
	}
	if o.Budgeted {
		r.source = &budgetedSource{log: l, maxBytes: int(o.MaxBytes)}
		return r, nil
	}
	if l.opts.Server != nil {
		r.source = newDirectSource(l, o)
		return r, nil
	}
	client, err := newClientSource(l, o, more...)
	if err != nil {
		return nil, err
	}
	r.source = client
	if o.Packed && o.Backlog {
		if r.source, err = newBacklogSource(l, o, client); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// fetchMaxWait is how long a broker holds a fetch that has nothing to answer.
const fetchMaxWait = 500 * time.Millisecond

// Assign reads the partition from offset on; it replaces an earlier assignment
// of the partition and its pause. It returns the number that its batches will have.
func (r *Reader) Assign(topic string, partition int32, offset int64) (assignment uint64) {
	r.mu.Lock()
	r.newest++
	id := r.newest
	r.mu.Unlock()
	r.enqueue(assignmentChange{kind: changeAssign, tp: topicPartition{topic, partition}, offset: offset, id: id})
	return id
}

// Unassign stops reading the partition.
func (r *Reader) Unassign(topic string, partition int32) {
	r.enqueue(assignmentChange{kind: changeUnassign, tp: topicPartition{topic, partition}})
}

// Pause holds the partition's fetches back. What is fetched and not yet polled
// is thrown away and fetched again after Resume, so pause with hysteresis.
func (r *Reader) Pause(topic string, partition int32) {
	r.enqueue(assignmentChange{kind: changePause, tp: topicPartition{topic, partition}})
}

// Resume ends a pause.
func (r *Reader) Resume(topic string, partition int32) {
	r.enqueue(assignmentChange{kind: changeResume, tp: topicPartition{topic, partition}})
}

func (r *Reader) enqueue(c assignmentChange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	// A change makes earlier ones of its partition void: an assignment all of
	// them, a pause only a pause. So there are at most two of a partition,
	// however long nobody polls.
	r.changes = slices.DeleteFunc(r.changes, func(earlier assignmentChange) bool {
		return earlier.tp == c.tp && (c.kind <= changeUnassign || earlier.kind > changeUnassign)
	})
	r.changes = append(r.changes, c)
	if r.wake != nil {
		r.wake()
	}
}

// Close ends the reader; a Poll under way returns ErrClosed.
func (r *Reader) Close() {
	r.mu.Lock()
	r.closed = true
	if r.wake != nil {
		r.wake()
	}
	r.mu.Unlock()
	r.source.close()
}

// Poll waits until there are records or a partition fails, and returns at
// least one batch, or an error: that of ctx, ErrClosed, or one that is not a
// partition's matter, after which Poll may be called again.
func (r *Reader) Poll(ctx context.Context) ([]Batch, error) {
	for {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		pollCtx, err := r.begin(ctx)
		if err != nil {
			return nil, err
		}
		batches, err := r.pollPaced(pollCtx)
		if err := r.end(); err != nil {
			return nil, err
		}
		r.count(batches)
		if err != nil || len(batches) > 0 {
			return batches, err
		}
	}
}

func (r *Reader) pollPaced(ctx context.Context) ([]Batch, error) {
	if r.pace.Wait == 0 {
		return r.source.poll(ctx)
	}
	if d := r.pace.Delay(time.Now()); d > 0 && !pause.For(ctx, d) {
		return nil, nil
	}
	batches, err := r.source.poll(ctx)
	if len(batches) > 0 {
		behind := slices.ContainsFunc(batches, func(b Batch) bool { return b.Next < b.Stable })
		r.pace.Done(!behind, time.Now())
	}
	return batches, err
}

// begin applies what was asked for and opens a wait that wake ends.
func (r *Reader) begin(ctx context.Context) (context.Context, error) {
	r.mu.Lock()
	changes := r.changes
	r.changes = nil
	if r.closed {
		r.mu.Unlock()
		return nil, ErrClosed
	}
	pollCtx, wake := context.WithCancel(ctx)
	r.wake = wake
	r.mu.Unlock()
	for _, c := range changes {
		r.source.apply(c)
	}
	return pollCtx, nil
}

func (r *Reader) end() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wake()
	r.wake = nil
	if r.closed {
		return ErrClosed
	}
	return nil
}

func (r *Reader) count(batches []Batch) {
	records, failed := 0, 0
	for i := range batches {
		records += batches[i].left()
		if batches[i].Err != nil {
			failed++
		}
	}
	r.metrics.readRecords.Add(float64(records))
	r.metrics.readErrors.Add(float64(failed))
}
