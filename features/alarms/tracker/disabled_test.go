package tracker

import "testing"

func TestADisabledDeviceIsNotSilent(t *testing.T) {
	answers := map[string]Enablement{"retired": {Disabled: true}, "broken": {}}
	h := newHarness(t, Options{Disabled: func([]string) map[string]Enablement { return answers }}, silent("10s"))
	for _, id := range []string{"retired", "broken", "unreachable"} {
		h.DeviceCreated(id, at(0))
	}
	h.advance(39)
	h.want("broken raised 10")
	h.advance(40)
	h.want("unreachable raised 10")
	answers["unreachable"] = Enablement{Disabled: true}
	h.advance(41)
	h.DeviceStatus("broken", true, at(42))
	h.DeviceStatus("retired", false, at(50))
	h.advance(100)
	h.want("unreachable cleared 41 device-disabled", "broken cleared 42 device-disabled", "retired raised 60")
}

func TestSilenceBeginsAtAnEnablingThatTheTrackerHasMissed(t *testing.T) {
	answers := map[string]Enablement{"quiet": {Changed: at(8).Time()}, "sends": {Changed: at(8).Time()}, "gap": {Disabled: true}}
	h := newHarness(t, Options{Disabled: func([]string) map[string]Enablement { return answers }}, silent("10s"))
	for id := range answers {
		h.DeviceCreated(id, at(0))
	}
	h.Heard(h.Rule("silent"), "sends", at(11)) // ahead of the watermark
	h.advance(17)
	h.want()
	h.advance(18)
	h.want("quiet raised 18")
	h.advance(21)
	h.want("sends raised 21")

	answers["gap"] = Enablement{Changed: at(25).Time()}
	h.Heard(h.Rule("silent"), "gap", at(30))
	h.advance(40)
	h.want("gap raised 40")
}
