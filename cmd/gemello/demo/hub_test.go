package demo_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/cmd/gemello/demo"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/dev/testbuild"
	"github.com/gemello/gemello/internal/nodelist"
)

func TestADemoGoesOnWithoutANode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	binary := testbuild.Program(t)
	out := &cmdtest.Screen{}
	d := &demo.Hub{
		Name: "gemello", Binary: binary, Env: append(os.Environ(), nodelist.Off), Args: []string{"--log.partitions=2"}, Dir: t.TempDir(), Restart: 3 * time.Second,
		Stdout: out, Logger: slog.New(slog.DiscardHandler),
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- demo.RunHub(ctx, d, 2) }()
	defer func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("the demo ended with %v", err)
		}
		for _, info := range d.Infos() {
			t.Errorf("a node still runs as process %d", info.PID)
		}
		if t.Failed() {
			t.Logf("the demo printed:\n%s", out.Find(`(?s)(.*)`))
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
			found = out.Find(pattern)
			return found != ""
		})
		return found
	}
	cmdtest.OpenLink(t, await(`^(http://.*)\n`))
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
	t.Parallel()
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
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"serve"}, tc.args...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, tc.parts...)
	}
}

// What is in these files is looked at by the nodes alone.
func TestADemoWhoseNodesCannotStartSaysWhy(t *testing.T) {
	t.Parallel()
	bad := configtest.File(t, "cert.pem", "x")
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "serve", "--demo", "--nodes", "2", "--data", t.TempDir(), "--tls.cert", bad, "--tls.key", bad)
	cmdtest.WantOneLine(t, code, cli.ExitFailed, stdout, stderr, "demo: the process 'node ", bad)
}

func TestNodesGetTheFlagsOfTheDemo(t *testing.T) {
	s := cli.NewConfigSource(&cli.App{}, pflag.NewFlagSet("serve", pflag.ContinueOnError))
	s.Flags["log.partitions"].Texts, s.Flags["hostnames"].Texts = []string{"4", "2"}, []string{"localhost", "127.0.0.1"}
	s.File, s.Hostname = "my hub.yaml", "127.0.0.1"
	want := "--config=my hub.yaml|--hostnames=localhost|--hostnames=127.0.0.1|--log.partitions=4|--log.partitions=2|--hostname=127.0.0.1"
	if got := strings.Join(s.Args(), "|"); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
