package sinks

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// minWait is the pause after the first failure. It doubles with each further failure.
const minWait = 200 * time.Millisecond

// minLimitedWait replaces minWait for a sink with a limited number of attempts. The sum of its pauses is the
// longest outage that causes no dead letters.
const minLimitedWait = 500 * time.Millisecond

// partition delivers one partition of the topic. Its offsets are in this order:
//
//	delivered <= written <= the position of tail
//
// The first two differ only for a Flusher, and the last two only during a turn. After a failed
// write, the partition goes back to delivered, or to where a Resumer says it stopped.
type partition struct {
	w      *Worker
	topic  eventlog.TopicInfo
	number int32
	wake   chan struct{} // ends the wait for records

	// Owned by the goroutine of Worker.Run.
	committed eventlog.GroupOffset // what the consumer group has
	copied    eventlog.GroupOffset // what the copy of the position has
	copiedAt  time.Time            // of the last attempt to write the copy
	cancel    context.CancelFunc   // nil while the partition is stopped
	done      chan struct{}

	// Owned by the partition's goroutine.
	tail     *eventlog.Tail
	writer   Writer    // nil until it is opened
	written  int64     // where the next batch begins
	flushAt  time.Time // when the Flusher is due; zero if the writer holds no records
	pollAt   time.Time // when the Poller is due
	failures int       // since the partition last worked
	verifyAt time.Time // when the Verifier is due
	anchored bool      // the Verifier's destination has had a position
	checked  int64     // the tail's interruptions when the trail was last compared with the log
	retry    retry

	progress // guarded by w.mu
}

// start starts the partition's goroutine, unless it is running.
func (p *partition) start(ctx context.Context) {
	if p.cancel != nil {
		return
	}
	ctx, p.cancel = context.WithCancel(ctx)
	p.done = make(chan struct{})
	go func() {
		defer close(p.done)
		p.run(ctx)
	}()
}

// stopAll stops the goroutines of partitions and waits for them.
func stopAll(partitions []*partition) {
	for _, p := range partitions {
		if p.cancel != nil {
			p.cancel()
		}
	}
	for _, p := range partitions {
		if p.cancel != nil {
			<-p.done
			p.cancel = nil
		}
	}
}

func (p *partition) run(ctx context.Context) {
	p.tail = p.w.o.Log.NewTail(p.topic, p.number, 0) // open sets the position
	defer p.tail.Close()
	defer p.closeWriter()
	for p.w.turns.take(ctx) {
		err := p.work(ctx)
		if err != nil && ctx.Err() == nil {
			p.fail(err) // before the next turn begins, in case the destination asks for a pause
		}
		p.w.turns.give()
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			p.wait(ctx)
		default:
			p.tail.Close() // frees the records that were fetched ahead
			p.tail.MoveTo(p.written)
			pause.For(ctx, p.backoff())
		}
	}
}

// backoff returns the pause before the next attempt.
func (p *partition) backoff() time.Duration {
	retry := pause.Backoff{First: minWait, Max: p.w.o.MaxWait}
	if p.w.limits.Attempts > 0 {
		retry.First = minLimitedWait
	}
	return retry.Delay(p.failures)
}

// wait returns when the partition may have new records, or other work is due.
func (p *partition) wait(ctx context.Context) {
	moved := p.tail.Moved()
	if moved == nil || p.retryDue() {
		return
	}
	var due <-chan time.Time
	if p.flushAt.IsZero() {
		p.setIdle(true)
		defer p.setIdle(false)
		if _, ok := p.writer.(Verifier); ok {
			due = time.After(time.Until(p.verifyAt))
		}
	} else {
		due = time.After(p.flushAt.Sub(p.w.o.Now()))
	}
	select {
	case <-moved:
	case <-due:
	case <-p.pollDue():
	case <-p.wake:
	case <-ctx.Done():
	}
}

