package conditions

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
)

func TestARuleWarnsWhenOneSenderNamesSeveralDevices(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, key, second string
		warns             bool
	}{
		{"another name", "", `{"deviceId":"kitchen","leak":false}`, true},
		{"the key is the sender", "deviceId", `{"deviceId":"kitchen","leak":false}`, true},
		{"a number in a batch", "", `[{"deviceId":7,"leak":false}]`, true},
		{"a device's own nickname", "", `{"deviceId":"cellar","leak":false}`, false},
		{"another field", "", `{"deviceId":"kitchen","t":1}`, false},
		{"the advised key", "payload.deviceId", `{"deviceId":"kitchen","leak":false}`, false},
	} {
		r := newRig(t, alarm.Rule{When: "leak", Key: c.key})
		r.send("z", `{"deviceId":"cellar","leak":true}`)
		r.send("z", c.second)
		text := strings.Join(r.Remarks("r0", r.record.Arrival).RuleLines(""), "\n")
		if strings.Contains(text, "--key payload.deviceId") != c.warns {
			t.Errorf("%s: the warnings are %q", c.name, text)
		}
	}
}
