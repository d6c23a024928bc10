package actors_test

import (
	"context"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestANodeThatLeavesHandsItsPartitionsOver(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t)
	a := s.Start("a", t.TempDir())
	s.Put(a, "d")
	b := s.Start("b", t.TempDir())
	hubtest.Eventually(t, "two nodes that know each other", func() bool { return a.HasOthers() && b.HasOthers() })
	gateways := make(chan int, 16)
	defer b.FollowGateways(func(n int) { gateways <- n })()
	if n := <-gateways; n != 2 {
		t.Errorf("%d nodes take clients, want 2", n)
	}
	if err := a.Leave(); err != nil {
		t.Fatal(err)
	}
	if n := <-gateways; n != 1 {
		t.Errorf("%d nodes take clients when one leaves, want 1", n)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := a.AwaitMoved(ctx); err != nil {
		t.Fatal(err)
	}
	awaitPartitions(t, a, func(p actors.PartitionStatus) bool { return p.State == "running" && p.Owner[:1] == "b" })
	if b.HasOthers() || !a.HasOthers() {
		t.Error("a node that leaves counts as one that takes clients")
	}
	// It still serves its own, for whom the other has the partitions.
	if _, err := a.Twin(t.Context(), device.Ref{Device: "d"}); err != nil {
		t.Error(err)
	}
	if err := b.Leave(); err != nil {
		t.Fatal(err)
	}
	if err := b.AwaitMoved(ctx); err != nil {
		t.Errorf("the last node waits for another: %v", err)
	}
}
