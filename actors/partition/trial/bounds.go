package trial

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
)

// rowOverhead is about what a row takes in memory beside its key and value.
const rowOverhead = 64

// size is about the memory that effects take.
func size(e *partition.Effects) int { return e.Bytes() + e.Len()*rowOverhead }

// within returns an error if the trial must end: its context has ended, or the rows would exceed a
// bound with those that a core has written and not yet handed over.
func (r *run) within(pending *partition.Effects) error {
	switch {
	case r.rows+pending.Len() > r.o.MaxRows:
		return fmt.Errorf("the query produces more than %d rows; use fewer records or a longer window hop%.0w", r.o.MaxRows, ErrOptions)
	case r.held+size(pending) > r.o.MaxBytes:
		return fmt.Errorf("%w: the query produces more than %d MiB of rows at once; use fewer records or columns, or a longer window hop", ErrMemory, r.o.MaxBytes>>20)
	}
	return r.ctx.Err()
}

// The open windows are measured after measureBytes of input, in which a record counts as at least
// measureRecord. That takes a look at each query in each core, which is too much for each record.
const (
	measureBytes  = 16 << 10
	measureRecord = 256
)

// measure notes that a record was applied, and returns an error if the open windows exceed their bound.
func (r *run) measure(payload int) error {
	if r.fed += max(payload, measureRecord); r.fed < measureBytes {
		return nil
	}
	r.fed = 0
	var f partition.Figures
	var state int64
	r.eachCore(func(c *pipelines.Core) {
		f.Pipelines = f.Pipelines[:0]
		c.Report(&f)
		for i := range f.Pipelines {
			state += f.Pipelines[i].StateBytes
		}
	})
	if state > r.o.MaxState {
		return fmt.Errorf("%w: the open windows take more than %d MiB; use fewer records, fewer groups or shorter windows", ErrMemory, r.o.MaxState>>20)
	}
	return nil
}

func (r *run) eachCore(f func(*pipelines.Core)) {
	for _, s := range r.sources {
		for _, c := range s.cores {
			f(c)
		}
	}
	if r.merging != nil {
		f(r.merging)
	}
}
