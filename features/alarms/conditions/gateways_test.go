package conditions

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
)

func TestAGatewayThatForwardsMessagesIsNotSilent(t *testing.T) {
	for name, c := range map[string]struct {
		header   partition.Header
		isSilent bool
	}{
		"a sensor rule":               {header: header(device.HeaderAuth, sensorAuth)},
		"an edge gateway":             {header: header(device.HeaderGateway, "gw")},
		"the sensor's own connection": {header: header(device.HeaderAuth, "device;sas"), isSilent: true},
		"another edge gateway":        {header: header(device.HeaderGateway, "other"), isSilent: true},
	} {
		r := newRig(t, alarm.Rule{Silent: "3s"})
		r.GatewayOf = func(string) string { return "gw" }
		r.tracker.DeviceChanged("gw", r.record.Arrival)

		events := ""
		for range 10 {
			events += r.send("sensor", "{}", c.header)
			r.tracker.Advance("", r.record.Arrival)
		}
		events += r.events()
		if strings.Contains(events, "raised gw") != c.isSilent || strings.Contains(events, "other") {
			t.Errorf("%s gives the events %q", name, events)
		}
	}
}
