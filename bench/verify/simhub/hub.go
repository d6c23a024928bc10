package simhub

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// Timeout limits each wait for a node, and how long a device tries again after failures.
	Timeout = 2 * time.Minute
	// ParallelCalls is how many calls of the admin API are made at a time.
	ParallelCalls = 16
)

// Hub is the processes of a hub. A single node runs its embedded log, so both are killed
// together. The nodes of a cluster share a `gemello log` process, which only RestartLog kills.
type Hub struct {
	Options verify.Options
	Name    string
	Host    string         // the loopback address of all nodes, which is also the hub's host name
	Log     *child.Process // nil unless the log is a process of its own
	Seeds   []string       // addresses of the log
	Nodes   []*Node
	TLS     *tls.Config // trusts every node that Launch has started

	// NodeConfig names a configuration file that tells the nodes how to reach the log. If it is empty,
	// they use Seeds.
	NodeConfig string

	layout layout
	added  int        // the number in the name of the newest node
	mu     sync.Mutex // lets devices call Address while Add or Remove changes Nodes
}

// New returns the hub of a test, which is not started yet. Its nodes get the fault o.Fault.
func New(o verify.Options) *Hub {
	return &Hub{Options: o, Name: o.HubName(), Host: verify.Loopback(1)}
}

// Node is the process of a hub node or a gateway, which can be killed and started again.
type Node struct {
	Name, data string
	args       []string
	Admin      *client.Client

	// process is nil while the node is meant to be down. Callers that retry read it while the node is
	// killed and started, so it is cleared before a planned exit, which would otherwise look like a crash.
	process atomic.Pointer[child.Process]
	// access is nil unless the node is ready. Devices read it while the node is killed and started.
	access atomic.Pointer[child.Access]
}

// NewNode returns a node that is not started yet. Its arguments lack only --data.
func NewNode(o *verify.Options, name string, args ...string) *Node {
	data := filepath.Join(o.Dir, name)
	return &Node{Name: name, data: data, args: append(args, "--data", data)}
}

// Start starts the hub with a number of nodes, and waits until its partitions have settled.
func (h *Hub) Start(ctx context.Context, nodes int, flags ...string) error {
	if err := h.Launch(ctx, nodes, flags...); err != nil {
		return err
	}
	return h.Settle(ctx)
}

// Launch is like Start, but returns when the nodes are ready. A cluster may need another half
// minute to spread its partitions.
func (h *Hub) Launch(ctx context.Context, nodes int, flags ...string) (err error) {
	keyFile := h.KeyFile()
	if err := child.WriteHubKey(keyFile); err != nil {
		return err
	}
	ports, err := freeport.Pairs(h.Host, nodes)
	if err != nil {
		return err
	}
	seeds := strings.Join(h.Options.Kafka, ",")
	if seeds == "" && nodes > 1 {
		if h.Log, seeds, err = verify.StartLog(ctx, &h.Options, filepath.Join(h.Options.Dir, "log")); err != nil {
			return err
		}
	}
	h.Seeds = strings.Split(cmp.Or(seeds, ports[0]), ",")
	h.layout = layout{embedded: seeds == "", cluster: nodes > 1, flags: flags}
	h.added = 0
	for _, address := range ports {
		h.add(address)
	}
	if err := h.StartNodes(ctx); err != nil {
		return err
	}
	h.TLS = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: h.Host, MinVersion: tls.VersionTLS12}
	for _, n := range h.Nodes {
		ca, err := os.ReadFile(n.Ready().CA)
		if err != nil {
			return err
		}
		h.TLS.RootCAs.AppendCertsFromPEM(ca)
	}
	return nil
}

// KeyFile returns the name of the file with the hub key.
func (h *Hub) KeyFile() string { return filepath.Join(h.Options.Dir, h.Name+".key") }

// StartNodes starts the nodes that are down, and waits until they are ready.
func (h *Hub) StartNodes(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var g errgroup.Group
	for _, n := range h.Nodes {
		if n.process.Load() == nil {
			g.Go(func() error { return n.Start(ctx, &h.Options) })
		}
	}
	return g.Wait()
}

// RestartLog kills the log's own process, and starts it again at the same address.
func (h *Hub) RestartLog(ctx context.Context) error {
	h.Log.Kill()
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	log, _, err := child.StartLog(ctx, verify.ProcessOptions(&h.Options, "log"), h.Options.Binary,
		"--data", filepath.Join(h.Options.Dir, "log"), "--listen", h.Seeds[0], "--log-level", "info")
	if err == nil {
		h.Log = log
	}
	return err
}

// Start starts the process, and waits until the node is ready.
func (n *Node) Start(ctx context.Context, o *verify.Options) error {
	process, err := child.Start(verify.ProcessOptions(o, n.Name), o.Binary, n.args...)
	if err != nil {
		return err
	}
	n.process.Store(process)
	access, err := process.Connect(ctx, n.data)
	if err != nil {
		return err
	}
	n.Admin = access.Admin
	n.access.Store(access)
	return nil
}

