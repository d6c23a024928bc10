package actors_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/hubtest"
)

// harnessAt returns a harness that works through one of the nodes.
func harnessAt(t *testing.T, n *actors.Node) *harness { return &harness{t: t, node: n} }

// A live query holds devices of all nodes, also while partitions move.
func TestLiveQueriesFollowDevicesOfAllNodes(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	a, b := harnessAt(s.T, s.Nodes["a"]), harnessAt(s.T, s.Nodes["b"])
	for n := range 40 {
		a.put(n)
	}
	readers := []*reader{
		a.follow("SELECT * FROM devices WHERE tags.n < 500", ""),
		a.follow("SELECT deviceId, tags.n FROM devices WHERE tags.site = 'a' OR NOT IS_DEFINED(tags.n)", ""),
		a.follow("SELECT deviceId, moduleId, tags FROM devices.modules WHERE tags.n > 3", ""),
	}
	for _, r := range readers {
		defer func() { r.live.Close() }()
		r.same()
		r.kinds = map[query.EventKind]int{}
	}
	g := rand.New(rand.NewPCG(1, 3))
	for range 3 {
		for range 20 {
			a.randomChange(g)
			b.randomChange(g)
		}
		for _, r := range readers {
			r.same()
		}
	}
	// A query of modules cannot resume from before the deletion of a device, which need not change its
	// rows. A new row in each partition shows that its position has passed all deletions.
	for n, passed := 200, map[int32]bool{}; len(passed) < int(a.node.Partitions()); n++ {
		ref := device.Ref{Device: fmt.Sprintf("d%03d", n), Module: "m"}
		a.put(n)
		a.module(ref, `{"n":9}`)
		passed[a.node.PartitionOf(ref.Device)] = true
	}
	for _, r := range readers {
		r.same()
		if r.kinds[query.Ready] > 0 || r.cut != "" {
			t.Errorf("%s: %v, cut %q", r.q, r.kinds, r.cut)
		}
		r.live.Close()
	}
	for n := range 10 {
		b.put(100 + n)
	}
	for _, r := range readers {
		r.again(r.position)
		r.same()
		if r.kinds[query.Reset] > 0 {
			t.Errorf("%s: resumed with %v", r.q, r.kinds)
		}
	}
	s.Stop("b")
	for n := range 10 { // a change waits for its partition, whereas a read can be refused during a move
		a.tag(fmt.Sprintf("d%03d", 100+n), `{"n":700}`)
	}
	s.Settle()
	for range 20 {
		a.randomChange(g)
	}
	for _, r := range readers {
		r.same()
		if r.cut != "" {
			t.Errorf("%s: cut for %q when partitions moved", r.q, r.cut)
		}
	}
}
