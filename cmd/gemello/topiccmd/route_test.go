package topiccmd_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestRoutesAreAppliedShownTriedAndDeleted(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "device", "create", "d1")
	routes := configtest.File(t, "routes.yaml", `
routes:
  - {name: hot, condition: "$body.t > 20 AND room = 'b/2'", endpoints: ["topic:hot"]}
  - {name: modules, condition: "IS_DEFINED($connectionModuleId)", endpoints: ["topic:hot", events]}
enrichments:
  - {key: building, value: $twin.tags.building, endpoints: ["topic:hot"]}
  - {key: rooms, value: $twin.tags.rooms, endpoints: ["topic:hot"]}
`)
	if got := n.Must(t, "route", "apply", "-f", routes); got != "applied routes/hot, routes/modules, enrichments/building, enrichments/rooms\n" {
		t.Errorf("route apply printed %q", got)
	}
	for _, body := range []string{`{"t":21.5}`, `{"t":19}`, `{"t":18}`} {
		n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", body,
			"iothub-app-room", "b/2", "iothub-contenttype", "application/json", "iothub-contentencoding", "utf-8")
	}
	for _, line := range []string{"hot true DeviceMessages topic:hot 1 $body.t > 20 AND room = 'b/2'", "$fallback true DeviceMessages events 2", "topic:hot 1"} {
		hubtest.Eventually(t, "route list with "+line, func() bool {
			return strings.Contains(strings.Join(strings.Fields(n.Must(t, "route", "list")), " "), line)
		})
	}
	var trial struct {
		Routes []struct {
			Name    string
			Matched bool
		}
		Copies []struct{ Topic string }
	}
	if err := json.Unmarshal([]byte(n.Must(t, "route", "test", "--device", "d1", "--body", `{"t":30}`, "--property", "room=b/2", "--json")), &trial); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(trial); got != "{[{hot true} {modules false}] [{hot}]}" {
		t.Errorf("route test says %s", got)
	}
	for _, args := range [][]string{{"hot"}, {"modules"}, {"--enrichment", "rooms"}} {
		n.Must(t, append([]string{"route", "delete"}, args...)...)
	}
	if code, _, stderr := n.Run(t, "", "route", "delete", "hot"); code != cli.ExitFailed || !strings.Contains(stderr, "hot") {
		t.Errorf("a route that is gone: %d %s", code, stderr)
	}
	n.Must(t, "route", "fallback", "off")
	if got := n.Must(t, "route", "list"); !strings.Contains(strings.Join(strings.Fields(got), " "), "$fallback false") {
		t.Errorf("the fallback is on:\n%s", got)
	}
	if got := n.Must(t, "route", "list"); !strings.Contains(got, "System events are off") {
		t.Errorf("a new hub has system events on:\n%s", got)
	}
	n.Must(t, "route", "system-events", "on")
	if got := n.Must(t, "route", "list"); !strings.Contains(got, "System events are on") {
		t.Errorf("system events are still off:\n%s", got)
	}
	n.Stop()
	n = cmdtest.StartNode(t, n.Data, "--routing.system_events", "off")
	if got := n.Must(t, "route", "list"); !strings.Contains(got, "System events are off") {
		t.Errorf("the configuration did not turn system events off:\n%s", got)
	}
}

func TestTwinActivityIsOffInANewHubAndCanBeSwitched(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	want := func(state string) {
		t.Helper()
		if got := n.Must(t, "route", "list"); !strings.Contains(got, "Twin activity is "+state) {
			t.Errorf("twin activity is not %s:\n%s", state, got)
		}
	}
	want("off")
	n.Must(t, "route", "twin-activity", "on")
	want("on")
	n.Stop()
	n = cmdtest.StartNode(t, n.Data, "--routing.twin_activity", "off")
	want("off")
}

