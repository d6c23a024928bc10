package barevalue

import "testing"

func TestTopicsThatEndAlikeGetDistinctFields(t *testing.T) {
	for topic, want := range map[string]string{
		"d/sensor/humidity/state":  "humidity",
		"d/relay/1/state":          "relay_1",
		"shellies/d/relay/0":       "relay_0",
		"shellies/d/input/0/":      "input_0",
		"shellies/d/relay/1/power": "relay_1_power",
		"shellies/d/temperature":   "temperature",
		"d/1/power":                "1_power",
		"stat/d/state":             "state",
		"stat/d/0":                 "0",
		"stat/d/POWER":             "POWER",
		"door/d":                   "door",
		"/d//":                     "",
	} {
		if got := DistinctField(topic, "d"); got != want {
			t.Errorf("%s gives the field %q, want %q", topic, got, want)
		}
	}
}
