package provisioningsim

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/child"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/sim"
	"github.com/gemello/gemello/internal/textfile"
)

const (
	// timeout limits each wait for a node, and how long a device tries again after failures.
	timeout = 2 * time.Minute
	// parallelCalls is how many calls of the admin API are made at a time.
	parallelCalls = 16
)

// testHub is the processes of a hub. A single node runs its embedded log, so both are killed
// together. The nodes of a cluster share a `gemello log` process, which is never killed.
type testHub struct {
	o     sim.Options
	name  string
	host  string         // the loopback address of all nodes, which is also the hub's host name
	log   *child.Process // nil unless the log is a process of its own
	nodes []*node
	tls   *tls.Config // trusts every node
}

type node struct {
	name, data string
	args       []string
	process    *child.Process // nil while the node is meant to be down
	admin      *client.Client

	mu   sync.Mutex       // guards info, which devices read while the node is killed and started
	info *datadir.RunInfo // nil unless the node is ready
}

// start starts the hub with a number of nodes, and waits until its partitions have settled.
func (h *testHub) start(ctx context.Context, nodes int, flags ...string) (err error) {
	keyFile, key := filepath.Join(h.o.Dir, h.name+".key"), make([]byte, config.HubKeyBytes)
	rand.Read(key)
	if err := os.WriteFile(keyFile, key, 0o600); err != nil {
		return err
	}
	ports, err := freeport.Pairs(h.host, nodes)
	if err != nil {
		return err
	}
	seeds := strings.Join(h.o.Kafka, ",")
	if seeds == "" && nodes > 1 {
		if h.log, seeds, err = sim.StartLog(ctx, &h.o, filepath.Join(h.o.Dir, "log")); err != nil {
			return err
		}
	}
	free := net.JoinHostPort(h.host, "0")
	for i := range nodes {
		n := &node{name: "n" + strconv.Itoa(i+1)}
		n.data = filepath.Join(h.o.Dir, n.name)
		n.args = []string{"serve", "--data", n.data, "--hub", h.name, "--hostnames", h.host, "--secrets.key_file", keyFile,
			"--listeners.admin", free, "--listeners.https", free, "--listeners.mqtts", free, "--listeners.amqps", free}
		switch {
		case seeds == "":
			n.args = append(n.args, "--log.listen", ports[0])
		case nodes == 1:
			n.args = append(n.args, "--kafka", seeds, "--adopt")
		default:
			n.args = append(n.args, "--kafka", seeds, "--cluster.listen", ports[i])
		}
		n.args = append(n.args, flags...)
		h.nodes = append(h.nodes, n)
	}
	if err := h.startNodes(ctx); err != nil {
		return err
	}
	h.tls = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: h.host, MinVersion: tls.VersionTLS12}
	for _, n := range h.nodes {
		ca, err := os.ReadFile(n.ready().CA)
		if err != nil {
			return err
		}
		h.tls.RootCAs.AppendCertsFromPEM(ca)
	}
	return h.settle(ctx)
}

// startNodes starts the nodes that are down, and waits until they are ready.
func (h *testHub) startNodes(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var g errgroup.Group
	for _, n := range h.nodes {
		if n.process == nil {
			g.Go(func() error { return n.start(ctx, &h.o) })
		}
	}
	return g.Wait()
}

func (n *node) start(ctx context.Context, o *sim.Options) (err error) {
	if n.process, err = child.Start(sim.ProcessOptions(o, n.name), o.Binary, n.args...); err != nil {
		return err
	}
	info, err := n.process.AwaitNode(ctx, n.data)
	if err != nil {
		return err
	}
	token, err := textfile.Secret(info.TokenFile)
	if err != nil {
		return err
	}
	if n.admin, err = client.New(client.Options{URL: info.Admin, Token: strings.TrimSpace(token), Connections: parallelCalls}); err != nil {
		return err
	}
	n.setInfo(info)
	return nil
}

func (n *node) kill() {
	if n.process != nil {
		n.process.Kill()
		n.process = nil
	}
	if n.admin != nil {
		n.admin.Close()
	}
	n.setInfo(nil)
}

func (n *node) setInfo(info *datadir.RunInfo) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.info = info
}

// ready returns the node's addresses, or nil while the node is down or starting.
func (n *node) ready() *datadir.RunInfo {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.info
}

// address returns a listener's address at a node that is ready. pick chooses among these nodes.
func (h *testHub) address(listener string, pick func(n int) int) (string, error) {
	var all []string
	for _, n := range h.nodes {
		if info := n.ready(); info != nil {
			all = append(all, info.Listen[listener][0])
		}
	}
	if len(all) == 0 {
		return "", errors.New("no node is ready")
	}
	return all[pick(len(all))], nil
}

// settle waits until all nodes have joined, and every partition runs at the node where it stays.
func (h *testHub) settle(ctx context.Context) error {
	return h.retry(ctx, func(ctx context.Context) (bool, error) {
		var cluster struct {
			Members    []struct{}
			Partitions []struct {
				Partition int
				State     string
				Move      *struct{}
			}
		}
		if err := h.nodes[0].admin.Call(ctx, http.MethodGet, "/cluster", nil, nil, nil, &cluster); err != nil {
			return true, err
		}
		if len(cluster.Members) != len(h.nodes) {
			return true, fmt.Errorf("the cluster has %d nodes instead of %d", len(cluster.Members), len(h.nodes))
		}
		for _, p := range cluster.Partitions {
			if p.State != "running" || p.Move != nil {
				return true, fmt.Errorf("partition %d has not settled", p.Partition)
			}
		}
		return false, nil
	})
}

// failure returns an error if a node has exited by itself.
func (h *testHub) failure() error {
	for _, n := range h.nodes {
		if n.process != nil && !n.process.Running() {
			return n.process.Failure()
		}
	}
	return nil
}

func (h *testHub) close() {
	for _, n := range h.nodes {
		n.kill()
	}
	if h.log != nil {
		h.log.Kill()
	}
}

// call calls the admin API of the first node, and tries again while the hub is not available.
func (h *testHub) call(ctx context.Context, method, path string, query url.Values, body, out any) error {
	err := h.retry(ctx, func(ctx context.Context) (bool, error) {
		err := h.nodes[0].admin.Call(ctx, method, path, query, nil, body, out)
		status := client.StatusOf(err)
		return status == 0 || status == http.StatusTooManyRequests || status >= 500 && status != http.StatusNotImplemented, err
	})
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
}

// retry calls try until it succeeds or reports that another attempt is useless. It gives up after
// the timeout, or when a node has exited.
func (h *testHub) retry(ctx context.Context, try func(context.Context) (again bool, err error)) error {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var cause error
	for {
		again, err := try(limited)
		if err == nil || !again {
			return err
		}
		if exit := h.failure(); exit != nil {
			return exit
		}
		if cause == nil || limited.Err() == nil { // otherwise err says only that the time is over
			cause = err
		}
		if !pause.For(limited, 100*time.Millisecond) {
			return cmp.Or(ctx.Err(), fmt.Errorf("gave up after %s: %w", timeout, cause))
		}
	}
}
