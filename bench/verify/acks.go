package verify

import (
	"sync"
	"time"
)

// acknowledgements counts how long messages wait for theirs, in milliseconds.
type acknowledgements struct {
	mu     sync.Mutex // guards the following
	counts [10_000]int
	total  int
}

func (a *acknowledgements) add(d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.counts[min(int(d/time.Millisecond), len(a.counts)-1)]++
	a.total++
}

// within returns the time in which a part q of them came.
func (a *acknowledgements) within(q float64) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	rest := int(q * float64(a.total))
	for ms, n := range a.counts {
		if rest -= n; rest < 0 {
			return time.Duration(ms+1) * time.Millisecond
		}
	}
	return 0
}
