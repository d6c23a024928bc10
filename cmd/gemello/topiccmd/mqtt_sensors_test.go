package topiccmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestSensorRulesFromTheCommandLine(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "z2m")
	n.Must(t, "device", "create", "lamp")
	n.Must(t, "device", "create", "attic")
	const apply = "mqtt sensors apply zigbee --via z2m --template z/{deviceId} --create 5 --tag site=milan"
	for _, step := range []struct {
		command string
		code    int
		output  string
	}{
		{"mqtt sensors apply zigbee", 2, "--via"},
		{apply + " --tag site=rome", 2, "each tag once"},
		{apply, 0, "created.*warning: .*mqtt.generic"},
		{apply + " --json", 0, `"unchanged"`},
		{"mqtt sensors apply upstairs --via attic --template z/{deviceId}", 0, "created"},
		{"mqtt sensors assign upstairs küche/1 lamp", 0, "assigned\nany earlier messages [^\n]*\n$"},
		{"mqtt sensors assign zigbee küche/1 lamp", 0, "assigned.*warning: .*no longer .* gateway attic"},
		{"mqtt sensors delete upstairs", 0, "deleted 1 sensor rule"},
		{"mqtt sensors list", 0, "zigbee +z2m .* 1 +0 of 5"},
		{"mqtt sensors show zigbee", 0, "site=milan.*küche/1 +lamp"},
		{"mqtt sensors show ", 1, "does not exist"},
		{"device show lamp", 0, `through the gateway z2m, as "küche/1"`},
		{"device show lamp --json", 0, `"via": "z2m"`},
		{"device list", 0, "lamp +enabled +Sensor .*z2m +enabled +Disconnected"},
		{"device show z2m", 0, "sensor rules +zigbee"},
		{"mqtt sensors unassign zigbee küche/1", 0, "unassigned"},
		{"device show lamp", 0, "Disconnected"},
		{"mqtt sensors delete zigbee", 0, "deleted 1 sensor rule"},
		{"mqtt sensors list --json", 0, `"rules": \[\]`},
	} {
		code, stdout, stderr := n.Run(t, "", strings.Split(step.command, " ")...)
		if code != step.code || !regexp.MustCompile("(?s)"+step.output).MatchString(stdout+stderr) {
			t.Errorf("%s: exit code %d\n%s%swant %d and %s", step.command, code, stdout, stderr, step.code, step.output)
		}
	}
}
