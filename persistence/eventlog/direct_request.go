package eventlog

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

// busyBatch is the size from which batches are compressed: about three small messages. Records of
// one batch repeat their headers and member names, and each saved byte is saved again by every flush
// and compaction. A single small record does not shrink.
const busyBatch = 384

// retryDelay is the time between attempts to write to a log whose disk fails.
const retryDelay = 100 * time.Millisecond

// directSender has the batches in flight, and the producer id by which the log recognises a batch
// that is sent again.
type directSender struct {
	*directProducer
	ctx context.Context // ends when the producer is closed

	sending  sync.Mutex     // guards the following; it is taken before directProducer.mu
	batches  []*recordBatch // in flight
	retrying bool           // batches wait for another attempt
	timer    *time.Timer

	id    int64 // -1: there is no producer
	epoch int16
	// sequenceUnknown: a batch was given up that may have been written, so that its
	// sequence can't be used by another one.
	sequenceUnknown bool
}

func (s *directSender) run() {
	defer close(s.stopped)
	defer s.timer.Stop()
	for {
		var results []logserver.Appended
		var late bool
		select {
		case <-s.ctx.Done():
			s.abandon()
			return
		case <-s.wake:
		case <-s.timer.C:
			late = true
		case results = <-s.results:
		}
		// The log writes the next batches during the callbacks.
		s.deliver(s.step(results, late))
	}
}

// step handles the results of a request or the timer, and sends the next request. It returns the
// batches that are finished.
func (s *directSender) step(results []logserver.Appended, timer bool) (finished []*recordBatch) {
	s.sending.Lock()
	defer s.sending.Unlock()
	now := time.Now()
	if results != nil {
		finished = s.handleResults(results, now)
	}
	if timer && s.retrying || len(s.batches) == 0 && s.takeBatches(now) {
		s.send(logserver.WriteOptions{})
	}
	return finished
}

// release queues the batches that waited for a shared sync, which the scheduler starts afterwards.
// If a request is in flight, the batches follow as soon as that request is finished.
func (s *directSender) release() {
	s.mu.Lock()
	due := len(s.queued) > 0
	s.due = due
	s.mu.Unlock()
	if !due {
		return
	}
	s.sending.Lock()
	defer s.sending.Unlock()
	if len(s.batches) == 0 && s.takeBatches(time.Now()) {
		s.send(logserver.WriteOptions{Later: true})
	}
}

// takeBatches takes the first batch of each partition, unless they linger or wait for a shared sync.
func (s *directSender) takeBatches(now time.Time) bool {
	d := s.directProducer
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.due {
		return false
	}
	if wait := d.lingerLeft(now); wait > 0 {
		s.timer.Reset(wait)
		return false
	}
	more := 0
	for _, l := range d.queued {
		s.batches = append(s.batches, l.batches[0])
		if l.batches = slices.Delete(l.batches, 0, 1); len(l.batches) > 0 {
			d.queued[more] = l
			more++
		}
	}
	clear(d.queued[more:])
	d.queued, d.due = d.queued[:more], more > 0
	return len(s.batches) > 0
}

// lingerLeft returns how long the queued batches still linger. mu must be held.
func (d *directProducer) lingerLeft(now time.Time) time.Duration {
	if d.linger <= 0 || d.flushing > 0 || len(d.queued) == 0 {
		return 0
	}
	wait := d.linger
	for _, l := range d.queued {
		if len(l.batches) > 1 {
			return 0 // the first one is full
		}
		wait = min(wait, d.linger-now.Sub(l.batches[0].since))
	}
	return wait
}

// send gives the batches to the log.
func (s *directSender) send(o logserver.WriteOptions) {
	s.retrying = false
	if s.id < 0 {
		var err error
		if s.id, s.epoch, err = s.log.NewProducer(s.ctx); err != nil {
			s.id = -1
			if s.ctx.Err() != nil {
				return // nobody waits for results any more
			}
			results := make([]logserver.Appended, len(s.batches))
			for i := range results {
				results[i].Err = err
			}
			s.results <- results
			return
		}
	}
	batches := make([]logserver.Append, len(s.batches))
	for i, c := range s.batches {
		batches[i].Topic, batches[i].Partition = c.partition.topic, c.partition.partition
		if s.packers != nil {
			s.packers.compress(&c.batch, batch.Snappy, busyBatch)
		}
		batches[i].Batch = c.batch.Seal(batch.Producer{ID: s.id, Epoch: s.epoch, Sequence: c.partition.sequence})
		checked := c.batch.Checked()
		batches[i].Checked = &checked
	}
	s.log.Write(batches, o, func(results []logserver.Appended) { s.results <- results })
}

// handleResults returns the batches that were written or refused, or that have timed out.
// The others are sent again after a pause.
func (s *directSender) handleResults(results []logserver.Appended, now time.Time) []*recordBatch {
	var late bool
	for _, c := range s.batches {
		late = late || now.Sub(c.since) >= s.timeout
	}
	finished := make([]*recordBatch, 0, len(s.batches))
	var again []*recordBatch
	for i, c := range s.batches {
		c.result = results[i]
		switch err := c.result.Err; {
		case err == nil:
			c.partition.sequence = batch.AddSequence(c.partition.sequence, c.batch.Count())
		case errors.Is(err, kerr.KafkaStorageError) && !late:
			c.tried = true
			again = append(again, c)
			continue
		case c.tried || !refusedForTopic(err):
			s.sequenceUnknown = true
		}
		finished = append(finished, c)
	}
	s.batches = again
	if len(again) > 0 {
		s.retrying = true
		s.timer.Reset(retryDelay)
	} else if s.sequenceUnknown {
		// The log takes any sequence of a producer that is new to it.
		s.id, s.sequenceUnknown = -1, false
	}
	return finished
}

// deliver calls the callbacks of the records.
func (d *directProducer) deliver(finished []*recordBatch) {
	if len(finished) == 0 {
		return
	}
	n := 0
	for _, c := range finished {
		next := c.result.Base
		for _, r := range c.records {
			if next += r.records; c.result.Err == nil && r.record != nil {
				r.record.Offset = next - 1
			}
			r.done(r.record, c.result.Err)
		}
		n += len(c.records)
		clear(c.records)
		c.batch.Reset()
		*c = recordBatch{batch: c.batch, records: c.records[:0]}
		d.batchPool.Put(c)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.unacked -= n; d.unacked == 0 && d.drained != nil {
		close(d.drained)
		d.drained = nil
	}
}

// abandon fails all that is not done. The log may still write what is under way,
// so its memory is not used again.
func (s *directSender) abandon() {
	d := s.directProducer
	s.sending.Lock()
	left := s.batches
	d.mu.Lock()
	d.closed = true
	for _, l := range d.queued {
		left = append(left, l.batches...)
	}
	d.queued = nil
	d.mu.Unlock()
	s.sending.Unlock()
	for _, c := range left {
		for _, r := range c.records {
			r.done(r.record, ErrClosed)
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unacked = 0
	if d.drained != nil {
		close(d.drained)
	}
}
