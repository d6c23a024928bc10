package verify

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/freeport"
)

// newNode makes a node that is new to the hub: it gets the log's address and the hub's
// key, and an address that no other has.
func (r *clusterRun) newNode() (*node, error) {
	slot := 1
	for slices.ContainsFunc(r.nodes, func(n *node) bool { return n.slot == slot }) {
		slot++
	}
	r.made++
	name, address := fmt.Sprintf("n%d", r.made), clusterAddress(slot)
	args := []string{"--hub", r.hub, "--kafka", strings.Join(r.seeds, ","), "--log.partitions", strconv.Itoa(r.o.Partitions),
		"--secrets.key_file", r.keyFile(), "--listeners.mqtt", address + ":0",
		"--limits.connections", strconv.Itoa(2000 + 4*r.o.Devices)}
	gossip := ""
	if r.o.Nodes > 1 {
		pair, err := freeport.Pairs(address, 1)
		if err != nil {
			return nil, err
		}
		gossip = pair[0]
		args = append(args, "--cluster.listen", gossip)
	} else {
		args = append(args, "--adopt")
	}
	n := newNodeAt(&r.o.Options, name, address, args...)
	n.slot, n.gossip, n.flush = slot, gossip, r.flushRecords()*r.o.spread()
	if slices.Equal(r.o.Only, []Incident{Cut}) {
		// These rounds judge how soon devices are served. On a busy machine, a node that flushes
		// every few records holds its partitions up for seconds, with or without a cut.
		n.flush = max(n.flush, 200)
	}
	if r.o.Rate >= LoadRate {
		n.flush = 0 // as nodes do by themselves: flushing all the time would be most of their work
	}
	n.args = append(n.args, "--net-cut-by", n.steering("cuts"))
	n.timeout = methodWithin
	r.processes = append(r.processes, name)
	return n, nil
}

// clusterAddress is the n-th address of this run, 1 to 14; see loopback.
func clusterAddress(n int) string {
	if runtime.GOOS != "linux" {
		return "127.0.0.1"
	}
	pid := os.Getpid()
	return fmt.Sprintf("127.%d.%d.%d", 128+pid>>12&127, pid>>4&255, 1+(pid&15)*15+n)
}

// start runs a node and sends clients to it.
func (r *clusterRun) start(ctx context.Context, n *node) error {
	start := time.Now()
	r.history.add(n.name, "is starting")
	at, err := n.start(ctx, n.flush)
	if err != nil {
		return err
	}
	r.history.add(n.name, "is ready after %s", shown(time.Since(start)))
	own, err := os.ReadFile(filepath.Join(n.data, "node.name"))
	if errors.Is(err, fs.ErrNotExist) {
		own, err = []byte("node"), nil // as all were called that had no such file
	}
	if err != nil {
		return err
	}
	r.owners.call(strings.TrimSpace(string(own)), n.name)
	r.front.open(n, at)
	return nil
}

// killAll ends what still runs.
func (r *clusterRun) killAll() {
	for _, n := range r.nodes {
		if n.running() {
			n.kill()
		}
	}
	if r.ownLog != nil {
		_ = r.ownLog.Stop(stopWithin) // its files are looked at no more
	}
}

// watchNodes asks the nodes whether they are ready until ctx ends.
func (r *clusterRun) watchNodes(ctx context.Context) error {
	r.front.watch(ctx)
	return nil
}
