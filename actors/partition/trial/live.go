package trial

import "github.com/gemello/gemello/windows"

// idle lets the clock of a live trial run up to a time, or until no core waits for the clock. The steps are
// seconds, and grow after two hours so that a window of a year closes quickly.
func (r *run) idle(until windows.Tick) (err error) {
	open := r.o.Live && r.applied > 0
	for clock := r.last; open && err == nil && clock < until; {
		open, err = r.tick(clock)
		clock += max(1, (clock-r.last)/windows.Hour)*windows.Second - clock%windows.Second
	}
	return err
}

// measureLag keeps the watermark of a source's writer behind the rows that have yet to arrive.
func (r *run) measureLag(s *source) {
	timed := s.newTimeReader(nil)
	for i := range r.o.Chains {
		c := &r.o.Chains[i]
		for j := 0; r.o.Live && c.Source == s.name && j < len(s.records); j++ {
			if at, ok := timed.eventTime(&s.records[j], s.records[j].Arrival); ok {
				c.lag = max(c.lag, s.records[j].Arrival-at)
			}
		}
	}
}
