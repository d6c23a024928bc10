package pause

import (
	"context"
	"math/rand/v2"
	"time"
)

// Backoff gives the delays between the attempts of an operation that keeps failing.
//
// The limit of the first delay is First, and each further failure doubles the limit until it reaches
// Max. A delay is a random time between half of its limit and the limit, so that callers that failed
// together do not retry together. Deterministic code therefore cannot use a Backoff.
//
// Next, Wait and Reset count the failures, and are not safe for concurrent use. A caller that has its
// own count uses Delay.
type Backoff struct {
	First, Max time.Duration

	failures int
}

// Delay returns the delay after a number of failures in a row. A number below 1 counts as 1.
func (b Backoff) Delay(failures int) time.Duration {
	limit := b.Max
	if doublings := max(failures-1, 0); b.First <= b.Max>>doublings { // shifting First instead could overflow
		limit = b.First << doublings
	}
	if limit <= 0 {
		return 0
	}
	return limit - rand.N(limit/2+1)
}

// Next counts a failure and returns the delay before the next attempt.
func (b *Backoff) Next() time.Duration {
	b.failures++
	return b.Delay(b.failures)
}

// Wait counts a failure, waits until the next attempt is due, and reports whether ctx is still alive.
func (b *Backoff) Wait(ctx context.Context) bool { return For(ctx, b.Next()) }

// Reset forgets the failures, so that the next delay is at most First.
func (b *Backoff) Reset() { b.failures = 0 }
