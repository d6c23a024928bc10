package actors_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// stallingProducer cannot commit while its gate is locked.
type stallingProducer struct {
	host.Producer
	gate *sync.RWMutex
}

func (p stallingProducer) CommitParts(ctx context.Context, next func() []eventlog.Row) error {
	p.gate.RLock()
	defer p.gate.RUnlock()
	return p.Producer.CommitParts(ctx, next)
}

func TestAMethodWaitsWhileTheLogStalls(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := newHarness(t)
	var gate sync.RWMutex
	n, err := actors.Start(t.Context(), actors.Options{
		Log: h.log, Cluster: joinCluster, Hub: "hub", Data: h.dir, Partitions: 1, Node: "a", Weight: 1, CommitEvery: 20 * time.Millisecond,
		NewTerm: func(ctx context.Context, log *eventlog.Log, core string, o eventlog.TermOptions) (host.Producer, error) {
			term, err := log.NewTerm(ctx, core, o)
			return stallingProducer{term, &gate}, err
		},
		Peers: func(n actors.PeerNeeds) (actors.Peers, error) {
			return peers.Start(peers.Options{
				Hub: n.Hub, Self: n.Self, Listen: "127.0.0.1:0", Key: make([]byte, 32), Handle: n.Handle, Link: n.Link,
				Known: n.Known, Logger: slog.New(slog.DiscardHandler),
			})
		},
	}, false)
	if err != nil {
		t.Fatal(err)
	}
	h.node = n
	defer h.stop()
	c, ref := &caller{harness: h}, device.Ref{Device: called}
	hubtest.Eventually(t, "the node owns the partition", func() bool { return n.MayAnswer(0) })
	c.create(called)
	p := c.attach(newSession(n, time.Minute), true)

	gate.Lock()
	resume := sync.OnceFunc(gate.Unlock)
	defer resume()
	hubtest.Eventually(t, "the last commit is too old", func() bool { return !n.MayAnswer(0) })
	waiting := c.call(device.MethodCall{Name: "patient"})
	hasty, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := n.InvokeMethod(hasty, ref, device.MethodCall{Name: "hasty", ResponseTimeout: time.Minute}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a call during the stall ended with %v, want it to wait until its deadline", err)
	}
	if len(p.methods) > 0 {
		t.Error("a method was sent by an owner that may have lost the partition")
	}
	resume()
	var asked asked
	select {
	case asked = <-p.methods:
	case got := <-waiting:
		t.Fatalf("the call ended with %v before it was sent", got.err)
	}
	n.MethodResponse(ref, asked.rid, 200, []byte("{}"))
	if got := await(t, waiting, "the answer"); got.err != nil || got.Status != 200 || asked.name != "patient" || len(p.methods) > 0 {
		t.Errorf("method %s ended with %+v, and %d more were sent", asked.name, got, len(p.methods))
	}
}
