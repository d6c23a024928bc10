package action

import (
	"maps"
	"time"

	"github.com/gemello/gemello/device"
)

// limiter holds a token bucket for each device, as the time at which the bucket is full again.
// Unlike a throttle.Table, it can predict the wait of a queued row and take a token back.
type limiter struct {
	each, period time.Duration // in which one token, and all tokens, are replaced
	full         map[device.Ref]time.Time
	pruneAt      int // number of buckets at which the full buckets are forgotten
}

const minPrune = 1024

func newLimiter(count int, period time.Duration) limiter {
	return limiter{each: period / time.Duration(count), period: period, full: map[device.Ref]time.Time{}, pruneAt: minPrune}
}

// wait returns how long it takes until a device has had n more tokens.
func (l *limiter) wait(ref device.Ref, now time.Time, n int) time.Duration {
	return max(0, l.fullAt(ref, now).Sub(now)+time.Duration(n)*l.each-l.period)
}

// take takes a token and returns 0, or takes nothing and returns how long to wait for a token.
func (l *limiter) take(ref device.Ref, now time.Time) time.Duration {
	if wait := l.wait(ref, now, 1); wait > 0 {
		return wait
	}
	if len(l.full) >= l.pruneAt {
		maps.DeleteFunc(l.full, func(_ device.Ref, full time.Time) bool { return !full.After(now) })
		l.pruneAt = max(minPrune, 2*len(l.full))
	}
	l.full[ref] = l.fullAt(ref, now).Add(l.each)
	return 0
}

// giveBack returns the token of a row that did nothing to the device.
func (l *limiter) giveBack(ref device.Ref, now time.Time) {
	if full := l.fullAt(ref, now).Add(-l.each); full.After(now) {
		l.full[ref] = full
	} else {
		delete(l.full, ref)
	}
}

func (l *limiter) fullAt(ref device.Ref, now time.Time) time.Time {
	if full := l.full[ref]; full.After(now) {
		return full
	}
	return now
}