func TestRoutesThatAreRefusedChangeNothing(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	before := n.Must(t, "route", "list", "--json")
	for name, c := range map[string]struct {
		args []string
		code int
		says string
	}{
		"bad condition":      {[]string{"apply", "r", "--endpoint", "events", "--condition", "$body.t >"}, cli.ExitFailed, "condition"},
		"the hub's topic":    {[]string{"apply", "r", "--endpoint", "topic:gemello.twins"}, cli.ExitFailed, "gemello."},
		"unknown webhook":    {[]string{"apply", "r", "--endpoint", "webhook:none"}, cli.ExitFailed, "none"},
		"unknown source":     {[]string{"apply", "r", "--endpoint", "events", "--source", "Weather"}, cli.ExitFailed, "Weather"},
		"no endpoint":        {[]string{"apply", "r"}, cli.ExitUsage, "--endpoint is required"},
		"name and file":      {[]string{"apply", "r", "-f", "x"}, cli.ExitUsage, "specify either a route NAME"},
		"nothing":            {[]string{"apply"}, cli.ExitUsage, "specify either a route NAME"},
		"no such file":       {[]string{"apply", "-f", "/nonexistent.yaml"}, cli.ExitUsage, "-f"},
		"empty file":         {[]string{"apply", "-f", configtest.File(t, "e.yaml", "")}, cli.ExitUsage, "no routes, enrichments or webhooks"},
		"private webhook":    {[]string{"apply", "-f", configtest.File(t, "w.yaml", "webhooks: [{name: w, url: \"https://127.0.0.1/x\"}]")}, cli.ExitFailed, "private"},
		"plain webhook":      {[]string{"apply", "-f", configtest.File(t, "p.yaml", "webhooks: [{name: w, url: \"http://example.org/x\"}]")}, cli.ExitFailed, "https"},
		"two kinds":          {[]string{"delete", "x", "--webhook", "--enrichment"}, cli.ExitUsage, "cannot be used together"},
		"unknown enrichment": {[]string{"delete", "x", "--enrichment"}, cli.ExitFailed, "x"},
		"fallback maybe":     {[]string{"fallback", "maybe"}, cli.ExitUsage, "maybe"},
		"test of nobody":     {[]string{"test"}, cli.ExitUsage, "--device is required"},
		"half a route":       {[]string{"test", "--device", "d1", "--condition", "true"}, cli.ExitUsage, "--endpoint"},
		"a body in Latin-1":  {[]string{"test", "--device", "d1", "--body", "B\xfcro"}, cli.ExitUsage, "not UTF-8"},
	} {
		code, stdout, stderr := n.Run(t, "", append([]string{"route"}, c.args...)...)
		if code != c.code || !strings.Contains(stderr, c.says) || stdout != "" {
			t.Errorf("%s: code %d, want %d; stderr %q lacks %q; stdout %q", name, code, c.code, stderr, c.says, stdout)
		}
	}
	if after := n.Must(t, "route", "list", "--json"); after != before {
		t.Errorf("the routing became %s, was %s", after, before)
	}
}

func TestRouteTestWarnsWhenAMatchNeedsItsContentType(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "device", "create", "d1")
	n.Must(t, "route", "apply", "hot", "--endpoint", "events", "--condition", "$body.t > 30")
	n.Must(t, "route", "apply", "urgent", "--endpoint", "events", "--condition", "level = 'high'")
	for _, tc := range []struct {
		args string
		warn string // the route that the warning names
	}{
		{`--body {"t":35} --property level=high`, "hot"},
		{`--body {"t":35} --json`, "hot"},
		{`--body {"t":35} --endpoint events --condition IS_DEFINED($contentType)`, "new"},
		{`--body {"t":20} --property level=high`, ""},
		{`--body {"t":35} --system contentType=application/json,contentEncoding=utf-8`, ""},
	} {
		code, stdout, stderr := n.Run(t, "", append([]string{"route", "test", "--device", "d1"}, strings.Fields(tc.args)...)...)
		if code != cli.ExitDone || !strings.Contains(stdout, "true") || strings.Contains(stdout, "warning") {
			t.Errorf("%s: code %d, stdout %q, stderr %q", tc.args, code, stdout, stderr)
		}
		warned := strings.Count(stderr, "warning:") == 1 && strings.Contains(stderr, "route "+tc.warn+" matches only because") && strings.Contains(stderr, "$.ct=application%2Fjson&$.ce=utf-8")
		if tc.warn == "" && stderr != "" || tc.warn != "" && !warned {
			t.Errorf("%s: stderr %q, want a warning about %q", tc.args, stderr, tc.warn)
		}
	}
}
