package monitoring

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/dev/testbuild"
	"github.com/gemello/gemello/internal/nodelist"
)

// program is a gemello binary.
type program struct {
	path string
	env  []string
}

func build(t *testing.T) *program {
	t.Helper()
	return &program{path: testbuild.Program(t), env: append(os.Environ(), nodelist.DirVariable+"="+t.TempDir())}
}

// options make a child process exit with the test, however the test ends.
func (p *program) options() child.Options { return child.Options{Env: p.env, HoldStdin: true} }

// node is a running node.
type node struct {
	*child.Process // nil for a node of the demo
	data           string
	info           *datadir.RunInfo
}

func metricsAddresses(nodes ...*node) (all []string) {
	for _, n := range nodes {
		all = append(all, n.info.Listen["metrics"][0])
	}
	return all
}

// serve starts a node with two partitions on free ports.
func (p *program) serve(t *testing.T, flags ...string) *node {
	t.Helper()
	n := &node{data: filepath.Join(t.TempDir(), "data")}
	var err error
	n.Process, err = child.Start(p.options(), p.path, append([]string{
		"serve", "--end-with-stdin", "--data", n.data, "--hostnames", "127.0.0.1", "--log.partitions", "2",
		"--listeners.mqtts", ":0", "--listeners.https=", "--listeners.amqps=", "--listeners.admin", "127.0.0.1:0", "--listeners.metrics", ":0",
	}, flags...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if n.info, err = n.AwaitNode(ctx, n.data); err != nil {
		t.Fatal(err)
	}
	return n
}

// startLog starts gemello log and returns the process and its address.
func (p *program) startLog(t *testing.T) (*child.Process, string) {
	t.Helper()
	log, address, err := child.StartLog(t.Context(), p.options(), p.path, "--end-with-stdin", "--data", t.TempDir(), "--listen", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Kill)
	return log, address
}

// startDemo runs the demo with three nodes.
func (p *program) startDemo(t *testing.T) (nodes []*node) {
	t.Helper()
	dir := t.TempDir()
	demo, err := child.Start(p.options(), p.path, "serve", "--demo", "--nodes", "3", "--end-with-stdin", "--data", dir, "--listeners.metrics", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := demo.Stop(patience); err != nil { // the demo stops its nodes
			t.Error(err)
		}
	})
	for _, name := range []string{"a", "b", "c"} {
		n := &node{data: filepath.Join(dir, name)}
		await(t, func() (err error) {
			if !demo.Running() {
				t.Fatal(demo.Failure())
			}
			n.info, err = datadir.ReadRunInfo(n.data)
			return err
		})
		nodes = append(nodes, n)
	}
	return nodes
}

// simulate starts two devices that send messages to a node. They stop by themselves in the end,
// in case the test process is killed.
func (p *program) simulate(t *testing.T, n *node) *child.Process {
	t.Helper()
	devices, err := child.Start(p.options(), p.path, "simulate", "--devices", "2", "--duration", (2 * patience).String(), "--data", n.data)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(devices.Kill)
	return devices
}

// run runs a command on a node.
func (p *program) run(t *testing.T, n *node, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), p.path, append(args, "--data", n.data)...)
	cmd.Env = p.env
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("gemello %q: %v\n%s", args, err, out)
	}
}
