package udf

import (
	"sync"
	"time"
)

// watchdogStep is how often a watchdog looks at a running call.
const watchdogStep = 100 * time.Millisecond

// A watchdog stops a call that runs too long, by revoking access to the machine's memory. The
// interpreter then faults at its next step, and the fault becomes a panic of the calling goroutine.
//
// The interpreter's own interrupt hook would not do: it is not polled inside built-in functions,
// and a single String.indexOf or Array.join can run for hours.
//
// The watchdog counts its own steps instead of comparing with a deadline. When the whole process is
// paused, the call is charged for one step only, and need not run again (see Engine.timed).
type watchdog struct {
	memory []byte
	timer  *time.Timer

	mu             sync.Mutex
	began          time.Time
	limit, counted time.Duration // a limit of 0 means that no call is being watched
	revoked        bool
	armed          bool // a step is due; the timer keeps running between calls, which is cheaper than setting it for each
}

func newWatchdog(memory []byte) *watchdog {
	w := &watchdog{memory: memory}
	w.timer = time.AfterFunc(time.Hour, w.step)
	w.timer.Stop()
	return w
}

// watch starts to watch a call that may take the given time.
func (w *watchdog) watch(limit time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.began, w.limit, w.counted = time.Now(), limit, 0
	if !w.armed || limit < watchdogStep {
		w.armed = true
		w.timer.Reset(min(limit, watchdogStep))
	}
}

func (w *watchdog) step() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.limit == 0 {
		w.armed = false
		return
	}
	// A step that was due for the previous call can arrive at any time after this call began.
	if w.counted = min(w.counted+watchdogStep, time.Since(w.began)); w.counted >= w.limit {
		w.revoked = protectMemory(w.memory, noAccess) == nil
	}
	if !w.revoked {
		w.timer.Reset(min(max(w.limit-w.counted, time.Millisecond), watchdogStep))
	}
}

// stop ends the watch. It returns the time to charge, and whether the memory has been revoked.
func (w *watchdog) stop() (took time.Duration, revoked bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.limit = 0
	return min(time.Since(w.began), w.counted+watchdogStep), w.revoked
}
