package nodecmd_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/freeport"
)

func TestStatusShowsADeadNodeAndALostLog(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	key := configtest.File(t, "hub.key", strings.Repeat("k", 32))
	log, seed := cmdtest.StartLogProgram(t, dir)
	start := func(name string, args ...string) *cmdtest.Program {
		t.Helper()
		p := cmdtest.Shell{}.StartProgram(t, filepath.Join(dir, name), append([]string{"serve", "--kafka", seed, "--secrets.key_file", key, "--log.partitions", "2",
			"--listeners.mqtts=", "--listeners.amqps=", "--listeners.https=", "--listeners.mqtt", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0"}, args...)...)
		cmdtest.AwaitNode(t, p.Data)
		text, err := os.ReadFile(filepath.Join(p.Data, datadir.NodeNameFile))
		if err != nil {
			t.Fatal(err)
		}
		p.Name = strings.TrimSpace(string(text))
		return p
	}
	member := func(name string) *cmdtest.Program {
		t.Helper()
		address, err := freeport.Loopback()
		if err != nil {
			t.Fatal(err)
		}
		return start(name, "--cluster.listen", address)
	}
	a, b, c := member("a"), member("b"), member("c")
	alone := start("alone", "--hub", "other")
	a.Says(t, `^available(?s:.*)nodes: 3; run`, "status")

	b.Kill()
	if code, _ := a.Says(t, `^degraded(?s:.*)nodes: 3, 1 gone(?s:.*)gemello node forget `+b.Name, "status"); code != cli.ExitDone {
		t.Errorf("status exits with %d while a node is gone", code)
	}
	c.Says(t, b.Name+`.* gone since `, "cluster")
	hubtest.Eventually(t, "a line about the dead node", func() bool { return a.Output.Find(`(node went down without being drained).*`+b.Name) != "" })
	for name, want := range map[string]string{c.Name: "the node is still running", "nobody": "the nodes that are gone are: " + b.Name} {
		if code, _, stderr := a.Run(t, "", "node", "forget", name); code == cli.ExitDone || !strings.Contains(stderr, want) {
			t.Errorf("forget %s: code %d, %s; want an error with %q", name, code, stderr, want)
		}
	}
	c.Must(t, "node", "forget", b.Name)
	c.Must(t, "node", "drain")
	hubtest.Eventually(t, "a line about the drained node", func() bool { return a.Output.Find(`(node left the hub).*`+c.Name) != "" })
	if _, out := a.Says(t, `^available`, "status"); strings.Contains(out, "nodes:") {
		t.Errorf("after one node was forgotten and one drained:\n%s", out)
	}

	log.Kill()
	for _, p := range []*cmdtest.Program{a, alone} {
		code, out := p.Says(t, `^unavailable(?s:.*)devices: unknown: the log is not responding(?s:.*)log is unavailable`, "status")
		if code != cli.ExitFailed || strings.Contains(out, "partition 0") {
			t.Errorf("without the log, status exits with %d and says:\n%s", code, out)
		}
		var s api.ClusterStatus
		if err := json.Unmarshal([]byte(p.Must(t, "cluster", "--json")), &s); err != nil || len(s.Members) != 1 || !s.Members[0].NoLog {
			t.Errorf("without the log, the cluster is %+v, %v", s, err)
		}
		p.Must(t, "connection-string", "--events")
	}
}
