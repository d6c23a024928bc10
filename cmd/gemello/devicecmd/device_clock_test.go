package devicecmd_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestAWrongClockAndAFailedSensorAreShown(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--log.partitions", "1")
	await := func(pattern string, args ...string) {
		t.Helper()
		hubtest.Eventually(t, pattern, func() bool {
			_, stdout, stderr := n.Run(t, "", args...)
			return regexp.MustCompile(pattern).MatchString(stdout + stderr)
		})
	}
	send := func(id, body string) {
		n.Request(t, []string{"--device", id}, "POST", "/devices/"+id+"/messages/events", body)
	}
	n.Must(t, "device", "create", "typed")
	n.Must(t, "device", "create", "plain")
	const kind = `{name: freezer, devices: "deviceId = 'typed'", fields: {heat: number}, drivers: [{time: ts}]}`
	if code, _, stderr := n.Run(t, kind, "type", "apply", "-f", "-"); code != 0 {
		t.Fatal(stderr)
	}
	send("plain", `{"battery":5,"heat":nan}`)
	await(`battery +\S+ +5\nheat +\S+ +null\n`, "device", "show", "plain")

	send("typed", fmt.Sprintf(`{"ts":%d,"heat":4,"humidity":NaN}`, time.Now().Unix()))
	send("typed", fmt.Sprintf(`{"ts":%d,"heat":40}`, time.Now().Add(-5*time.Hour).Unix()))
	await(`(?s)clock offset +5h behind.*heat +\S+ +4\b.*too old for the latest values: 1,`, "device", "show", "typed")
	await(`too old +\S* +1 +typed`, "type", "show", "freezer")
	send("typed", fmt.Sprintf(`{"ts":%d,"heat":5}`, time.Now().Add(240*time.Hour).Unix()))
	await(`clock offset +10d ahead`, "device", "show", "typed")
	await(`\$time, \* INTO readings`, "sink", "apply", "raw", "--topic", "gemello.events", "--files", "raw")

	const warmth = "SELECT latest.HEAT FROM devices WHERE deviceId = 'typed'"
	send("typed", `{"heat":"ERR"}`)
	await(`heat +\S+ +UNFIT for \d+[sm]; the last good value is 5`, "device", "show", "typed")
	await(`^\{"HEAT":5.0\}\nwarning: the latest values in 1 row are unfit or stale`, "query", warmth)
	await(`^warning: the condition reads unfit or stale values of 1 device, so`, "query", "SELECT * FROM devices WHERE latest.heat > 10")
	await(`^\{"n":0\}\nwarning: the condition reads`, "query", "SELECT COUNT() AS n FROM devices WHERE latest.heat > 10")
	await(`"HEAT":5.0,"\$present":.*"state":"unfit"`, "query", "--present", warmth)
	await(`^deviceId\ntyped\n`, "sql", "SELECT deviceId FROM twins WHERE unfit.heat IS NOT NULL")
	for text, warns := range map[string]bool{
		"SELECT latest.HEAT FROM twins":                     true,
		"SELECT * FROM twins":                               true,
		"SELECT COUNT(*) FROM twins WHERE latest.heat > 10": true,
		"SELECT MAX(t.latest.heat) FROM devices d JOIN twins t ON t.deviceId = d.deviceId": true,
		"SELECT latest.battery FROM twins":                                                 false,
		"SELECT deviceId FROM twins":                                                       false,
	} {
		code, stdout, stderr := n.Run(t, "", "sql", text)
		if code != 0 || strings.Contains(stderr, "latest.heat is unfit for typed, so") != warns || strings.Contains(stdout, "$present") {
			t.Errorf("%s exits with %d:\n%s%s", text, code, stdout, stderr)
		}
	}

	n.Must(t, "device", "delete", "typed")
	n.Must(t, "device", "create", "typed")
	if got := n.Must(t, "device", "show", "typed"); strings.Contains(got, "clock") {
		t.Errorf("a new device has the clock of a deleted one:\n%s", got)
	}
}
