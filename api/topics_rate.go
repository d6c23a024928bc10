package api

import (
	"time"

	"github.com/gemello/gemello/api/rest"
)

// recordRate lets at most so many records a second pass. Each second begins with the first
// record after the one before, so that a topic which gets all its records at once loses none
// that fit. It is not safe for concurrent use.
type recordRate struct {
	rate   int // 0: all pass
	begin  time.Time
	passed int
	over   int // that did not pass since begin
}

// mostOver is how many records too many are read in a second. To read all of a topic that gets
// hundreds of thousands would cost the node as much as to make them.
const mostOver = 2000

func (r *recordRate) pass(now time.Time) bool {
	if r.rate == 0 {
		return true
	}
	if now.Sub(r.begin) >= time.Second {
		r.begin, r.passed, r.over = now, 0, 0
	}
	if r.passed == r.rate {
		r.over++
		return false
	}
	r.passed++
	return true
}

// rest is how long a reader may leave the topic alone: the rest of a second with mostOver.
func (r *recordRate) rest(now time.Time) time.Duration {
	if r.over < mostOver {
		return 0
	}
	return max(r.begin.Add(time.Second).Sub(now), 0)
}

// skipTold is how long a stream gathers records that it leaves out before it tells how many.
const skipTold = time.Second

// skipped counts the records that a stream has left out and not told yet.
type skipped struct {
	n     int64
	since time.Time
}

func (s *skipped) add(n int64, now time.Time) {
	if s.n == 0 {
		s.since = now
	}
	s.n += max(n, 0)
}

// due returns how long it takes until the count has to be told; false: there is none.
func (s *skipped) due(now time.Time) (time.Duration, bool) {
	return max(s.since.Add(skipTold).Sub(now), 0), s.n > 0
}

// line tells the count, and begins anew.
func (s *skipped) line() []byte {
	line := rest.Marshal(struct {
		Skipped int64 `json:"skipped"`
	}{s.n})
	s.n = 0
	return line
}
