package action

import (
	"bytes"
	"container/list"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sinks"
)

// writer applies the rows of one partition.
//
// Write puts each row into the queue of its device and returns. Each queue has a goroutine, which
// handles one row at a time, as the devices core requires. Devices thus proceed independently, and
// their requests share the writes to the log. Flush reports the oldest row that is not finished, so
// that the next writer starts there; the core drops the later rows that were already applied.
//
// A row counts against one of two bounds:
//
//   - A row is active if it needs only the hub, or is the next method call of its device. When too
//     many rows are active, Write waits, and the backlog stays in the topic.
//   - A row is waiting if it exceeds its device's rate, is in a loop, or follows another method
//     call. Write must not wait for such rows, because that would delay the other devices of the
//     partition. A row for which there is no room becomes a dead letter.
type writer struct {
	*Sink
	partition sinks.Partition
	source    string
	caller    uint64 // see device.Action.Caller

	ctx     context.Context // ends when the writer is closed
	cancel  context.CancelFunc
	running sync.WaitGroup
	changed chan struct{} // signals that a row has finished

	// Guarded by Sink.mu.
	next   int64     // offset after the rows that Write has taken; -1 before the first batch
	held   list.List // of *row that are not finished, by offset
	queues map[device.Ref]*queue
	active load
	err    error // why a row could not be finished; the writer must be replaced
}

// load is an amount of rows.
type load struct{ rows, bytes int }

func (l *load) add(r *row, sign int) { l.rows, l.bytes = l.rows+sign, l.bytes+sign*r.size }

func (l load) reaches(limit load) bool { return l.rows >= limit.rows || l.bytes >= limit.bytes }

// bounds limit the rows in memory.
type bounds struct {
	active  load // of one writer
	waiting load // of all writers of a sink
	device  load // waiting for one device in one writer
}

var defaultBounds = bounds{active: load{1024, 4 << 20}, waiting: load{50_000, 64 << 20}, device: load{1000, 4 << 20}}

// row is a record that is not finished.
type row struct {
	request
	record *sinks.Record // a copy, because the original keeps its whole batch in memory
	size   int
	// notBefore is set for a row in a loop. See lineage.
	notBefore time.Time
	waiting   bool
	hadToken  bool          // the rate limit has already counted the row
	place     *list.Element // in writer.held
}

// rowOverhead is the memory of a row apart from its text.
const rowOverhead = 768

// queue holds the rows of one device, oldest first.
type queue struct {
	rows    []*row
	waiting load
}

// refusal is the reason why a row becomes a dead letter.
type refusal struct {
	outcome outcome
	cause   error
}

// flushEvery is how often the worker learns the position while rows are held.
const flushEvery = 50 * time.Millisecond

// Write implements sinks.Writer.
func (w *writer) Write(ctx context.Context, b sinks.Batch) error {
	for _, record := range b.Records {
		if err := w.awaitRoom(ctx); err != nil {
			return err
		}
		w.take(record)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.next = b.Next
	return w.err
}

// Flush implements sinks.Flusher.
func (w *writer) Flush(_ context.Context, now time.Time) (delivered int64, again time.Time, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if oldest := w.held.Front(); oldest != nil {
		return oldest.Value.(*row).record.Offset, now.Add(flushEvery), w.err
	}
	return w.next, time.Time{}, w.err
}

// Close implements sinks.Writer.
func (w *writer) Close() {
	w.cancel()
	w.running.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.held.Len() > 0 {
		w.release(w.held.Front().Value.(*row))
	}
}

// awaitRoom waits until another row may become active.
func (w *writer) awaitRoom(ctx context.Context) error {
	for {
		w.mu.Lock()
		full, err := w.active.reaches(w.bounds.active), w.err
		w.mu.Unlock()
		if !full || err != nil {
			return err
		}
		select {
		case <-w.changed:
		case <-ctx.Done():
			return fmt.Errorf("the sink stopped waiting for its device actions (twin updates, messages or method calls) to finish: %w", ctx.Err())
		}
	}
}

// take skips a record, queues its action, or starts to write its dead letter.
func (w *writer) take(record *sinks.Record) {
	if record.Value == nil || sinks.IsRepaired(record) { // nil is a tombstone of a compacted topic
		w.partition.Skip(record)
		return
	}
	deadline := sinks.InputTime(record).Add(w.limits.MaxAge)
	if deadline.Before(record.Timestamp) {
		w.counters.count(backfill)
		w.warn(aboutBackfill, fmt.Sprintf("rows are ignored as a backfill, because their query computed them from input that was older than the query or more than %s old", duration.Format(w.limits.MaxAge)))
		w.partition.Skip(record)
		return
	}
	r := &row{record: copyOf(record), size: rowOverhead + len(record.Key) + 2*len(record.Value)}
	refused := w.prepare(r, record, deadline)
	traced := refused == nil && w.watchesForLoops()
	limited := false
	w.mu.Lock()
	if traced {
		w.lineage.trace(r, record)
	}
	if refused == nil {
		limited, refused = w.enqueue(r)
	}
	r.place = w.held.PushBack(r)
	if r.waiting {
		w.waiting.add(r, +1)
	} else {
		w.active.add(r, +1)
	}
	w.mu.Unlock()
	switch {
	case !r.notBefore.IsZero():
		w.warnOfTracedLoop(r.action.Ref)
	case limited:
		w.warnOfRate(r.action.Ref)
	}
	if refused != nil {
		w.running.Go(func() { w.finish(r, w.deadLetter(r, refused)) })
	}
}

// copyOf copies the parts of a record that its dead letter needs.
func copyOf(r *sinks.Record) *sinks.Record {
	return &sinks.Record{
		Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp, Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value),
	}
}

