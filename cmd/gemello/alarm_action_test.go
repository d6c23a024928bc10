package main

import (
	"strings"
	"testing"
)

func TestAQueryOverAlarmEventsFeedsAnAction(t *testing.T) {
	n := startAlarmNode(t, t.TempDir())
	n.must(t, "device", "create", "d")
	n.must(t, "twin", "patch", "d", `{"tags":{"site":"milan","limit":30}}`)
	// Both may come before the first rule, and so before the topic.
	n.must(t, "sink", "apply", "fan", "--topic", "fans", "--action", "twin")
	n.must(t, "pipeline", "apply", "fans", "--query", "SELECT deviceId, state AS [desired.fan] INTO fans FROM [alarm-events]")
	n.must(t, "alarm", "apply", "hot", "--when", "temperature > $twin.tags.limit", "--devices", "tags.site = 'milan'")
	for _, step := range []struct {
		temperature int
		state       string
	}{{35, "raised"}, {20, "cleared"}} {
		n.report("d", step.temperature)
		poll(t, "the action for the state "+step.state, func() bool { return strings.Contains(n.must(t, "twin", "get", "d"), step.state) })
	}
}
