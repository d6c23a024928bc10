package sinks

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/definition"
)

// A Retrier is a Writer that delivers dead letters again, and remembers which of them it has
// delivered. The worker does both on behalf of a plain Writer. Any other writer that rejects
// records must be a Retrier, or a retry leaves its dead letters alone.
type Retrier interface {
	Writer
	// Pending returns those of the letters whose records are not delivered. The letters are in
	// the order of their offsets, and Pending may reuse the slice.
	Pending(ctx context.Context, letters []Letter) ([]Letter, error)
	// Retry delivers the records of pending letters, and writes no dead letter. It returns the
	// outcome of each record: nil, ErrSkipped, or an error that wraps ErrRefused. After a failure,
	// it returns the outcomes up to the failure. ctx has no deadline, because later may take long.
	Retry(ctx context.Context, records []*Record, later Later) (outcomes []error, err error)
}

// Later visits the records that may have reached the destination after the first retried record.
// Each call continues where the previous call ended.
type Later func(ctx context.Context, visit func(*Record)) error

// ErrSkipped is the outcome of a retried record that no longer needs to be delivered.
var ErrSkipped = errors.New("the retried record was skipped, because it no longer needs to be delivered")

// RetryProgress is how far a worker, or several workers, have come with a retry.
type RetryProgress struct {
	ID       string // see Worker.SetRetry
	Finished int    // partitions
	definition.RetryCounts
}

// retry is a partition's work on a request to deliver its dead letters again:
//
//  1. Find the partition's letters in the dead-letter topic, and ask the Retrier which are pending.
//  2. In each turn, read one batch of their records from the sink's topic, and retry the batch.
//  3. If there were more letters than fit in memory, repeat from step 1.
//
// The partition's own goroutine does this between two writes, so a retry never races with a newer
// record of the partition. Only the Retrier stores anything. After a crash or a takeover the retry
// begins again, and step 1 leaves out what is done. A position in the dead-letter topic could not
// replace that memory, because a record that is rejected again keeps its place in that topic.
type retry struct {
	id       string
	next     int64    // the letters before this offset are done
	end      int64    // the letters from this offset on are newer than the request
	retrier  Retrier  // nil before step 1
	letters  []Letter // pending, from next on
	listed   int64    // the offset up to which letters is complete
	finished bool
}

