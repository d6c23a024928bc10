package sinks

import (
	"errors"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	maxHeld    = 1 << 12 // entries of progress.held
	maxLeftOut = 1 << 16 // entries of progress.leftOut
)

// progress is what a partition shares with the worker. The worker's mutex guards it.
type progress struct {
	delivered int64 // every record before this offset is delivered, left out or lost
	reached   int64 // the greatest value of delivered; a Resumer may resume before it
	isOpen    bool  // the partition has a writer
	idle      bool  // everything is delivered, and the partition waits for new records
	err       error // why the partition does not work

	// trail identifies what the partition has read, which may be more than it has delivered. The
	// partition's goroutine may read trail without the mutex.
	trail            eventlog.Trail
	fingerprintsFrom int64 // the first offset whose record has a fingerprint

	held []heldBatch // written but not delivered, in order
	// leftOut has the offsets from delivered on that are dead letters or were skipped, so that a
	// retry neither writes nor counts them again. If it is full, a retry may do both.
	leftOut map[int64]struct{}
	// uncounted is how many records of the batches that are delivered next were left out.
	uncounted        int64
	lostFrom, lostTo int64 // the offsets that were last counted as lost

	rejected     []Rejection   // the last dead letters that are not yet counted in the sink's Rejections
	leftOutAtEnd int           // how many records at the end of the last batch were left out
	retried      RetryProgress // of the current retry
}

type heldBatch struct{ next, records, incomplete int64 }

// setOpen records whether the partition has a writer, and returns the delivered offset.
func (p *partition) setOpen(open bool) int64 {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.isOpen, p.held = open, nil
	return p.delivered
}

func (p *partition) setIdle(idle bool) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.idle = idle
}

// resumeAt sets the delivered offset, which may move back.
func (p *partition) resumeAt(offset int64) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	for at := range p.leftOut {
		if p.delivered <= at && at < offset { // in a batch that this worker will not count
			p.uncounted = max(0, p.uncounted-1)
		}
	}
	p.delivered, p.reached = offset, max(p.reached, offset)
}

// hold notes a batch whose records advance counts when they are delivered.
func (p *partition) hold(b Batch) {
	incomplete, repaired := countIncomplete(b.Records), slices.ContainsFunc(b.Records, IsRepaired)
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if repaired {
		p.w.status.RepairedAt = p.w.o.Now()
	}
	if len(p.held) == maxHeld { // merging neighbors only delays the count
		for i := range maxHeld / 2 {
			first, second := p.held[2*i], p.held[2*i+1]
			p.held[i] = heldBatch{second.next, first.records + second.records, first.incomplete + second.incomplete}
		}
		p.held = p.held[:maxHeld/2]
	}
	p.held = append(p.held, heldBatch{b.Next, int64(len(b.Records)), incomplete})
	p.leftOutAtEnd = 0
	for _, r := range slices.Backward(b.Records) {
		if _, ok := p.leftOut[r.Offset]; !ok {
			break
		}
		p.leftOutAtEnd++
	}
}

// advance moves the delivered offset forward, and reports whether the offset has changed.
func (p *partition) advance(offset int64) bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if offset <= p.delivered {
		return false
	}
	p.delivered, p.reached = offset, max(p.reached, offset)
	var records int64
	for len(p.held) > 0 && p.held[0].next <= offset {
		p.reportIncompleteLocked(p.held[0])
		records, p.held = records+p.held[0].records, p.held[1:]
	}
	left := min(records, p.uncounted)
	p.uncounted -= left
	p.w.status.Delivered += records - left
	add(p.w.o.Meters.Delivered, records-left)
	p.countRunLocked(records > left)
	if len(p.held) == 0 || len(p.leftOut) == maxLeftOut {
		for at := range p.leftOut {
			if at < offset {
				delete(p.leftOut, at)
			}
		}
	}
	return true
}

// isLeftOut reports whether a record is known to be a dead letter or to be skipped.
func (p *partition) isLeftOut(r *Record) bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	_, ok := p.leftOut[r.Offset]
	return ok
}

// leaveOut counts a record that is not delivered, unless the record was counted before.
func (p *partition) leaveOut(r *Record, count *int64, meter prometheus.Counter) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if _, ok := p.leftOut[r.Offset]; ok {
		return
	}
	if p.leftOut == nil {
		p.leftOut = map[int64]struct{}{}
	}
	if len(p.leftOut) < maxLeftOut {
		p.leftOut[r.Offset] = struct{}{}
	}
	if r.Offset >= 0 { // the records of a Poller are in no batch
		p.uncounted++
	}
	*count++
	add(meter, 1)
}

func (p *partition) skip(r *Record) { p.leaveOut(r, &p.w.status.Skipped, p.w.o.Meters.Skipped) }

// lose reports that retention has deleted the offsets in [from, to) before they were read.
func (p *partition) lose(from, to int64) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.loseLocked(from, to)
}

func (p *partition) loseLocked(from, to int64) {
	// A Resumer need not store a position that has only passed transaction markers.
	from = max(from, p.reached)
	gaps := p.w.o.Log.Gaps(p.topic.Name, p.number)
	n := gaps.Count(from, to) - gaps.Count(max(from, p.lostFrom), min(to, p.lostTo))
	if n <= 0 {
		return
	}
	p.lostFrom, p.lostTo = from, to
	w := p.w
	w.status.Lost, w.status.LostAt = w.status.Lost+n, w.o.Now()
	add(w.o.Meters.Lost, n)
	w.o.Logger.Error("retention deleted records before a sink delivered them; repair or resume the sink, or increase the topic's retention",
		"partition", p.number, "from", from, "to", to)
}

// fail records why the partition does not work.
func (p *partition) fail(err error) {
	w := p.w
	p.failures++
	if after, ok := errors.AsType[*retryAfterError](err); ok {
		w.turns.hold(after.wait)
	}
	if _, ok := errors.AsType[writeError](err); !ok && errors.Is(err, eventlog.ErrNoTopic) {
		w.wakeUp()
	}
	add(w.o.Meters.Failures, 1)
	w.mu.Lock()
	p.err = err
	w.mu.Unlock()
	w.reportFailing()
}

// succeed ends a failure. A failure to write ends only if the destination has proved that it
// works: a full database still accepts connections, and a Flusher accepts records in any case.
func (p *partition) succeed(proved bool) {
	if p.err == nil { // only this goroutine changes err
		return
	}
	if _, ok := errors.AsType[writeError](p.err); ok && !proved {
		return
	}
	p.failures = 0
	p.w.mu.Lock()
	p.err = nil
	p.w.mu.Unlock()
	p.w.reportFailing()
}
