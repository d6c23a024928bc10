package actors_test

import (
	"errors"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/hub/claims"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestTheAlarmTopicIsClaimedOnceByTwoNodes(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	s, ctx := hubtest.NewCluster(t), t.Context()
	on := func(n *actors.Node) claims.Topics { return claims.Topics{Node: n, Log: s.Log, Hub: "hub"} }
	a, b := s.Start("a", t.TempDir()), s.Start("b", t.TempDir())

	ensureOnBoth := func() {
		t.Helper()
		ofA := make(chan error)
		go func() {
			_, err := on(a).EnsureAlarmTopic(ctx)
			ofA <- err
		}()
		topic, err := on(b).EnsureAlarmTopic(ctx)
		info, missing := s.Log.Topic(ctx, "alarm-events")
		if err := errors.Join(err, <-ofA, missing); err != nil || topic != "alarm-events" || info.Partitions != 1 {
			t.Fatalf("the topic %q has %d partitions: %v", topic, info.Partitions, err)
		}
	}
	ensureOnBoth()
	if err := s.Log.DeleteTopics(ctx, "alarm-events"); err != nil { // as if the node had crashed after its claim
		t.Fatal(err)
	}
	ensureOnBoth()
}
