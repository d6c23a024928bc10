package main

import (
	"strings"
	"testing"
)

func TestParentsAndGatewaysFromAShell(t *testing.T) {
	f := newFakeAdmin(t)
	const scope = "ms-azure-iot-edge://gw1-1"
	f.devices["gw1"] = []byte(`{"deviceId":"gw1","capabilities":{"iotEdge":true},"deviceScope":"` + scope + `"}`)
	for _, step := range []struct {
		command string
		code    int
		want    string // a part of stdout, or of stderr if the command fails
	}{
		{"device create d1 --parent gw1", exitDone, "connection-string --device d1 --gateway "},
		{"device show d1 --json", exitDone, scope},
		{"device show d1", exitDone, "parent          gw1"},
		{"device create d2 --parent d1", exitUsage, "not an edge device"},
		{"device create d2 --parent gw2", exitUsage, "device create gw2 --edge"},
		{"device create d1 --module m --parent gw1", exitUsage, "only applies to devices"},
		{"connection-string --device d1 --gateway gw1.site", exitDone, ";GatewayHostName=gw1.site\n"},
		{"connection-string --device d1 --gateway a;b", exitUsage, "not a host name"},
		{"connection-string --policy service --gateway gw1.site", exitUsage, "requires --device"},
	} {
		code, text, stderr := f.run(t, "", strings.Fields(step.command)...)
		if step.code != exitDone {
			text = stderr
		}
		if code != step.code || !strings.Contains(text, step.want) {
			t.Errorf("%s: code %d, output %q", step.command, code, text)
		}
	}
	f.run(t, "", "edge", "disable", "gw1", "--status-reason", "stolen")
	f.called(t, `POST /api/v1/devices/gw1/disable-gateway {"statusReason":"stolen"}`)
}
