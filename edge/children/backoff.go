package children

import (
	"math/rand/v2"
	"time"
)

const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = time.Minute
)

// backoff gives growing delays. They vary, so that the sessions of many children that failed together
// are not opened together again.
type backoff struct{ delay time.Duration }

func (b *backoff) next() time.Duration {
	b.delay = min(max(2*b.delay, firstRetry), lastRetry)
	return b.delay/2 + rand.N(b.delay/2)
}

func (b *backoff) reset() { b.delay = 0 }
