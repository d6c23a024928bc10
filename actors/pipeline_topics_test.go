package actors_test

import (
	"testing"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestPipelinesAreAppliedTogetherOrNotAtAll(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 2}, eventlog.TopicSpec{Name: "one", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	h.start()
	defer h.stop()
	apply := func(queries ...string) error {
		var defs []pipelines.Definition
		for i, q := range queries {
			defs = append(defs, pipelines.Definition{Name: string(rune('a' + i)), Query: q, Late: pipelines.DefaultLate, Early: pipelines.DefaultEarly})
		}
		return h.node.ApplyPipelines(t.Context(), device.Audit{Actor: "admin"}, defs...)
	}
	const fine = "SELECT deviceId, n INTO warm FROM tele"
	for _, bad := range []string{
		"SELECT deviceId INTO x FROM",
		"SELECT deviceId INTO hub.events FROM tele",
		"SELECT TOP 5 n INTO x FROM tele",
	} {
		if err := apply(fine, bad); err == nil {
			t.Errorf("%s was accepted", bad)
		}
	}
	if list, err := h.node.Pipelines(t.Context()); err != nil || len(list) > 0 {
		t.Errorf("%d pipelines after refusals, %v", len(list), err)
	}
	if _, err := h.log.Topic(t.Context(), "warm"); err == nil {
		t.Error("a refused change made a topic")
	}

	// The second reads what the first writes, the third a source without keys that has one
	// partition, the fourth one that is not there.
	if err := apply(fine, "SELECT deviceId, n INTO hot FROM warm WHERE n > 1",
		"SELECT COUNT(*) AS n INTO x FROM one GROUP BY site, TumblingWindow(second, 1)", "SELECT n INTO y FROM nowhere"); err != nil {
		t.Fatal(err)
	}
	h.produce("tele", map[string]any{"deviceId": "d", "n": 1}, map[string]any{"deviceId": "d", "n": 2})
	if got := h.rows("hot", 1); got[0]["n"] != 2.0 {
		t.Errorf("%v", got)
	}
	list, err := h.node.Pipelines(t.Context(), "c", "d")
	if err != nil || len(list) != 2 {
		t.Fatalf("%d pipelines, %v", len(list), err)
	}
	if list[1].State != "waiting" {
		t.Errorf("the one without a source is %s", list[1].State)
	}
}

// A node makes the topics that pipelines write to. One that was deleted must stay away, though:
// the cores that had to write meanwhile have stopped, and the others would fill the new one.
func TestADeletedTopicIsNotFilledByTheCoresThatNoticedNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 4}); err != nil {
		t.Fatal(err)
	}
	h.start()
	defer h.stop()
	apply := func(name string) { // which has the node look at the topics of all pipelines
		t.Helper()
		d := pipelines.Definition{Name: name, Query: "SELECT deviceId, n INTO " + name + " FROM tele", Late: pipelines.DefaultLate, Early: pipelines.DefaultEarly}
		if err := h.node.ApplyPipelines(t.Context(), device.Audit{}, d); err != nil {
			t.Fatal(err)
		}
		h.eventually(name, func() bool {
			s, _, err := h.node.Pipeline(t.Context(), name)
			return err == nil && s.State == "running"
		})
	}
	send := func(devices ...string) {
		t.Helper()
		rows := make([]map[string]any, len(devices))
		for i, d := range devices {
			rows[i] = map[string]any{"deviceId": d, "n": 1}
		}
		h.produce("tele", rows...)
	}
	state := func(want string) {
		t.Helper()
		h.eventually(want, func() bool {
			s, _, err := h.node.Pipeline(t.Context(), "hot")
			return err == nil && s.State == want
		})
	}
	all := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	apply("hot")
	send(all...)
	h.rows("hot", len(all))
	if err := h.log.DeleteTopics(t.Context(), "hot"); err != nil {
		t.Fatal(err)
	}
	send("a")
	state("suspended")
	apply("other")
	send(all...)
	h.rows("other", len(all))
	apply("third")
	if _, err := h.log.Topic(t.Context(), "hot"); err == nil {
		t.Fatal("the topic was made again")
	}
	state("suspended")
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "hot", Partitions: 4}); err != nil {
		t.Fatal(err)
	}
	apply("fourth")
	state("running")
	send(all...)
	h.rows("hot", len(all))
}