// Failure returns an error if the process has exited by itself.
func (n *Node) Failure() error {
	// The second load tells a crash from a planned exit that has begun since the first load.
	if process := n.process.Load(); process != nil && !process.Running() && n.process.Load() == process {
		return process.Failure()
	}
	return nil
}

// Kill ends the process at once.
func (n *Node) Kill() {
	if process := n.process.Swap(nil); process != nil {
		process.Kill()
	}
	n.markDown()
}

// Stop shuts the node down cleanly.
func (n *Node) Stop() error {
	if err := n.process.Swap(nil).Stop(Timeout); err != nil {
		return err
	}
	n.markDown()
	return nil
}

// LoseStores removes the local state of a node that is down, so that the node must rebuild the
// state from the log.
func (n *Node) LoseStores() error { return os.RemoveAll(filepath.Join(n.data, "cores")) }

// Freeze suspends the process for a time, or until ctx ends.
func (n *Node) Freeze(ctx context.Context, d time.Duration) error {
	if err := n.process.Load().Freeze(); err != nil {
		return err
	}
	pause.For(ctx, d)
	return n.process.Load().Thaw()
}

// FreezeDuring suspends the process while f runs.
func (n *Node) FreezeDuring(f func() error) error {
	if err := n.process.Load().Freeze(); err != nil {
		return err
	}
	return cmp.Or(f(), n.process.Load().Thaw())
}

func (n *Node) markDown() {
	if n.Admin != nil {
		n.Admin.Close()
	}
	n.access.Store(nil)
}

// Ready returns the node's addresses, or nil while the node is down or starting.
func (n *Node) Ready() *datadir.RunInfo {
	if access := n.access.Load(); access != nil {
		return access.Info
	}
	return nil
}

// Address returns a listener's address at a node that is ready. pick chooses among these nodes.
func (h *Hub) Address(listener string, pick func(n int) int) (string, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var all []string
	for _, n := range h.Nodes {
		if info := n.Ready(); info != nil {
			all = append(all, info.Listen[listener][0])
		}
	}
	if len(all) == 0 {
		return "", errors.New("no node is ready")
	}
	return all[pick(len(all))], nil
}

// Settle waits until all nodes have joined, and every partition runs at the node where it stays.
func (h *Hub) Settle(ctx context.Context) error {
	return h.Retry(ctx, func(ctx context.Context) (bool, error) {
		var cluster struct {
			Members    []struct{}
			Partitions []struct {
				Partition int
				State     string
				Move      *struct{}
			}
		}
		if err := h.Nodes[0].Admin.Call(ctx, http.MethodGet, "/cluster", nil, nil, nil, &cluster); err != nil {
			return true, err
		}
		if len(cluster.Members) != len(h.Nodes) {
			return true, fmt.Errorf("the cluster has %d nodes instead of %d", len(cluster.Members), len(h.Nodes))
		}
		for _, p := range cluster.Partitions {
			if p.State != "running" || p.Move != nil {
				return true, fmt.Errorf("partition %d has not settled", p.Partition)
			}
		}
		return false, nil
	})
}

// Failure returns an error if a node has exited by itself.
func (h *Hub) Failure() error {
	for _, n := range h.Nodes {
		if err := n.Failure(); err != nil {
			return err
		}
	}
	return nil
}

// Close kills all processes.
func (h *Hub) Close() {
	for _, n := range h.Nodes {
		n.Kill()
	}
	if h.Log != nil {
		h.Log.Kill()
	}
}

// Call calls the admin API of the first node, and tries again while the hub is not available.
func (h *Hub) Call(ctx context.Context, method, path string, query url.Values, body, out any) error {
	err := h.Retry(ctx, func(ctx context.Context) (bool, error) {
		err := h.Nodes[0].Admin.Call(ctx, method, path, query, nil, body, out)
		status := client.StatusOf(err)
		return status == 0 || status == http.StatusTooManyRequests || status >= 500 && status != http.StatusNotImplemented, err
	})
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
}

// Retry calls try until it succeeds or reports that another attempt is useless. It gives up after
// the timeout, or when a node has exited.
func (h *Hub) Retry(ctx context.Context, try func(context.Context) (again bool, err error)) error {
	limited, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var cause error
	for {
		again, err := try(limited)
		if err == nil || !again {
			return err
		}
		if exit := h.Failure(); exit != nil {
			return exit
		}
		if cause == nil || limited.Err() == nil { // otherwise err says only that the time is over
			cause = err
		}
		if !pause.For(limited, 100*time.Millisecond) {
			return cmp.Or(ctx.Err(), fmt.Errorf("gave up after %s: %w", Timeout, cause))
		}
	}
}
