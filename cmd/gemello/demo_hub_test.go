package main

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/nodelist"
	"github.com/gemello/gemello/internal/testbuild"
	"github.com/gemello/gemello/persistence/eventlog"
)

// screen is what people see; it can be read while it is written.
type screen struct {
	mu   sync.Mutex
	text strings.Builder
}

func (s *screen) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(b)
}

// find returns the first group of the last match, "" without one.
func (s *screen) find(pattern string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := regexp.MustCompile(pattern).FindAllStringSubmatch(s.text.String(), -1)
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1][1]
}

func TestADemoGoesOnWithoutANode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	binary := testbuild.Program(t)
	out := &screen{}
	d := &demoHub{
		hub: "gemello", binary: binary, env: append(os.Environ(), nodelist.Off), args: []string{"--log.partitions=2"}, dir: t.TempDir(), restart: 3 * time.Second,
		stdout: out, logger: slog.New(slog.DiscardHandler),
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- runDemoHub(ctx, d, 2) }()
	defer func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("the demo ended with %v", err)
		}
		for _, info := range d.infos() {
			t.Errorf("a node still runs as process %d", info.PID)
		}
		if t.Failed() {
			t.Logf("the demo printed:\n%s", out.find(`(?s)(.*)`))
		}
	}()
	await := func(pattern string) (found string) {
		t.Helper()
		hubtest.Eventually(t, pattern, func() bool {
			select {
			case err := <-done:
				t.Fatalf("the demo has ended: %v", err)
			default:
			}
			found = out.find(pattern)
			return found != ""
		})
		return found
	}
	openLink(t, await(`^(http://.*)\n`))
	await(`(\d+) rows  \{"deviceId":"demo-`)
	// Timing decides whether one line names both partitions, and whether one node takes both.
	owner := await(`Node (\w) now owns partitions? \d`)
	pid, err := strconv.Atoi(await(`node ` + owner + ` +kill -9 (\d+)`))
	if err != nil {
		t.Fatal(err)
	}
	p, err := os.FindProcess(pid)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Kill(); err != nil {
		t.Fatal(err)
	}
	await(`Node ` + owner + ` \(process (` + strconv.Itoa(pid) + `)\) has exited\. The other nodes`)
	other := map[string]string{"a": "b", "b": "a"}[owner]
	await(`Node (` + other + `) now owns partition`)
	await(`the longest gap between the results of any device was ([\d.]+) s`)
	if again := await(`Node ` + owner + ` is back\. To kill it again: kill -9 (\d+)`); again == strconv.Itoa(pid) {
		t.Errorf("process %s is back", again)
	}
}