// prepare fills in the request of a row, or returns why the row causes no action.
func (w *writer) prepare(r *row, record *sinks.Record, deadline time.Time) *refusal {
	var err error
	if !w.allowWriters {
		err = sinks.CheckWriter(record)
	}
	var on topics
	if err == nil {
		on, err = w.topics.render(record)
	}
	if err == nil {
		r.request, err = parse(w.kind, record.Value, on)
	}
	if err != nil {
		return &refusal{invalid, err}
	}
	if w.Now().After(deadline) {
		return w.tooOld()
	}
	a := &r.action
	a.Source, a.Offset, a.Deadline, a.Caller = w.source, record.Offset, deadline, w.caller
	a.Audit = device.Audit{Actor: ActorPrefix + w.name, RequestID: fmt.Sprintf("%s/%d/%d", w.partition.Topic, w.partition.Number, record.Offset)}
	return nil
}

func (w *writer) tooOld() *refusal {
	return &refusal{expired, fmt.Errorf("%w of %s", device.ErrExpired, duration.Format(w.limits.MaxAge))}
}

// enqueue adds a row to the queue of its device, or returns why there is no room. It also reports
// whether the row exceeds the device's rate. Sink.mu must be held.
func (w *writer) enqueue(r *row) (limited bool, refused *refusal) {
	ref := r.action.Ref
	q, running := w.queues[ref]
	if !running {
		q = &queue{}
	}
	tokens := len(q.rows) + 1
	if len(q.rows) > 0 && q.rows[0].hadToken {
		tokens--
	}
	limited = w.limiter.wait(ref, w.Now(), tokens) > 0
	if limited || !r.notBefore.IsZero() || q.waiting.rows > 0 || running && w.kind == device.KindMethod {
		switch {
		case q.waiting.reaches(w.bounds.device):
			return limited, &refusal{overflow, fmt.Errorf("the row's action was not performed, because %d rows already wait for device %s, whose rate limit for actions is %s", q.waiting.rows, ref, w.rate)}
		case w.waiting.reaches(w.bounds.waiting):
			return limited, &refusal{overflow, fmt.Errorf("the row's action was not performed, because device %s cannot receive another action yet, and %d rows of the sink already wait; the rate limit is %s", ref, w.waiting.rows, w.rate)}
		}
		r.waiting = true
		q.waiting.add(r, +1)
	}
	q.rows = append(q.rows, r)
	if !running {
		w.queues[ref] = q
		w.running.Go(func() { w.serve(ref, q) })
	}
	return limited, nil
}

// serve handles the rows of a device in order, until the queue is empty or the writer fails.
func (w *writer) serve(ref device.Ref, q *queue) {
	for {
		w.mu.Lock()
		if len(q.rows) == 0 {
			delete(w.queues, ref)
			w.mu.Unlock()
			return
		}
		r := q.rows[0]
		w.mu.Unlock()
		err := w.handle(r)
		if w.finish(r, err); err != nil {
			return
		}
		w.mu.Lock()
		if q.rows[0], q.rows = nil, q.rows[1:]; r.waiting {
			q.waiting.add(r, -1)
		}
		w.mu.Unlock()
	}
}

// finish releases a row, or keeps the row and fails the writer if err is not nil.
func (w *writer) finish(r *row, err error) {
	w.mu.Lock()
	if err == nil {
		w.release(r)
	} else if w.err == nil {
		w.err = err
	}
	w.mu.Unlock()
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// release stops holding a row. Sink.mu must be held.
func (w *writer) release(r *row) {
	w.held.Remove(r.place)
	if r.waiting {
		w.waiting.add(r, -1)
	} else {
		w.active.add(r, -1)
	}
}

func (w *writer) deadLetter(r *row, why *refusal) error {
	if err := w.partition.DeadLetter(w.ctx, r.record, why.cause); err != nil {
		return err
	}
	w.counters.count(why.outcome)
	return nil
}
