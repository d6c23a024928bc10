package panels

import (
	"time"

	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/sql/past"
)

const (
	// overlap is how long before the previous run an update begins to read. A message becomes readable a
	// moment after its arrival time, and the clocks of nodes differ.
	overlap = 30 * time.Second
	// recheckAfter, or 100 times the cost of the previous recheck, is how often a run reads again what could
	// have changed unnoticed. That catches what the overlap misses.
	recheckAfter = 10 * time.Minute
	// refreshGain is a low estimate of how many times cheaper a refresh is than a recheck.
	refreshGain = 20
)

// state is what a SQL job keeps, so that its next run reads only what is new. Imports, deletions and a
// device that leaves the viewer's group change the job's key, and so end the state.
type state struct {
	memo    past.Memo
	series  *seriesState   // nil unless a time series cannot use the memo
	earlier *earlierStates // nil unless the job is a timeline of states
	// compared is the state of the same query over the compared range. It may be nil.
	compared *state

	periods periods // are read again with each recheck

	query     uint64    // see compiled.hash
	groupSize int       // see Group.Size
	recheck   time.Time // when the next recheck is due; the first run counts as one
}

// resume returns the state for a run of a job, given the state of the previous outcome.
func (j *Job) resume(s *state, query uint64, now time.Time) *state {
	if s == nil || s.query != query || s.groupSize != j.Group.Size { // the state lacks the devices that have joined
		s = &state{memo: past.Memo{MaxBytes: j.MemoBytes}, query: query, groupSize: j.Group.Size}
	}
	if s.memo.Settled = now.Add(-overlap).UnixMilli(); s.isDue(now) {
		s.memo.Doubt()
		s.series, s.earlier = nil, nil
	}
	return s
}

// periodsAt returns the periods that a run at a time may take over. s may be nil.
func (s *state) periodsAt(now time.Time) periods {
	if s == nil || s.isDue(now) {
		return periods{}
	}
	return s.periods
}

func (s *state) isDue(now time.Time) bool { return !now.Before(s.recheck) }

// succeeded notes the outcome of a run that began at a time. It changes the outcome's cost from that of
// this run to that of the next.
func (s *state) succeeded(o *results.Outcome, began time.Time) {
	if !s.isDue(began) {
		return
	}
	if s.recheck = began.Add(max(recheckAfter, 100*o.Cost)); s.series != nil {
		o.Cost = time.Duration(float64(o.Cost) * s.series.updateShare)
	} else if s.memo.Complete() {
		o.Cost /= refreshGain
	}
}

func (s *state) size() int {
	size := s.memo.Size() + 16*cap(s.periods.list)
	if s.compared != nil {
		size += s.compared.size()
	}
	if s.series != nil {
		return size + s.series.bytes
	}
	return size + s.earlier.size()
}
