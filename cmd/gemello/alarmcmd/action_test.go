package alarmcmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestAQueryOverAlarmEventsFeedsAnAction(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, t.TempDir())
	n.Must(t, "device", "create", "d")
	n.Must(t, "twin", "patch", "d", `{"tags":{"site":"milan","limit":30}}`)
	// Both may come before the first rule, and so before the topic.
	n.Must(t, "sink", "apply", "fan", "--topic", "fans", "--action", "twin")
	n.Must(t, "pipeline", "apply", "fans", "--query", "SELECT deviceId, state AS [desired.fan] INTO fans FROM [alarm-events]")
	n.Must(t, "alarm", "apply", "hot", "--when", "temperature > $twin.tags.limit", "--devices", "tags.site = 'milan'")
	for _, step := range []struct {
		temperature int
		state       string
	}{{35, "raised"}, {20, "cleared"}} {
		n.Report("d", step.temperature)
		cmdtest.Poll(t, "the action for the state "+step.state, func() bool { return strings.Contains(n.Must(t, "twin", "get", "d"), step.state) })
	}
}
