package sinks

import (
	"errors"
	"slices"
	"time"
)

// RunLength is how many records in a row a destination must reject to be suspected of a fault.
const RunLength = 10

// Rejections describes the records that a destination has rejected since it last accepted a record.
//
// A run is counted over all partitions and nodes. Counted by partition, one device with a wrong
// clock that has a partition to itself would look like a broken destination.
type Rejections struct {
	Accepted time.Time   // when the destination last accepted a record
	Times    []time.Time // of the last RunLength rejections since then, in order; never changed in place
	Cause    string      // of the last rejection
	Remedy   string      // "" if the sink knows no remedy for the cause
}

// A remedier is the cause of a rejection that knows how the destination can be repaired.
type remedier interface {
	error
	Remedy() string
}

// IsRun reports whether the destination has rejected the last RunLength records.
func (r *Rejections) IsRun() bool { return len(r.Times) >= RunLength }

// add merges later events, or those of another node, into r.
func (r *Rejections) add(other Rejections) {
	if other.Accepted.After(r.Accepted) {
		r.Accepted = other.Accepted
	}
	if n := len(other.Times); n > 0 && !slices.ContainsFunc(r.Times, other.Times[n-1].Before) {
		r.Cause, r.Remedy = other.Cause, other.Remedy
	}
	times := slices.DeleteFunc(slices.Concat(r.Times, other.Times), r.Accepted.After)
	slices.SortFunc(times, time.Time.Compare)
	r.Times = times[max(0, len(times)-RunLength):]
}

// noteRejection remembers a dead letter until its batch is delivered. Only then is it known whether
// the destination has accepted the records around it.
func (p *partition) noteRejection(cause error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.rejected++
	p.rejection = cause
}

// countRunLocked adds the batches that were just delivered to the sink's run of rejections.
func (p *partition) countRunLocked(anyAccepted bool) {
	run, now := &p.w.status.Rejections, p.w.o.Now()
	if anyAccepted {
		*run = Rejections{Accepted: now}
		p.rejected = min(p.rejected, p.leftOutAtEnd)
	}
	if p.rejected == 0 {
		return
	}
	latest := Rejections{Times: slices.Repeat([]time.Time{now}, min(p.rejected, RunLength)), Cause: detailOf(p.rejection)}
	if r, ok := errors.AsType[remedier](p.rejection); ok {
		latest.Remedy = r.Remedy()
	}
	run.add(latest)
	p.rejected = 0
}
