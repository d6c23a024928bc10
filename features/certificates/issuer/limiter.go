package issuer

import (
	"time"

	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/device/throttle"
)

const (
	// burst is how many certificates a device can get at once, for example because answers got lost.
	burst = 10
	// shortLived is the validity below which one certificate a minute would be too few.
	shortLived = 10 * time.Minute
	maxBuckets = 100_000
)

// limiter throttles devices that renew in a loop. It counts on each node separately. A refused request
// takes nothing, so a device that keeps asking gets its next certificate on time.
type limiter struct{ usual, short *throttle.Table }

func newLimiter() limiter {
	return limiter{
		usual: throttle.NewTable(throttle.Rate{N: burst, Per: burst * time.Minute}, maxBuckets),
		short: throttle.NewTable(throttle.Rate{N: burst, Per: burst * 2 * time.Second}, maxBuckets),
	}
}

// take counts a request, or returns an *issuance.ThrottledError.
func (l limiter) take(r *issuance.Request, generation string, validity, elapsed time.Duration) error {
	if r.Way == issuance.Admin {
		return nil
	}
	table, key := l.usual, r.DeviceID+"/"+generation
	if validity < shortLived {
		table = l.short
	}
	if r.Presented == nil { // a loop with the enrollment's credential must not block renewals
		key += "/first"
	}
	if wait := table.Take(key, elapsed, 1); wait > 0 {
		return &issuance.ThrottledError{RetryAfter: (wait + time.Second - 1).Truncate(time.Second)}
	}
	return nil
}
