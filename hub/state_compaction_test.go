package hub

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestTheStateTopicOfAnEarlierReleaseIsCompactedWithinHours(t *testing.T) {
	t.Parallel()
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
	var said collectedLog
	startTestNode(t, Options{Config: r.config(t.TempDir(), "admin", 7*oneDay), Adopt: true, Logger: said.logger()}).Stop()
	if strings.Contains(said.String(), "applied log.retention") {
		t.Errorf("the node reports a shorter retention, although only compaction has changed:\n%s", &said)
	}
	if got := settings(); got != want {
		t.Errorf("after the upgrade, the topic has %s, want %s", got, want)
	}
}

// Deleting the setting, which is the advice for a manual retention, would leave the topic without a lag.
func TestTheAdviceForAManualCompactionLagNamesTheValue(t *testing.T) {
	for have, level := range map[int64]string{1000: "WARN", oneDay.Milliseconds(): "INFO"} {
		var said collectedLog
		plan := retentionPlan{byHand: []retentionSetting{{topic: "gemello.state", name: eventlog.ConfigCompactionLag, have: have, want: 3600000}}}
		plan.report(said.logger())
		if got := said.String(); strings.Contains(got, "delete") || !strings.Contains(got, "recommended=3600000") || !strings.Contains(got, level) {
			t.Errorf("for a lag of %d ms, the node logs: %s", have, got)
		}
	}
}