// SetRetry makes the worker deliver its dead letters again, once for each id. An empty id ends the
// retry. Status reports the progress.
func (w *Worker) SetRetry(id string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.status.Retry.ID == id {
		return
	}
	w.status.Retry.ID = id
	for _, p := range w.partitions {
		p.retried = RetryProgress{}
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

// retryDue reports whether the partition has work to do for the current request.
func (p *partition) retryDue() bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	id := p.w.status.Retry.ID
	return id != "" && (id != p.retry.id || !p.retry.finished)
}

// retryStep does one turn's share of the current request.
func (p *partition) retryStep(ctx context.Context) error {
	r := &p.retry
	p.w.mu.Lock()
	if id := p.w.status.Retry.ID; id != r.id {
		*r = retry{id: id, next: math.MinInt64, end: p.written}
	}
	p.w.mu.Unlock()
	if len(r.letters) == 0 {
		if err := p.listPending(ctx); err != nil {
			return err
		}
	}
	if err := p.retryBatch(ctx); err != nil {
		return err
	}
	if len(r.letters) == 0 || r.letters[0].Offset >= r.end {
		r.letters, r.next = nil, r.listed
		if r.finished = r.next >= min(r.end, p.written); r.finished {
			p.w.mu.Lock()
			defer p.w.mu.Unlock()
			if r.id == p.w.status.Retry.ID {
				p.retried.Finished = 1
			}
		}
	}
	return nil
}

func (p *partition) listPending(ctx context.Context) error {
	r := &p.retry
	if r.retrier, _ = p.writer.(Retrier); r.retrier == nil {
		if _, plainly := p.writer.(PlainRetries); !plainly && !isPlain(p.writer) {
			r.listed = r.end
			return nil
		}
		r.retrier = &plainRetrier{Writer: p.writer, p: p}
	}
	letters, listed, err := p.findLetters(ctx, r.next, p.written)
	if err == nil && len(letters) > 0 {
		ctx, cancel := context.WithTimeout(ctx, p.w.limits.Timeout)
		defer cancel()
		letters, err = r.retrier.Pending(ctx, letters)
	}
	if err == nil {
		r.letters, r.listed = letters, listed
	}
	return err
}

// retryBatch retries the first pending letters.
func (p *partition) retryBatch(ctx context.Context) error {
	r := &p.retry
	sources, err := p.readSources(ctx)
	if err != nil {
		return err
	}
	var outcomes []error
	if records := slices.DeleteFunc(slices.Clone(sources), func(r *Record) bool { return r == nil }); len(records) > 0 {
		outcomes, err = r.retrier.Retry(ctx, records, p.later(records))
	}
	for _, source := range sources {
		outcome := errExpired
		if source != nil {
			if len(outcomes) == 0 {
				break
			}
			outcome, outcomes = outcomes[0], outcomes[1:]
		}
		p.countRetried(r.letters[0], outcome)
		r.next, r.letters = r.letters[0].Offset+1, r.letters[1:]
	}
	return err
}

var errExpired = errors.New("the topic no longer has the record, so its delivery cannot be retried")

// readSources returns the records of as many pending letters as fit in a batch, with nil for each
// record that retention or compaction has deleted.
func (p *partition) readSources(ctx context.Context) (sources []*Record, err error) {
	o, limits := &p.w.o, &p.w.limits
	ranges, err := o.Log.Offsets(ctx, o.Topic)
	if err != nil {
		return nil, err
	}
	cursor := o.Log.NewCursor(o.Topic, p.number, 0)
	defer cursor.Close()
	records, size := 0, 0
	for _, letter := range p.retry.letters {
		if letter.Offset >= p.retry.end || records >= limits.Records || size >= limits.Bytes {
			break
		}
		var source *Record
		if letter.Offset < 0 {
			source = &Record{Topic: o.Topic, Partition: p.number, Offset: letter.Offset, Value: []byte(letter.payload)}
			records, size = records+1, size+len(source.Value)
		} else if letter.Offset >= ranges[p.number].Start {
			cursor.MoveTo(letter.Offset)
			r, err := cursor.Peek(ctx, letter.Offset+1)
			if err != nil {
				return nil, err
			}
			if r != nil && letter.quotes(r) {
				source, records, size = detach(r), records+1, size+len(r.Value)
			}
		}
		sources = append(sources, source)
	}
	return sources, nil
}

// detach copies a record, which would otherwise keep everything in memory that was fetched with it.
func detach(r *Record) *Record {
	c := *r
	c.Key, c.Value, c.Headers = slices.Clone(r.Key), slices.Clone(r.Value), slices.Clone(r.Headers)
	for i := range c.Headers {
		c.Headers[i].Value = slices.Clone(c.Headers[i].Value)
	}
	return &c
}

// later returns the Later for retried records. In this partition it visits what was written and is
// no pending letter. In the other partitions it visits all records from the oldest timestamp on.
func (p *partition) later(records []*Record) Later {
	o := &p.w.o
	var from map[int32]int64
	return func(ctx context.Context, visit func(*Record)) (err error) {
		if from == nil {
			oldest := slices.MinFunc(records, func(a, b *Record) int { return a.Timestamp.Compare(b.Timestamp) }).Timestamp
			if oldest.UnixMilli() <= 0 { // the log gives negative times a meaning of their own
				from = map[int32]int64{}
			} else if from, err = o.Log.OffsetsSince(ctx, o.Topic, oldest); err != nil {
				return err
			}
			from[p.number] = records[0].Offset
		}
		ranges, err := o.Log.Offsets(ctx, o.Topic)
		if err != nil {
			return err
		}
		// If retention has just deleted newer records of this partition, the read must fail.
		ranges[p.number] = eventlog.Range{Stable: p.written}
		for n, bounds := range ranges {
			err := o.Log.ScanRange(ctx, o.Topic, n, max(from[n], bounds.Start), bounds.Stable, func(r *Record) error {
				if n != p.number || !hasLetter(p.retry.letters, r.Offset) {
					visit(r)
				}
				return nil
			})
			if err != nil {
				return err
			}
			from[n] = bounds.Stable
		}
		return nil
	}
}

// countRetried counts the outcome of a letter.
func (p *partition) countRetried(letter Letter, outcome error) {
	w := p.w
	w.mu.Lock()
	defer w.mu.Unlock()
	var counts definition.RetryCounts
	var result string
	switch {
	case outcome == nil:
		counts.Delivered, result = 1, "delivered"
	case errors.Is(outcome, ErrSkipped):
		counts.Skipped, result = 1, "skipped"
	case errors.Is(outcome, errExpired):
		counts.Expired, result = 1, "expired"
	default:
		counts.Rejected, counts.Cause, result = 1, detailOf(outcome), "rejected"
	}
	if w.o.Meters.Retried != nil {
		w.o.Meters.Retried.WithLabelValues(result).Inc()
	}
	if p.retry.id == w.status.Retry.ID {
		p.retried.Add(counts)
	}
	if counts.Delivered+counts.Skipped > 0 {
		w.status.Delivered += counts.Delivered
		w.status.Skipped += counts.Skipped
		w.status.Rejections = Rejections{Accepted: w.o.Now()}
		if letter.process == w.o.Process {
			w.status.DeadLetters--
		} else {
			w.status.settle(letter.process, 1)
		}
	}
}
