package budget

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// fakeNode is a gate with a clock that only its rests and the test move.
type fakeNode struct {
	*gate
	now   time.Duration
	busy  int // for how many more rests other work waits
	rests int
}

func newFakeNode() *fakeNode {
	n := &fakeNode{gate: newGate(), now: time.Hour}
	n.waiting = func() bool { return n.busy > 0 }
	n.elapsed = func() time.Duration { return n.now }
	n.sleep = func(ctx context.Context, d time.Duration) bool {
		n.now, n.busy, n.rests = n.now+d, n.busy-1, n.rests+1
		return ctx.Err() == nil
	}
	return n
}

func TestAWorkerRestsWhileOtherWorkWaits(t *testing.T) {
	for busy, want := range map[int]int{0: 0, 3: 3, 1000: maxRests} {
		n := newFakeNode()
		n.busy = busy
		if err := n.pass(t.Context()); err != nil || n.rests != want {
			t.Errorf("other work for %d rests: the worker rested %d times, want %d (%v)", busy, n.rests, want, err)
		}
	}
}

func TestOneWorkerRestsRegularlyForTheNetwork(t *testing.T) {
	n := newFakeNode()
	const workers, intervals = 8, 10
	for end := n.now + intervals*pollEvery; n.now <= end; n.now += pollEvery / 10 {
		for range workers {
			if err := n.pass(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	if n.rests != intervals {
		t.Errorf("%d rests in %d intervals", n.rests, intervals)
	}
}

func TestACanceledWorkerStopsAtOnce(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	n := newFakeNode()
	n.busy = 1000
	if err := n.pass(ctx); err == nil || n.rests > 1 {
		t.Errorf("%d rests, %v", n.rests, err)
	}
}

func TestTheSchedulerReportsWaitingGoroutines(t *testing.T) {
	var stop atomic.Bool
	var spinning sync.WaitGroup
	defer spinning.Wait()
	defer stop.Store(true)
	for range runtime.GOMAXPROCS(0) + 4 {
		spinning.Go(func() {
			for !stop.Load() {
				runtime.Gosched()
			}
		})
	}
	for deadline := time.Now().Add(time.Minute); !goroutinesWait(); {
		if time.Now().After(deadline) {
			t.Fatal("no goroutine waits, although there are more than processors")
		}
	}
}
