package provisioningsim

import (
	"strings"
	"testing"
)

func TestTheVerdictDetectsBrokenMoves(t *testing.T) {
	live := deviceState{status: "enabled", twin: "t", accepted: true}
	disabled, empty, absent := deviceState{status: "disabled", twin: "t"}, deviceState{status: "enabled", accepted: true}, deviceState{}
	for _, c := range []struct {
		want          deviceState
		states        []deviceState
		kill, arrival string // a part of the finding; empty: none
	}{
		{live, []deviceState{absent, live}, "", ""},
		{disabled, []deviceState{absent, disabled}, "", ""},
		{live, []deviceState{disabled, live}, "", "also on hub 1"},
		{live, []deviceState{live, live}, "2 hubs accept", "also on hub 1"},
		{live, []deviceState{disabled, empty}, "a hub accepts", "instead of"},
		{disabled, []deviceState{absent, live}, "a hub accepts", "instead of"},
		{live, []deviceState{absent, absent}, "no hub has the twin", "instead of"},
	} {
		m, kill, arrival := &move{id: "d", want: c.want}, &LinkedVerdict{}, &LinkedVerdict{}
		kill.judgeKill(m, c.states)
		arrival.judgeArrival(m, 1, c.states, "now")
		for v, want := range map[*LinkedVerdict]string{kill: c.kill, arrival: c.arrival} {
			if v.Passed() != (want == "") || !strings.Contains(strings.Join(v.Findings, ""), want) {
				t.Errorf("%+v: got %q, want %q", c.states, v.Findings, want)
			}
		}
	}
}

func TestTheVerdictDetectsUnevenShares(t *testing.T) {
	hosts, outcomes, stored := []string{"a", "b", "c"}, make([]outcome, enoughDevices), make([][]storedDevice, 3)
	for i := range outcomes {
		outcomes[i].Hub, stored[i%3] = hosts[i%3], append(stored[i%3], storedDevice{DeviceID: fleetDeviceID(i)})
	}
	v := &LinkedVerdict{}
	if v.judgeSpread(hosts, outcomes, stored); v.Uneven != 3 || v.Wrong != enoughDevices || v.Doubled+v.Unassigned != 0 {
		t.Error(v)
	}
}