func TestADemoWithNodesChoosesItsAddresses(t *testing.T) {
	of, strange := t.TempDir(), t.TempDir()
	for dir, name := range map[string]string{of: datadir.FormatFile, strange: "x"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, tc := range []struct {
		args  []string
		parts []string
	}{
		{[]string{"--nodes", "3"}, []string{"--nodes", "--nodes requires --demo"}},
		{[]string{"--demo", "--nodes", "1"}, []string{"--nodes", "2 to 5"}},
		{[]string{"--demo", "--nodes", "6"}, []string{"--nodes", "2 to 5"}},
		{[]string{"--demo", "--nodes", "3", "--kafka", "127.0.0.1:9"}, []string{"log.kafka", "cannot be used with --nodes"}},
		{[]string{"--demo", "--nodes", "3", "--listeners.mqtts", ":1"}, []string{"listeners.mqtts", "cannot be used with --nodes"}},
		{[]string{"--demo", "--nodes", "3", "--data", of}, []string{of, "--data"}},
		{[]string{"--demo", "--nodes", "3", "--data", strange}, []string{strange, "--data"}},
	} {
		code, stdout, stderr := shell{}.run(t, append([]string{"serve"}, tc.args...)...)
		wantOneLine(t, code, exitUsage, stdout, stderr, tc.parts...)
	}
}

// What is in these files is looked at by the nodes alone.
func TestADemoWhoseNodesCannotStartSaysWhy(t *testing.T) {
	bad := configtest.File(t, "cert.pem", "x")
	code, stdout, stderr := shell{}.run(t, "serve", "--demo", "--nodes", "2", "--data", t.TempDir(), "--tls.cert", bad, "--tls.key", bad)
	wantOneLine(t, code, exitFailed, stdout, stderr, "demo: the process 'node ", bad)
}

func TestNodesGetTheFlagsOfTheDemo(t *testing.T) {
	s := newConfigSource(&app{}, pflag.NewFlagSet("serve", pflag.ContinueOnError))
	s.flags["log.partitions"].texts, s.flags["hostnames"].texts = []string{"4", "2"}, []string{"localhost", "127.0.0.1"}
	s.file, s.hostname = "my hub.yaml", "127.0.0.1"
	want := "--config=my hub.yaml|--hostnames=localhost|--hostnames=127.0.0.1|--log.partitions=4|--log.partitions=2|--hostname=127.0.0.1"
	if got := strings.Join(s.args(), "|"); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestOwnersAreToldInWords(t *testing.T) {
	o := newDemoOwners("gemello")
	commit := func(core, process string) {
		o.committed(&eventlog.Record{Value: eventlog.AppendCheckpoint(nil, &eventlog.Checkpoint{Core: core, Node: process})})
	}
	tell := func(want ...string) {
		t.Helper()
		if got := o.tell(); strings.Join(got, "|") != strings.Join(want, "|") {
			t.Errorf("%q, want %q", got, want)
		}
	}
	for _, core := range []string{"gemello.d.2", "gemello.d.0", "gemello.d.10", "gemello.p.gemello.device-log.1", "gemello.d.0"} {
		commit(core, "a-01")
	}
	tell("Node a now owns partitions 0, 2, 10.")
	commit("gemello.d.2", "a-01")
	tell()
	commit("gemello.d.2", "b-01")
	commit("gemello.d.0", "b-01")
	commit("gemello.d.0", "c-01")
	tell("Node b now owns partition 2.", "Node c now owns partition 0.")
	commit("gemello.d.0", "c-02") // another process of the same node
	tell("Node c now owns partition 0.")
	o.committed(&eventlog.Record{Value: []byte("x")})
	tell()
}

func TestSilenceIsTheLongestOfAnyDevice(t *testing.T) {
	var s demoSilence
	at := func(sec int) time.Time { return time.Unix(int64(sec), 0) }
	s.row("d1", at(0))
	s.row("d2", at(1))
	span := s.begin()
	if longest, devices := s.begin().end(at(2)); longest != 2*time.Second || devices != 2 {
		t.Errorf("%v of %d devices", longest, devices)
	}
	s.row("d1", at(4))
	s.row("d1", at(5))
	s.row("d2", at(5))
	if longest, _ := span.end(at(6)); longest != 4*time.Second {
		t.Errorf("%v, want the 4 s of each", longest)
	}
	if len(s.spans) != 0 {
		t.Errorf("%d spans are kept", len(s.spans))
	}
}

func TestDemoNodesTakeConsecutiveMetricsPorts(t *testing.T) {
	for _, c := range []struct {
		first           string
		index, lastPort int
		want            string
	}{
		{"127.0.0.1:7081", 0, 0, "127.0.0.1:7081"},
		{":7081", 2, 0, ":7083"},
		{"[::1]:0", 1, 0, "[::1]:0"},
		{":65535", 1, 0, ":0"},
		{":7081", 1, 40123, ":40123"},
	} {
		if got := metricsAddress(c.first, c.index, c.lastPort); got != c.want {
			t.Errorf("metricsAddress(%q, %d, %d) = %q, want %q", c.first, c.index, c.lastPort, got, c.want)
		}
	}
}
