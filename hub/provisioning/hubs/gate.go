package hubs

import (
	"context"
	"fmt"
	"sync"
	"time"
)

const (
	maxCalls   = 32   // in flight to one hub
	maxWaiting = 1024 // calls that wait for one hub
	// After a failure, a hub is not called for minPause, or for as long as it asks up to maxPause.
	minPause = time.Second
	maxPause = 10 * time.Second
)

// gate keeps a hub that is down or hangs from tying up the node.
//
// While the hub works, the gate admits maxCalls calls at a time, and further calls wait. A failure
// closes the gate: calls then fail at once with that failure. After a pause the gate admits a single
// call as a probe, and it opens again when a probe succeeds. So a hub that hangs holds many calls only
// until their first timeout, and one call at a time afterwards.
//
// A failure leaves the gate open if the hub has answered another call in the meantime. Such a hub is slow,
// or has lost one partition, and turning all calls away would only make them start over.
type gate struct {
	now   func() time.Time
	slots chan struct{} // one token for each call in flight

	mu      sync.Mutex
	waiting int
	answers uint64 // calls that the hub has answered
	failure error  // nil while the gate is open
	until   time.Time
	probing bool
}

func newGate(now func() time.Time) *gate {
	return &gate{now: now, slots: make(chan struct{}, maxCalls)}
}

// pass is the permission for one call. The caller must call exactly one of its methods.
type pass struct {
	*gate
	probe bool
	since uint64 // the gate's answers when the call began
}

// enter waits for a free slot.
func (g *gate) enter(ctx context.Context) (pass, error) {
	if err := g.queue(); err != nil {
		return pass{}, err
	}
	var err error
	select {
	case g.slots <- struct{}{}:
	case <-ctx.Done():
		err = fmt.Errorf("it is busy with %d other requests: %w", maxCalls, ctx.Err())
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waiting--
	if err != nil {
		return pass{}, err
	}
	if g.closed() { // by a call that failed while this call waited
		<-g.slots
		return pass{}, g.failure
	}
	g.probing = g.failure != nil
	return pass{g, g.probing, g.answers}, nil
}

func (g *gate) queue() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.closed():
		return g.failure
	case g.waiting == maxWaiting:
		return fmt.Errorf("%d other requests are waiting for it", maxWaiting)
	}
	g.waiting++
	return nil
}

// closed reports whether calls must fail at once. The lock must be held.
func (g *gate) closed() bool { return g.failure != nil && (g.probing || g.now().Before(g.until)) }

// succeeded ends a call that the hub has answered. It reports whether that has opened the gate.
func (p pass) succeeded() (opened bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.answers++
	if p.probe {
		p.failure = nil
	}
	p.leave()
	return p.probe
}

// failed ends a call that has failed. It reports whether that has closed an open gate.
func (p pass) failed(err error, retryAfter time.Duration) (first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.leave()
	if p.answers != p.since && retryAfter == 0 {
		return false
	}
	first = p.failure == nil
	p.failure, p.until = err, p.now().Add(min(max(retryAfter, minPause), maxPause))
	return first
}

// abandoned ends a call whose outcome is unknown.
func (p pass) abandoned() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.leave()
}

func (p pass) leave() {
	if p.probe {
		p.probing = false
	}
	<-p.slots
}
