package fleetcmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestParentsAndGatewaysFromAShell(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	const scope = "ms-azure-iot-edge://gw1-1"
	f.Devices["gw1"] = []byte(`{"deviceId":"gw1","capabilities":{"iotEdge":true},"deviceScope":"` + scope + `"}`)
	for _, step := range []struct {
		command string
		code    int
		want    string // a part of stdout, or of stderr if the command fails
	}{
		{"device create d1 --parent gw1", cli.ExitDone, "connection-string --device d1 --gateway "},
		{"device show d1 --json", cli.ExitDone, scope},
		{"device show d1", cli.ExitDone, "parent          gw1"},
		{"device create d2 --parent d1", cli.ExitUsage, "not an edge device"},
		{"device create d2 --parent gw2", cli.ExitUsage, "device create gw2 --edge"},
		{"device create d1 --module m --parent gw1", cli.ExitUsage, "only applies to devices"},
		{"connection-string --device d1 --gateway gw1.site", cli.ExitDone, ";GatewayHostName=gw1.site\n"},
		{"connection-string --device d1 --gateway a;b", cli.ExitUsage, "not a host name"},
		{"connection-string --policy service --gateway gw1.site", cli.ExitUsage, "requires --device"},
	} {
		code, text, stderr := f.Run(t, "", strings.Fields(step.command)...)
		if step.code != cli.ExitDone {
			text = stderr
		}
		if code != step.code || !strings.Contains(text, step.want) {
			t.Errorf("%s: code %d, output %q", step.command, code, text)
		}
	}
	f.Run(t, "", "edge", "disable", "gw1", "--status-reason", "stolen")
	f.Called(t, `POST /api/v1/devices/gw1/disable-gateway {"statusReason":"stolen"}`)
}
