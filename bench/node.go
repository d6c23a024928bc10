package bench

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/internal/nodelist"
)

// Node is a "gemello serve" process that a workload has started.
type Node struct {
	*process
	*child.Access
	mqttListeners
	dir       string // contains serve.log and the data directory, "data"
	hostname  string
	timeout   time.Duration // of each call
	temporary bool          // Close removes dir
	group     *memoryGroup  // Close removes it; may be nil
}

// mqttListeners say how clients reach a broker.
type mqttListeners struct {
	mqtt, mqtts string // addresses
	tls         *tls.Config
}

// StartNode starts a node whose listeners take free ports of host. Its new directory is below parent,
// or below the system's temporary directory if parent is empty. The caller must call Close.
func StartNode(ctx context.Context, binary, parent, host string, args ...string) (*Node, error) {
	return startTemporaryNode(ctx, []string{binary}, parent, host, args...)
}

// StartNodeIn is like StartNode, but the node uses the data in dir, and Close leaves the data there.
func StartNodeIn(ctx context.Context, binary, dir, host string, args ...string) (*Node, error) {
	return startNodeBy(ctx, []string{binary}, dir, host, args...)
}

// StartConfinedNode is like StartNode, but the node runs in a control group of Linux, so the kernel
// kills the node if it needs more than limit bytes of memory.
func StartConfinedNode(ctx context.Context, limit int64, binary, parent, host string, args ...string) (*Node, error) {
	group, err := newMemoryGroup(limit)
	if err != nil {
		return nil, err
	}
	n, err := startTemporaryNode(ctx, group.command(binary), parent, host, args...)
	if err != nil {
		return nil, errors.Join(err, group.remove())
	}
	n.group = group
	return n, nil
}

func startTemporaryNode(ctx context.Context, command []string, parent, host string, args ...string) (*Node, error) {
	dir, err := os.MkdirTemp(parent, "gemello-bench-")
	if err != nil {
		return nil, err
	}
	n, err := startNodeBy(ctx, command, dir, host, args...)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	n.temporary = true
	return n, nil
}

// startNodeBy starts a node by a command line that ends in the binary. What it says goes to
// serve.log in dir.
func startNodeBy(ctx context.Context, command []string, dir, host string, args ...string) (*Node, error) {
	data := filepath.Join(dir, "data")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	free := net.JoinHostPort(host, "0")
	o := child.Options{Name: "gemello serve", Log: filepath.Join(dir, "serve.log"), Env: append(os.Environ(), nodelist.Off, child.TrustUnknownOwners)}
	p, err := child.Start(o, command[0], slices.Concat(command[1:], []string{
		"serve", "--data", data, "--hostnames", host, "--listeners.mqtt", free, "--listeners.mqtts", free,
		"--listeners.https", "", "--listeners.admin", free, "--log.listen", free, "--logging.level", "warn",
	}, args)...)
	if err != nil {
		return nil, err
	}
	n := &Node{process: &process{p}, dir: dir, hostname: host, timeout: time.Minute}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if n.Access, err = p.Connect(ctx, data); err != nil {
		n.stop()
		return nil, err
	}
	n.Admin = n.Admin.WithoutTimeout()
	n.mqttListeners = mqttListeners{n.Address("mqtt"), n.Address("mqtts"), n.TLS}
	if n.mqtt == "" || n.mqtts == "" {
		n.stop()
		return nil, fmt.Errorf("the benchmark needs the listeners mqtt, mqtts and admin, but the node has %v", n.Info.Listen)
	}
	return n, nil
}

// Close stops the node, and removes its temporary directory and its control group.
func (n *Node) Close() {
	n.stop()
	if n.group != nil {
		_ = n.group.remove() // an empty group does no harm
	}
	if n.temporary {
		os.RemoveAll(n.dir)
	}
}

// Call sends a request to a path below /api/v1, and decodes the response into out unless out
// is nil.
func (n *Node) Call(ctx context.Context, method, path string, body []byte, out any) error {
	ctx, cancel := context.WithTimeout(ctx, n.timeout)
	defer cancel()
	resp, err := n.Admin.Request(ctx, method, path, nil, nil, body)
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, client.MaxResponseBytes))
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// Rest waits until the cores have done all that was asked of the node, so that
// what one workload has left is not measured with the next.
func (n *Node) Rest(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	for quiet := 0; quiet < 4; { // lags are as of the last look at the log
		var status struct{ Cores []struct{ Lag int64 } }
		if err := n.Call(ctx, http.MethodGet, "/status", nil, &status); err != nil {
			return err
		}
		quiet++
		for _, c := range status.Cores {
			if c.Lag > 0 {
				quiet = 0
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the node's partitions did not catch up with the log: %w", ctx.Err())
		case <-n.Exited():
			return n.Failure()
		case <-time.After(250 * time.Millisecond):
		}
	}
	return nil
}
