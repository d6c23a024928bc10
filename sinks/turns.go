package sinks

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// maxRetryAfter limits the pause that a destination can ask for.
const maxRetryAfter = time.Hour

// turns limits how many partitions of a sink work at the same time. Partitions get their turns in
// the order in which they asked.
type turns struct {
	taken     chan struct{}
	waiting   atomic.Int32
	notBefore atomic.Pointer[time.Time] // the end of the pause that the destination asked for
}

func newTurns(n int) *turns {
	t := &turns{taken: make(chan struct{}, n)}
	t.notBefore.Store(&time.Time{})
	return t
}

// take waits for a turn, and reports false if ctx ended first. The caller ends the turn with give.
func (t *turns) take(ctx context.Context) bool {
	t.waiting.Add(1)
	defer t.waiting.Add(-1)
	select {
	case t.taken <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	for t.held() > 0 {
		if !pause.For(ctx, t.held()) {
			t.give()
			return false
		}
	}
	return true
}

func (t *turns) give() { <-t.taken }

// wanted reports whether the partitions that have a turn should end it after their current batch.
func (t *turns) wanted() bool { return t.waiting.Load() > 0 || t.held() > 0 }

// hold lets no turn begin for the time d.
func (t *turns) hold(d time.Duration) {
	if d = min(d, maxRetryAfter); d > t.held() {
		t.notBefore.Store(new(time.Now().Add(d)))
	}
}

// held returns how long no turn may begin, which is not positive if turns may begin now.
func (t *turns) held() time.Duration { return time.Until(*t.notBefore.Load()) }
