package throttle

import (
	"sync/atomic"
	"time"
)

// Bucket holds what was taken from a rate: the moment, in nanoseconds, at which all
// of it is made up for (the generic cell rate algorithm). The zero Bucket is full.
//
// Moments are what has elapsed since any fixed one by the monotonic clock, never Unix
// times: a wall clock that is set back by an hour would refuse everything for an hour.
type Bucket struct{ until atomic.Int64 }

// Take takes n and returns 0, or takes nothing and returns how long to wait until n
// can be taken. More than the rate's N can be taken from a full bucket, and later
// events wait until all of it is made up for: otherwise batches would pass any rate.
func (b *Bucket) Take(r Rate, at time.Duration, n int) time.Duration { return b.take(r, at, n, false) }

// Reserve takes n in any case and returns how long to wait before the event may
// happen: those who wait go one after the other.
func (b *Bucket) Reserve(r Rate, at time.Duration, n int) time.Duration {
	return b.take(r, at, n, true)
}

// Allows reports whether Reserve would let n events happen at once. It takes nothing.
func (b *Bucket) Allows(r Rate, at time.Duration, n int) bool {
	return r.N == 0 || max(0, time.Duration(b.until.Load())-at) <= r.each()*time.Duration(r.N-n)
}

func (b *Bucket) take(r Rate, at time.Duration, n int, always bool) time.Duration {
	if r.N == 0 || n <= 0 {
		return 0
	}
	cost, burst := int64(r.each())*int64(n), r.N
	if !always {
		burst = max(burst, n)
	}
	for {
		old := b.until.Load()
		until := max(old, int64(at)) + cost
		wait := time.Duration(until-int64(at)) - r.each()*time.Duration(burst)
		if wait > 0 && !always {
			return wait
		}
		if b.until.CompareAndSwap(old, until) {
			return max(wait, 0)
		}
	}
}

// full reports whether nothing is left to make up for.
func (b *Bucket) full(at time.Duration) bool { return b.until.Load() <= int64(at) }
