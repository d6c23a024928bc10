package hub

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestTheStateTopicOfAnEarlierReleaseIsCompactedWithinHours(t *testing.T) {
	const topic, want = "gemello.state", "3600000 7200000 3600000"
	r := newRetentionRig(t)
	settings := func() string {
		topics, err := r.log.DescribeConfigs(t.Context(), topic)
		if err != nil {
			t.Fatal(err)
		}
		c := topics[topic]
		return c[eventlog.ConfigCompactionLag].Value + " " + c["max.compaction.lag.ms"].Value + " " + c["segment.ms"].Value
	}
	if got := settings(); got != want {
		t.Errorf("a new topic has %s, want %s", got, want)
	}
	for name := range eventlog.CompactionDeadline(eventlog.StateCompactionLag) {
		if err := r.log.ResetConfig(t.Context(), topic, name); err != nil {
			t.Fatal(err)
		}
	}
	r.set("state", eventlog.ConfigCompactionLag, fmt.Sprint((7 * oneDay).Milliseconds()))
	startTestNode(t, Options{Config: r.config(t.TempDir(), "admin", 7*oneDay), Adopt: true}).Stop()
	if got := settings(); got != want {
		t.Errorf("after the upgrade, the topic has %s, want %s", got, want)
	}
}