// work does what is possible in one turn.
func (p *partition) work(ctx context.Context) error {
	if err := p.verify(ctx); err != nil {
		return err
	}
	if p.writer == nil {
		if err := p.open(ctx); err != nil {
			return err
		}
	}
	b, readErr := p.read(ctx)
	for readErr == nil && b.Next > b.From {
		// While partitions wait for a turn, the other turns keep the destination busy.
		readAhead := p.tail.Moved() == nil && !p.w.turns.wanted() && !p.retryDue()
		var reading sync.WaitGroup
		var next Batch
		if readAhead {
			reading.Go(func() { next, readErr = p.read(ctx) })
		}
		err := p.deliver(ctx, b)
		reading.Wait()
		if err != nil {
			return p.writerFailed(err)
		}
		b = next
	}
	if err := p.poll(ctx); err != nil {
		return p.writerFailed(err)
	}
	if !p.flushAt.IsZero() && !p.w.o.Now().Before(p.flushAt) {
		if err := p.flush(ctx); err != nil {
			return p.writerFailed(err)
		}
	}
	if errors.Is(readErr, errInterrupted) {
		_, _, err := p.retrace(ctx)
		return err
	}
	if errors.Is(readErr, eventlog.ErrOffsetOutOfRange) {
		return p.skipDeleted(ctx)
	}
	if readErr == nil && p.retryDue() {
		if err := p.retryStep(ctx); err != nil {
			return p.writerFailed(err)
		}
	}
	if readErr == nil {
		p.succeed(p.flushAt.IsZero())
	}
	return readErr
}

func (p *partition) describe() Partition {
	o := &p.w.o
	return Partition{
		HubID: o.HubID, Sink: o.Name, SinkID: o.ID, Moves: o.Moves, Topic: o.Topic, TopicID: p.topic.ID, Number: p.number,
		DeadLetter: p.deadLetter, Skip: p.skip, fingerprinted: p.fingerprinted,
	}
}

// open opens the writer, and moves to the offset at which the writer continues.
func (p *partition) open(ctx context.Context) error {
	trail, setBack, err := p.retrace(ctx)
	if err != nil {
		return err
	}
	described := p.describe()
	described.Setbacks = trail.Setbacks
	opening, cancel := context.WithTimeout(ctx, p.w.limits.Timeout)
	defer cancel()
	writer, err := p.w.o.Sink.Open(opening, described)
	if err != nil {
		return err
	}
	p.writer = writer
	if err := p.place(ctx, trail, setBack); err != nil {
		p.closeWriter()
		return err
	}
	if v, ok := writer.(Verifier); ok {
		ctx, cancel := context.WithTimeout(ctx, p.w.limits.Timeout)
		defer cancel()
		if err := p.anchor(ctx, v); err != nil {
			return p.writerFailed(err)
		}
	}
	p.tail.MoveTo(p.written)
	p.succeed(false)
	return nil
}

func (p *partition) closeWriter() {
	if p.writer != nil {
		p.writer.Close()
		p.writer, p.flushAt, p.pollAt = nil, time.Time{}, time.Time{}
		p.retry.letters = nil // the next writer must find out what is still pending
		p.setOpen(false)
	}
}

// writeError marks an error of Write or Flush.
type writeError struct{ error }

func (e writeError) Unwrap() error { return e.error }

// writerFailed closes a writer that cannot continue after an error, and returns the error.
func (p *partition) writerFailed(err error) error {
	if !isPlain(p.writer) {
		p.closeWriter()
	}
	return writeError{err}
}

func isPlain(w Writer) bool {
	_, resumes := w.(Resumer)
	_, flushes := w.(Flusher)
	return !resumes && !flushes
}

// skipDeleted moves to the start of the partition after a read outside of the log.
func (p *partition) skipDeleted(ctx context.Context) error {
	o := &p.w.o
	ranges, err := o.Log.Offsets(ctx, o.Topic)
	if err != nil {
		return err
	}
	if err := p.w.requireTopic(ctx, p.topic); err != nil {
		return err
	}
	r := ranges[p.number]
	switch {
	case p.written < r.Start:
		p.lose(p.written, r.Start)
	case p.written <= r.High:
		return fmt.Errorf("cannot read topic %s partition %d at offset %d: %w", o.Topic, p.number, p.written, eventlog.ErrOffsetOutOfRange)
	default: // the log was set back, and open finds where to continue
		p.closeWriter()
		p.tail.MoveTo(p.written)
		return nil
	}
	p.written = r.Start
	p.tail.MoveTo(p.written)
	if p.flushAt.IsZero() {
		p.advance(p.written)
	}
	return nil
}
