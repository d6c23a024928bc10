package actors_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// cutPeers reports no links while cut is set.
type cutPeers struct {
	*peers.Peers
	cut *atomic.Bool
}

func (p cutPeers) Linked() []string {
	if p.cut.Load() {
		return nil
	}
	return p.Peers.Linked()
}

func TestTheLighterSideOfACutGivesUpPartitionsAndDevices(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := newHarness(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	await := func(what string, condition func() bool) {
		t.Helper()
		for !condition() {
			if !pause.For(ctx, 20*time.Millisecond) {
				t.Fatalf("waited in vain until %s", what)
			}
		}
	}
	var cut atomic.Bool
	start := func(name string, weight int) *actors.Node {
		log, err := eventlog.Open(ctx, eventlog.Options{Seeds: []string{h.addr}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(log.Close)
		n, err := actors.Start(ctx, actors.Options{
			Log: log, Cluster: joinCluster, Hub: "hub", Data: t.TempDir(), Partitions: 1, Node: name, Weight: weight,
			Peers: func(n actors.PeerNeeds) (actors.Peers, error) {
				p, err := peers.Start(peers.Options{
					Hub: n.Hub, Self: n.Self, Listen: "127.0.0.1:0", Key: make([]byte, 32), Known: n.Known, Handle: n.Handle, Link: n.Link,
				})
				return cutPeers{p, &cut}, err
			},
		}, false)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := n.Stop(context.WithoutCancel(ctx)); err != nil {
				t.Errorf("stop %s: %v", name, err)
			}
		})
		return n
	}
	ref := device.Ref{Device: "d1"}
	attach := func(n *actors.Node, session string, p *phone) error {
		return n.Attach(ctx, ref, deviceactor.Attachment{ID: session, Client: checked{p, anyCredential}})
	}
	light, connected := start("light", 1), newPhone()
	(&hubtest.Cluster{T: t}).Put(light, ref.Device)
	if err := attach(light, "s1", connected); err != nil {
		t.Fatal(err)
	}
	heavy := start("heavy", 2)
	cut.Store(true)

	await("the device is disconnected", func() bool { return len(connected.closed) > 0 })
	if reason := <-connected.closed; reason != deviceactor.ClosedAside {
		t.Errorf("the session was closed as %q", reason)
	}
	if why, aside := light.SteppedAside(); !aside || why.Cause != "this node cannot reach heavy" {
		t.Errorf("stepped aside: %v, %+v", aside, why)
	}
	if err := attach(light, "s2", newPhone()); !errors.Is(err, device.ErrUnavailable) {
		t.Errorf("a new connection to the node that has stepped aside: %v", err)
	}
	await("the other node owns the partition", func() bool {
		return slices.ContainsFunc(heavy.Members(), func(m actors.MemberStatus) bool { return m.Self && len(m.Owns) == 1 })
	})
	await("the other node takes the device", func() bool { return attach(heavy, "s3", newPhone()) == nil })
	await("the other node knows why", func() bool {
		return slices.ContainsFunc(heavy.Reach(), func(r actors.Reach) bool { return r.Node == "light" && r.Aside })
	})

	cut.Store(false)
	await("the node takes devices again", func() bool { return attach(light, "s4", newPhone()) == nil })
}
