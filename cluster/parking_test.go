package cluster

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/prometheus/client_golang/prometheus/testutil"
)

func stay(ctx actor.Context, d *testDevice)     { d.busy = true; ctx.Respond(true) }
func tellSeen(ctx actor.Context, d *testDevice) { ctx.Respond(slices.Clone(d.seen)) }

func (f *fixture) awaitParked(want int) {
	f.t.Helper()
	for deadline := time.Now().Add(patience); ; runtime.Gosched() {
		f.mu.Lock()
		got := f.parked.count
		f.mu.Unlock()
		if got == want {
			return
		}
		if time.Now().After(deadline) {
			f.t.Fatalf("%d actors are parked, want %d", got, want)
		}
	}
}

func TestParkingKeepsStateAndTheOrderOfMessages(t *testing.T) {
	f := newFixture(t, func(o *Options) { o.MaxRunning = 1 })
	const senders, devices, rounds = 4, 5, 100
	var wg sync.WaitGroup
	for sender := range senders {
		wg.Go(func() {
			for i := range devices * rounds {
				id := fmt.Sprintf("parks-%d-%d", sender, i%devices)
				sent := f.Send(id, i)
				answer, err := f.ask(id, do(tellSeen))
				if seen, _ := answer.([]int); sent != nil || len(seen) != i/devices+1 || !slices.IsSorted(seen) {
					t.Errorf("%s has seen %v after message %d: %v", id, seen, i, errors.Join(sent, err))
					return
				}
			}
		})
	}
	wg.Wait()
	if got := testutil.ToFloat64(f.metrics.actors); got != senders*devices {
		t.Errorf("%v actors are counted, want %d", got, senders*devices)
	}
}

func TestAParkedActorStaysUntilItIsIdleOrItsPartitionMoves(t *testing.T) {
	f := newFixture(t, func(o *Options) { o.MaxRunning = 1 })
	f.mustAsk("parks-idle", "hello")
	f.mustAsk("parks-busy", do(stay))
	f.awaitParked(1)
	f.now.Add(7200)
	f.sweep() // passivates the first actor, and parks the second
	f.awaitParked(1)
	f.now.Add(7200)
	f.sweep()
	if n, left := f.starts("parks-busy"), testutil.ToFloat64(f.metrics.actors); n != 1 || left != 1 {
		t.Fatalf("the busy actor was started %d times and %v actors are left, want 1 and 1", n, left)
	}
	if err := f.Notify("parks-busy", 7); err != nil {
		t.Fatal(err)
	}
	if seen := f.mustAsk("parks-busy", do(tellSeen)).([]int); len(seen) != 1 {
		t.Errorf("the parked actor has seen %v, want the notice", seen)
	}
	f.now.Add(7200)
	f.sweep()
	f.awaitParked(1)
	f.Retire(f.opts.Partitions("parks-busy"))
	if seen := f.mustAsk("parks-busy", do(tellSeen)).([]int); len(seen) != 0 {
		t.Errorf("the state %v has survived the move of its partition", seen)
	}
}

// The sessions of a partition that has moved here arrive through Send.
func TestSendGetsAnActorOnAFullNode(t *testing.T) {
	f := newFixture(t, func(o *Options) { o.MaxActivations = 1 })
	f.mustAsk("parks-a", do(stay))
	if _, err := f.ask("parks-b", "hello"); !errors.Is(err, ErrFull) {
		t.Fatalf("error %v", err)
	}
	if err := f.Send("parks-b", 1); err != nil {
		t.Fatal(err)
	}
	f.mustAsk("parks-b", "hello")
}
