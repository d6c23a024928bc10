package devicecmd_test

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestLatestValuesAreShownRestoredAndTurnedOff(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--log.partitions", "2")
	await := func(pattern string, args ...string) {
		t.Helper()
		hubtest.Eventually(t, pattern, func() bool {
			_, stdout, _ := n.Run(t, "", args...)
			return regexp.MustCompile(pattern).MatchString(stdout)
		})
	}
	send := func(id, body string) {
		n.Request(t, []string{"--device", id}, "POST", "/devices/"+id+"/messages/events", body)
	}
	for _, id := range []string{"d1", "d2", "d3"} {
		n.Must(t, "device", "create", id)
	}
	send("d1", `{"temperature":21.5,"gps":{"lat":45.1},"a.b":"<x>"}`)
	send("d1", `{"temperature":35}`)
	send("d2", `{"temperature":40,"log":"`+strings.Repeat("x", 2000)+`"}`)
	await(`LATEST +AGE +VALUE\n\[\[a\.b\]\] +\d+[sm] +"<x>"\ngps\.lat +\d+[sm] +45\.1\ntemperature +\d+[sm] +35\n$`, "device", "show", "d1")
	await("too large values", "device", "show", "d2")
	shown := func() string {
		var d struct{ Latest json.RawMessage }
		if err := json.Unmarshal([]byte(n.Must(t, "device", "show", "d1", "--json")), &d); err != nil || !strings.Contains(string(d.Latest), "45.1") {
			t.Fatalf("the member latest is %s: %v", d.Latest, err)
		}
		return string(d.Latest)
	}
	const warmest = "SELECT TOP 3 deviceId, latest.temperature FROM devices ORDER BY latest.temperature DESC"
	const rows = `^{"deviceId":"d2","temperature":40}\n{"deviceId":"d1","temperature":35}\n{"deviceId":"d3"}\n$`
	await(rows, "query", warmest)
	if code, _, stderr := n.Run(t, "", "configuration", "create", "c", "--target", "latest.temperature > 30", "--desired", `{"fan":1}`); code == cli.ExitDone || !strings.Contains(stderr, "latest values") {
		t.Errorf("a configuration on latest values: exit code %d, %s", code, stderr)
	}

	before, file, data := shown(), filepath.Join(t.TempDir(), "hub.backup"), filepath.Join(t.TempDir(), "data")
	n.Must(t, "backup", file, "--with-key")
	n.Stop()
	cmdtest.MustRestore(t, file, "--data", data, "--partitions", "3")
	n = cmdtest.StartNode(t, data, "--log.partitions", "3")
	await(rows, "query", warmest)
	if after := shown(); after != before {
		t.Errorf("after the restore: %s, want %s", after, before)
	}

	n.Stop()
	n = cmdtest.StartNode(t, data, "--log.partitions", "3", "--latest_values", "off")
	await(`latest values +off\n$`, "device", "show", "d1")
	n.Stop()
	n = cmdtest.StartNode(t, data, "--log.partitions", "3", "--latest_values", "on")
	await(`etag +\S+\n$`, "device", "show", "d1")
	send("d1", `{"humidity":50}`)
	await(`VALUE\nhumidity +\d+[sm] +50\n$`, "device", "show", "d1")
}
