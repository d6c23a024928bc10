package actors_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/claims"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestTheAlarmTopicIsClaimedOnceAfterARollingUpgrade(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	s, ctx, dir := hubtest.NewCluster(t), t.Context(), t.TempDir()
	on := func(n *actors.Node) claims.Topics { return claims.Topics{Node: n, Log: s.Log, Hub: "hub"} }
	hubtest.PutSetting(t, s.Log, settings.Entry{Key: settings.Hub, Value: []byte(`{"id":"07"}`)}) // as a release names a hub
	s.Announce = func(m *peers.Member) { m.Alarms = false }
	a := s.Start("a", dir)
	s.Announce = nil
	hubtest.Eventually(t, "the old node's address", func() bool { return len(a.SharedSettings().AdvertisedProcesses(time.Now())) == 1 })
	b := s.Start("b", t.TempDir())
	if _, err := on(b).EnsureAlarmTopic(ctx); !errors.Is(err, device.ErrUnavailable) || !strings.HasSuffix(err.Error(), "these nodes: a") {
		t.Fatalf("while an old node runs: %v", err)
	}
	if _, err := s.Log.Topic(ctx, "alarm-events"); !errors.Is(err, eventlog.ErrNoTopic) {
		t.Fatalf("the topic exists during the upgrade: %v", err)
	}

	s.Stop("a")
	a = s.Start("a", dir)
	hubtest.Eventually(t, "the end of the upgrade", func() bool {
		return a.CheckLevel(actors.LevelAlarms, "alarms") == nil && b.CheckLevel(actors.LevelAlarms, "alarms") == nil
	})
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
