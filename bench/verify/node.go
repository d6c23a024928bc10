package verify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/child"
)

// node is one gemello serve with a data directory of its own.
type node struct {
	o       *Options
	name    string
	data    string
	address string
	args    []string
	process *child.Process
	admin   *client.Client // nil until the node has been ready
	timeout time.Duration  // of one admin call

	// Of a node among others: its place among the addresses of the run, the address that
	// others know it by, and its --flush-records.
	slot   int
	gossip string
	flush  int64
}

const (
	// A log that was killed may need half of that to come back: until then no
	// node can start, and none can learn that it is fenced.
	startWithin  = 60 * time.Second
	fencedWithin = startWithin
	stopWithin   = 30 * time.Second
	callWithin   = 5 * time.Second
	lookEvery    = 10 * time.Millisecond
)

// newNode makes a node that may take over from others without asking, as there is no
// cluster; it commits often, so that a kill hits a commit.
func newNode(o *Options, name string, n int, args ...string) *node {
	return newNodeAt(o, name, Loopback(n), append([]string{"--adopt", "--logging.level", "debug", "--commit.interval", "100ms"}, args...)...)
}

func newNodeAt(o *Options, name, address string, args ...string) *node {
	return &node{o: o, name: name, data: filepath.Join(o.Dir, name), address: address, args: args, timeout: callWithin}
}

// client is the node as those see it that go on with what they have when it is started
// again.
func (n *node) client() *node {
	return &node{name: n.name, admin: n.admin, timeout: n.timeout}
}

// start runs the node and waits until it is ready; flush is its --flush-records.
func (n *node) start(ctx context.Context, flush int64) (*endpoint, error) {
	if err := n.launch(flush); err != nil {
		return nil, err
	}
	return n.ready(ctx)
}

// launch runs the node and does not wait for it.
func (n *node) launch(flush int64) (err error) {
	amqps := ""
	if n.o.Protocol == AMQP {
		amqps = n.address + ":0"
	}
	args := append([]string{"serve", "--data", n.data,
		"--listeners.mqtts", n.address + ":0", "--listeners.amqps", amqps, "--listeners.https=", "--listeners.admin", n.address + ":0",
		"--flush-records", strconv.FormatInt(flush, 10),
		"--clock-set-by", n.steering("clock"), "--disk-set-by", n.steering("free")}, n.args...)
	if n.o.Fault != "" {
		args = append(args, "--break", n.o.Fault)
	}
	n.process, err = child.Start(ProcessOptions(n.o, n.name), n.o.Binary, args...)
	return err
}

// ready waits until the node is ready, and returns where devices connect.
func (n *node) ready(ctx context.Context) (*endpoint, error) {
	ctx, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	access, err := n.process.Connect(ctx, n.data)
	if err != nil {
		return nil, fmt.Errorf("%w; see the node's log file %s", err, ProcessOptions(n.o, n.name).Log)
	}
	if n.admin != nil {
		n.admin.Close() // its connections lead to the previous process
	}
	n.admin = access.Admin
	e := &endpoint{node: n.name, protocol: n.o.Protocol, host: access.TLS.ServerName, tls: access.TLS}
	listener := "mqtts"
	if e.protocol == AMQP {
		listener = "amqps"
	} else if access.Address("mqtt") != "" {
		listener, e.tls = "mqtt", nil
	}
	if e.addr = access.Address(listener); e.addr == "" {
		return nil, fmt.Errorf("the file run.json of node %s lacks the address of the %s listener", n.name, listener)
	}
	return e, nil
}

// kill ends the node at once.
func (n *node) kill() { n.process.Kill() }

// running reports whether there is a process.
func (n *node) running() bool { return n.process != nil && n.process.Running() }

// lose removes the stores of a node that does not run.
func (n *node) lose() error { return os.RemoveAll(filepath.Join(n.data, "cores")) }

// keptDir is where age keeps the stores.
func (n *node) keptDir() string { return filepath.Join(n.o.Dir, "kept") }

// age puts the stores of a node that does not run back to what they were at the
// last call, if there was one.
func (n *node) age() error {
	cores, kept, older := filepath.Join(n.data, "cores"), n.keptDir(), filepath.Join(n.o.Dir, "older")
	if err := os.Rename(kept, older); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := os.CopyFS(kept, os.DirFS(cores)); err != nil {
		return err
	}
	if _, err := os.Stat(older); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := os.RemoveAll(cores); err != nil {
		return err
	}
	return os.Rename(older, cores)
}

// lend gives another node the key that seals what is on the log.
func (n *node) lend(to *node) error {
	key, err := os.ReadFile(filepath.Join(n.data, "hub.key"))
	if err != nil {
		return err
	}
	n.args = append(n.args, "--secrets.key_file", filepath.Join(n.data, "hub.key"))
	to.args = append(to.args, "--secrets.key_file", filepath.Join(n.o.Dir, "hub.key"))
	return os.WriteFile(filepath.Join(n.o.Dir, "hub.key"), key, 0o600)
}
