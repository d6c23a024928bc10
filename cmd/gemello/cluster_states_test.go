package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/internal/testbuild"
)

// program is gemello as a process of its own, which ends with the test.
type program struct {
	*testNode
	cmd    *exec.Cmd
	output *screen
	name   string // of the node
}

func (s shell) startProgram(t *testing.T, data string, args ...string) *program {
	t.Helper()
	p := &program{testNode: &testNode{data: data}, cmd: s.command(testbuild.Program(t), append(args, "--data", data)...), output: &screen{}}
	p.cmd.Stdout, p.cmd.Stderr = p.output, p.output
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if p.kill(); t.Failed() {
			t.Logf("the output of the program in %s ends with:\n%s", data, p.output.find(`(?s)(.{0,1000})$`))
		}
	})
	return p
}

// startLogProgram runs "gemello log" with its data below dir, and waits for its address.
func startLogProgram(t *testing.T, dir string) (log *program, seed string) {
	t.Helper()
	log = shell{}.startProgram(t, filepath.Join(dir, "log"), "log", "--listen", "127.0.0.1:0")
	hubtest.Eventually(t, "the log listens", func() bool {
		seed = log.output.find(`(?m)^listening on (\S+)\n`)
		return seed != ""
	})
	return log, seed
}

func (p *program) kill() {
	_ = p.cmd.Process.Kill() // it may have ended by itself
	_ = p.cmd.Wait()         // which says that it was killed
}

// says waits until the output of a command matches a pattern, and returns its exit code and output.
func (p *program) says(t *testing.T, pattern string, args ...string) (code int, stdout string) {
	t.Helper()
	poll(t, pattern+" in the output of "+args[0], func() bool {
		code, stdout, _ = p.run(t, "", args...)
		return regexp.MustCompile(pattern).MatchString(stdout)
	})
	return code, stdout
}

func TestStatusShowsADeadNodeAndALostLog(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	dir := t.TempDir()
	key := configtest.File(t, "hub.key", strings.Repeat("k", 32))
	log, seed := startLogProgram(t, dir)
	start := func(name string, args ...string) *program {
		t.Helper()
		p := shell{}.startProgram(t, filepath.Join(dir, name), append([]string{"serve", "--kafka", seed, "--secrets.key_file", key, "--log.partitions", "2",
			"--listeners.mqtts=", "--listeners.amqps=", "--listeners.https=", "--listeners.mqtt", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0"}, args...)...)
		awaitNode(t, p.data)
		text, err := os.ReadFile(filepath.Join(p.data, datadir.NodeNameFile))
		if err != nil {
			t.Fatal(err)
		}
		p.name = strings.TrimSpace(string(text))
		return p
	}
	member := func(name string) *program {
		t.Helper()
		address, err := freeport.Loopback()
		if err != nil {
			t.Fatal(err)
		}
		return start(name, "--cluster.listen", address)
	}
	a, b, c := member("a"), member("b"), member("c")
	alone := start("alone", "--hub", "other")
	a.says(t, `^available(?s:.*)nodes: 3; run`, "status")

	b.kill()
	if code, _ := a.says(t, `^degraded(?s:.*)nodes: 3, 1 gone(?s:.*)gemello node forget `+b.name, "status"); code != exitDone {
		t.Errorf("status exits with %d while a node is gone", code)
	}
	c.says(t, b.name+`.* gone since `, "cluster")
	hubtest.Eventually(t, "a line about the dead node", func() bool { return a.output.find(`(node went down without being drained).*`+b.name) != "" })
	for name, want := range map[string]string{c.name: "the node is still running", "nobody": "the nodes that are gone are: " + b.name} {
		if code, _, stderr := a.run(t, "", "node", "forget", name); code == exitDone || !strings.Contains(stderr, want) {
			t.Errorf("forget %s: code %d, %s; want an error with %q", name, code, stderr, want)
		}
	}
	c.must(t, "node", "forget", b.name)
	c.must(t, "node", "drain")
	hubtest.Eventually(t, "a line about the drained node", func() bool { return a.output.find(`(node left the hub).*`+c.name) != "" })
	if _, out := a.says(t, `^available`, "status"); strings.Contains(out, "nodes:") {
		t.Errorf("after one node was forgotten and one drained:\n%s", out)
	}

	log.kill()
	for _, p := range []*program{a, alone} {
		code, out := p.says(t, `^unavailable(?s:.*)devices: unknown: the log is not responding(?s:.*)log is unavailable`, "status")
		if code != exitFailed || strings.Contains(out, "partition 0") {
			t.Errorf("without the log, status exits with %d and says:\n%s", code, out)
		}
		var s api.ClusterStatus
		if err := json.Unmarshal([]byte(p.must(t, "cluster", "--json")), &s); err != nil || len(s.Members) != 1 || !s.Members[0].NoLog {
			t.Errorf("without the log, the cluster is %+v, %v", s, err)
		}
		p.must(t, "connection-string", "--events")
	}
}
