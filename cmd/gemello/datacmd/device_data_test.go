package datacmd_test

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestCommandsAboutTheDataOfDevices(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "route", "apply", "away", "--endpoint", "topic:away")
	for _, id := range []string{"d1", "d2"} {
		n.Must(t, "device", "create", id)
		n.Must(t, "twin", "patch", id, "--tags", `{"site":"a"}`)
		n.Request(t, []string{"--device", id}, "POST", "/devices/"+id+"/messages/events", `{"t":21}`, "iothub-app-iothub-connection-module-id", "forged")
	}
	must := func(t *testing.T, line string) string {
		t.Helper()
		return n.Must(t, strings.Fields(line)...)
	}

	t.Run("wrong conditions get warnings", func(t *testing.T) {
		for line, want := range map[string]string{
			`job create-twin j --tags {"k":1} --where site='a'`:               "did you mean tags.site?",
			`configuration create c --desired {"k":1} --target tags.site='b'`: "matches no device",
			"configuration test --target tags.site='a'":                       "",
			"campaign create c --dry-run --where site='a'":                    "did you mean tags.site?",
			"route apply r --endpoint events --condition t>30":                "route r: no recent message has the application property t",
		} {
			if code, _, stderr := n.Run(t, "", strings.Fields(line)...); code != cli.ExitDone || !strings.Contains(stderr, want) || want == "" && stderr != "" {
				t.Errorf("%s: code %d, %q; want %q", line, code, stderr, want)
			}
		}
	})

	t.Run("an export has only the telemetry of the device", func(t *testing.T) {
		want := regexp.MustCompile(`^\{"deviceId":"d2","EventEnqueuedUtcTime":"[^"]+","t":21\}\n$`)
		for _, flag := range []string{"--device d2", "--where deviceId='d2'"} {
			if got := must(t, "topic export devices "+flag); !want.MatchString(got) {
				t.Errorf("%s: got %s", flag, got)
			}
		}
	})

	t.Run("a topic pattern gives no access to telemetry", func(t *testing.T) {
		var user struct{ Secret string }
		if err := json.Unmarshal([]byte(must(t, "user create v --role viewer --topics * --json")), &user); err != nil {
			t.Fatal(err)
		}
		n.Prints(t, cli.ExitFailed, "cannot export the telemetry", "topic", "export", "devices", "--token-file", configtest.File(t, "secret", user.Secret))
	})

	t.Run("every time flag takes every form", func(t *testing.T) {
		for _, form := range []string{"start", "1h", "-1d", "2020-01-02", "2020-01-02T03:04"} {
			for line, want := range map[string]string{
				"tail away --to 2999-01-01 --from": `"t":21`, "tail away --follow=false --since": `"t":21`, "topic export away --from": `"t":21`,
				"twin log d1 --from": "site", "twin diff d1 --from": "changes", "audit --since": "d1", "metrics memory --json --since": "series",
			} {
				if got := must(t, line+" "+form); !strings.Contains(got, want) {
					t.Errorf("%s %s: got %q, want %q", line, form, got, want)
				}
			}
			if got := must(t, "tail away --where t>0 --to "+form); got != "" {
				t.Errorf("tail --to %s printed %s", form, got)
			}
		}
		if got := must(t, "tail away --values --to now"); got != strings.Repeat(`{"t":21}`+"\n", 2) {
			t.Errorf("tail --to did not begin at the start: %q", got)
		}
	})

	t.Run("the key alone is that of the connection string", func(t *testing.T) {
		if key := must(t, "connection-string --device d1 --key-only"); !strings.HasSuffix(must(t, "connection-string --device d1"), ";SharedAccessKey="+key) {
			t.Errorf("got the key %q", key)
		}
	})
}
