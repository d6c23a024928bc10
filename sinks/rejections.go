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
	Last     []Rejection // the last RunLength rejections since then, in order; never changed in place
}

// Rejection says when and why a record was rejected.
type Rejection struct {
	At     time.Time
	Cause  string
	Remedy string // "" if the sink knows no remedy for the cause
}

// A remedier is the cause of a rejection that knows how the destination can be repaired.
type remedier interface {
	error
	Remedy() string
}

// IsRun reports whether the destination has rejected the last RunLength records.
func (r *Rejections) IsRun() bool { return len(r.Last) >= RunLength }

// Typical returns the latest rejection with the most frequent remedy. The very last rejection may
// come from a device with bad values, and would then hide the fault of the destination.
func (r *Rejections) Typical() (typical Rejection) {
	counts := map[string]int{}
	for _, rejection := range r.Last {
		counts[rejection.Remedy]++
		if counts[rejection.Remedy] >= counts[typical.Remedy] {
			typical = rejection
		}
	}
	return typical
}

// add merges later events, or those of another node, into r.
func (r *Rejections) add(other Rejections) {
	if other.Accepted.After(r.Accepted) {
		r.Accepted = other.Accepted
	}
	all := slices.DeleteFunc(slices.Concat(r.Last, other.Last), func(old Rejection) bool { return old.At.Before(r.Accepted) })
	slices.SortStableFunc(all, func(a, b Rejection) int { return a.At.Compare(b.At) })
	r.Last = lastOf(all, RunLength)
}

// lastOf returns at most n rejections from the end of all.
func lastOf(all []Rejection, n int) []Rejection { return all[max(0, len(all)-n):] }

// noteRejection remembers a dead letter until its batch is delivered. Only then is it known whether
// the destination has accepted the records around it.
func (p *partition) noteRejection(cause error) {
	rejection := Rejection{Cause: detailOf(cause)}
	if r, ok := errors.AsType[remedier](cause); ok {
		rejection.Remedy = r.Remedy()
	}
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.rejected = lastOf(append(p.rejected, rejection), RunLength)
}

// countRunLocked adds the batches that were just delivered to the sink's run of rejections.
func (p *partition) countRunLocked(anyAccepted bool) {
	run, now := &p.w.status.Rejections, p.w.o.Now()
	if anyAccepted {
		*run = Rejections{Accepted: now}
		p.rejected = lastOf(p.rejected, p.leftOutAtEnd)
	}
	for i := range p.rejected {
		p.rejected[i].At = now
	}
	run.add(Rejections{Last: p.rejected})
	p.rejected = nil
}
