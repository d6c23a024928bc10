package actors_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestEachNodeShowsTheWholeCluster(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	s.Put(s.Nodes["a"], "d")
	for name, n := range s.Nodes {
		var c *actors.ClusterStatus
		hubtest.Eventually(t, "an answer of both nodes about all partitions", func() bool {
			c = n.ClusterStatus(t.Context())
			for _, m := range c.Members {
				if m.Silent != "" || m.Reaches != 1 || m.Self != (m.Node == name) {
					return false
				}
			}
			for _, p := range c.Partitions {
				if p.State != "running" || p.TakeOver == nil || p.TakeOver.Process == p.Owner || p.TakeOver.Seconds < 2 {
					return false
				}
			}
			return len(c.Members) == 2 && len(c.Partitions) == 4
		})
		if owned := len(c.Members[0].Owns) + len(c.Members[1].Owns); owned != 4 {
			t.Errorf("%d partitions of 4 are owned: %+v", owned, c.Members)
		}
	}
}

func TestAStoreOfAnEarlierProcessCounts(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	s := hubtest.NewCluster(t)
	dir := t.TempDir()
	s.Start("a", dir)
	running := func(p actors.PartitionStatus) bool { return p.State == "running" }
	s.Start("b", t.TempDir())
	s.Stop("a")
	s.Settle()
	a := s.Start("a", dir)
	ofB := 0
	awaitPartitions(t, a, func(p actors.PartitionStatus) bool {
		if p.TakeOver == nil || p.TakeOver.Process == p.Owner {
			return false
		}
		if strings.HasPrefix(p.Owner, "b") {
			ofB++
			return p.TakeOver.From == actors.FromStore
		}
		return running(p)
	})
	if ofB == 0 {
		t.Error("b has no partition")
	}
}

// awaitPartitions waits until a node shows all partitions as they should be.
func awaitPartitions(t *testing.T, n *actors.Node, ok func(actors.PartitionStatus) bool) {
	t.Helper()
	hubtest.Eventually(t, "all partitions", func() bool {
		c := n.ClusterStatus(t.Context())
		return !slices.ContainsFunc(c.Partitions, func(p actors.PartitionStatus) bool { return !ok(p) })
	})
}

func TestANodeAloneIsTheOnlyMember(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	awaitPartitions(t, h.node, func(p actors.PartitionStatus) bool {
		return p.State == "running" && p.TakeOver.Process == p.Owner && p.TakeOver.Seconds < 60
	})
	c := h.node.ClusterStatus(t.Context())
	if len(c.Members) != 1 || !c.Members[0].Self || len(c.Members[0].Owns) != len(c.Partitions) {
		t.Errorf("%+v", c)
	}
}
