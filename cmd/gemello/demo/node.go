package demo

import (
	"context"
	"math"
	"net"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/logserver"
)

// demoNode is a node of a Hub. It outlives its processes.
type demoNode struct {
	name  string // a, b, …
	data  string
	ready chan struct{} // closed when it was ready for the first time

	// Guarded by the hub's mu.
	info  *datadir.RunInfo // of the process that is ready; nil: none is
	ports map[string]int   // of the last one
}

// demoStarts bounds how often a node is started that was never ready: a port may have been
// taken since it was found free.
const demoStarts = 3

// keepRunning runs a node until ctx ends, one process after the other.
func (d *Hub) keepRunning(ctx context.Context, n *demoNode) error {
	for failed := 0; ctx.Err() == nil; {
		was, err := d.runOnce(ctx, n)
		switch {
		case ctx.Err() != nil:
			return nil
		case was == nil:
			if failed++; failed == demoStarts {
				return err
			}
			continue
		}
		failed = 0
		silence := d.silence.begin()
		others := "The other nodes take over its partitions"
		if len(d.Infos()) == 0 {
			others = "No other node is running to take over its partitions"
		}
		d.say("Node %s (process %d) has exited. %s. It restarts in %v.", n.name, was.PID, others, d.Restart)
		pause.For(ctx, d.Restart)
		if longest, devices := silence.end(time.Now()); ctx.Err() == nil && devices > 0 {
			d.say("Since then, the longest gap between the results of any device was %.1f s.", longest.Seconds())
		}
	}
	return nil
}

// runOnce runs one process of a node until that or ctx ends. It returns nil and an error if
// the process was never ready.
func (d *Hub) runOnce(ctx context.Context, n *demoNode) (*datadir.RunInfo, error) {
	args, err := d.nodeArgs(n)
	if err != nil {
		return nil, err
	}
	c, err := child.Start(d.childOptions(n.name), d.Binary, args...)
	if err != nil {
		return nil, err
	}
	defer c.Kill()
	info, err := c.AwaitNode(ctx, n.data)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	back := n.ports != nil
	n.info, n.ports = info, info.Ports
	d.mu.Unlock()
	if back {
		d.say("Node %s is back. To kill it again: %s", n.name, killCommand(info.PID))
	} else {
		close(n.ready)
	}
	select {
	case <-ctx.Done():
	case <-c.Exited():
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	n.info = nil
	return info, nil
}

// nodeArgs is the command line of a node. It keeps its ports as long as they are free.
func (d *Hub) nodeArgs(n *demoNode) ([]string, error) {
	gossip, err := freeport.Loopback()
	if err != nil {
		return nil, err
	}
	args := append([]string{"serve", "--demo", "--" + cli.ParentFlagName}, d.Args...)
	args = append(args, "--data", n.data, "--log.kafka", d.seed, "--cluster.listen", gossip, "--secrets.key_file", filepath.Join(d.Dir, datadir.HubKeyFile))
	args = append(args, logserver.NodeFlags(d.logDir())...)
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range []string{"mqtts", "amqps", "https", "postgres"} {
		if port := n.ports[name]; port != 0 {
			args = append(args, "--listeners."+name, ":"+strconv.Itoa(port))
		}
	}
	if port := n.ports["admin"]; port != 0 {
		args = append(args, "--listeners.admin", "127.0.0.1:"+strconv.Itoa(port))
	}
	if d.Metrics != "" {
		args = append(args, "--listeners.metrics", metricsAddress(d.Metrics, slices.Index(d.nodes, n), n.ports["metrics"]))
	}
	return args, nil
}

// metricsAddress returns listeners.metrics for the node with the given index. The nodes take
// consecutive ports, beginning with the port of the validated address first. A node that restarts
// keeps its last port, so that scrapers find it again.
func metricsAddress(first string, index, lastPort int) string {
	host, text, _ := net.SplitHostPort(first)
	port, _ := strconv.Atoi(text)
	if lastPort != 0 || port == 0 || port+index > math.MaxUint16 {
		return net.JoinHostPort(host, strconv.Itoa(lastPort)) // 0 is any free port
	}
	return net.JoinHostPort(host, strconv.Itoa(port+index))
}

// infoOf returns where a node is; nil: nowhere for now.
func (d *Hub) infoOf(n *demoNode) *datadir.RunInfo {
	d.mu.Lock()
	defer d.mu.Unlock()
	return n.info
}

// Infos returns where nodes are that are ready.
func (d *Hub) Infos() (all []*datadir.RunInfo) {
	for _, n := range d.nodes {
		if info := d.infoOf(n); info != nil {
			all = append(all, info)
		}
	}
	return all
}

// killCommand ends a process without giving it a chance to prepare.
func killCommand(pid int) string {
	if runtime.GOOS == "windows" {
		return "taskkill /F /PID " + strconv.Itoa(pid)
	}
	return "kill -9 " + strconv.Itoa(pid)
}
