package tracker

import "testing"

func TestADisabledDeviceIsNotSilent(t *testing.T) {
	answers := map[string]bool{"retired": true, "broken": false}
	h := newHarness(t, Options{Disabled: func([]string) map[string]bool { return answers }}, silent("10s"))
	for _, id := range []string{"retired", "broken", "unreachable"} {
		h.DeviceCreated(id, at(0))
	}
	h.advance(39)
	h.want("broken raised 10")
	h.advance(40)
	h.want("unreachable raised 10")
	answers["unreachable"] = true
	h.advance(41)
	h.DeviceStatus("broken", true, at(42))
	h.DeviceStatus("retired", false, at(50))
	h.advance(100)
	h.want("unreachable cleared 41 device-disabled", "broken cleared 42 device-disabled", "retired raised 60")
}
