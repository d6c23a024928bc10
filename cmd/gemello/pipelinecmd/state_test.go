package pipelinecmd_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestTheStateOfActorsIsListedAndReset(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	file := filepath.Join(t.TempDir(), "a.js")
	const code = `function onMessage(self, row) { self.state.i = row.i; self.setTimer('t', 1e9); console.log('got', row.i); } function onTimer() {}`
	if err := os.WriteFile(file, []byte(code), 0o600); err != nil {
		t.Fatal(err)
	}
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "d1")
	definition := []string{"--functions", "a=" + file, "--state_ttl", "1d", "--query", "SELECT * INTO o FROM actor.a(devices PARTITION BY deviceId, i)"}
	apply := append([]string{"pipeline", "apply", "p"}, definition...)
	n.Must(t, apply...)
	events := make([]string, 510) // more than a page
	for i := range events {
		events[i] = fmt.Sprintf(`{"i":%d}`, i)
	}
	n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", "["+strings.Join(events, ",")+"]")
	hubtest.Eventually(t, "a line for each key", func() bool {
		_, stdout, _ := n.Run(t, "", "pipeline", "state", "p", "--json")
		return strings.Count(stdout, "\n") == len(events)
	})
	n.Must(t, apply...) // keeps the state

	for _, c := range []struct {
		args  []string
		fails bool
		want  string
	}{
		{args: []string{"show", "p"}, want: "24h"},
		{args: append([]string{"try"}, definition...), want: `a ["d1",7]: got 7`},
		{args: []string{"state", "p", `["d1",7]`, "--json"}, want: `{"actor":"a","key":["d1",7],"state":{"i":7},"timers":{"t":"`},
		{args: []string{"state", "p", `["d1",7]`}, want: `{"i":7}`},
		{args: []string{"state", "p", "d1"}, fails: true, want: "JSON array"},
		{args: []string{"state", "p", "", "--reset"}, fails: true, want: "the key is empty"},
		{args: []string{"state", "p", "--actor", "b", "--reset"}, fails: true, want: "no actor b"},
		{args: []string{"state", "p", `["d1",7]`, "--reset"}, want: "reset 1 key of p"},
		{args: []string{"state", "p", "--reset", "--json"}, want: `"forgotten": 509`},
		{args: []string{"state", "p"}, want: "no key has state"},
	} {
		code, stdout, stderr := n.Run(t, "", append([]string{"pipeline"}, c.args...)...)
		if (code != cli.ExitDone) != c.fails || !strings.Contains(stdout+stderr, c.want) {
			t.Errorf("%q: code %d, want %s in\n%.500s%.500s", c.args, code, c.want, stdout, stderr)
		}
	}
}

func TestARenamedActorGetsItsStateBack(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	file := filepath.Join(t.TempDir(), "a.js")
	const code = `function onMessage(self) { self.state.hours++ } function onTimer(self, name) { self.state.fired = name }`
	if err := os.WriteFile(file, []byte(code), 0o600); err != nil {
		t.Fatal(err)
	}
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "d1")
	want := func(stdin, text string, args ...string) {
		t.Helper()
		if _, stdout, stderr := n.Run(t, stdin, args...); !strings.Contains(stdout+stderr, text) {
			t.Fatalf("%q: want %s in\n%s%s", args, text, stdout, stderr)
		}
	}
	apply := func(actor string, flags ...string) []string {
		return append([]string{"pipeline", "apply", "p", "--functions", actor + "=" + file, "--query", "SELECT * INTO o FROM actor." + actor + "(devices PARTITION BY deviceId)"}, flags...)
	}
	set, saved := []string{"pipeline", "state", "p", "--set", "-"}, ""
	await := func(text string) {
		hubtest.Eventually(t, text, func() bool {
			_, saved, _ = n.Run(t, "", "pipeline", "state", "p", "--json")
			return strings.Contains(saved, text)
		})
	}
	n.Must(t, apply("a", "--late", "12h")...)
	want(`{"key":"d1","state":{"hours":12000},"timers":{"overdue":"2020-01-01T00:00:00Z","service":"2200-01-01T00:00:00Z"}}`, "loaded 1 key into p", set...)
	want(`{"key":"d1","state":{}} {"key":"d2","state":{}}`, "create the device first", set...)
	want(`{"key":"d1","state":{}} {"key":"d1"}`, "entry 2", set...)
	want(`{"key":"","state":{}}`, "no valid device ID", set...)
	want(`{"key":[`+strings.Repeat("1,", 20_000)+`1],"state":{}}`, "use a shorter key", set...)
	await(`"hours":12000,"fired":"overdue"`)

	want("", "whose state would be deleted", apply("b")...)
	want("", "late changed from 12h to 5s", apply("b", "--restart")...)
	want(saved, "only actor has received its keys", set...)
	n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", "{}")
	await(`{"actor":"b","key":"d1","state":{"hours":12001,"fired":"overdue"},"timers":{"service":"2200-01-01T00:00:00Z"}}`)
}
