package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/gemello/gemello/api/client"
)

// Node is a "gemello serve" process with a new data directory, for the workloads in the packages
// below this one.
type Node struct {
	// MQTT is the address of the node's MQTT listener, which has no TLS.
	MQTT string
	// Kafka are the addresses at which clients write and read topics.
	Kafka []string
	// Stop stops the node and removes its directory.
	Stop    func()
	process *nodeProcess
}

// StartNode starts a node whose listeners take free ports of host. Its directory is below parent, or
// below the system's temporary directory if parent is empty.
func StartNode(ctx context.Context, binary, parent, host string, args ...string) (*Node, error) {
	p, _, stop, err := freshNode(ctx, binary, parent, host, args...)
	if err != nil {
		return nil, err
	}
	return &Node{MQTT: p.mqtt, Kafka: p.info.Kafka, Stop: stop, process: p}, nil
}

// StartNodeIn is like StartNode, but the node keeps its data in dir, and Stop leaves the data there.
func StartNodeIn(ctx context.Context, binary, dir, host string, args ...string) (*Node, error) {
	p, err := startNode(ctx, binary, dir, host, args...)
	if err != nil {
		return nil, err
	}
	return &Node{MQTT: p.mqtt, Kafka: p.info.Kafka, Stop: p.stop, process: p}, nil
}

// StartConfinedNode is like StartNode, but the node runs in a control group of Linux, so the kernel
// kills the node if it needs more than limit bytes of memory.
func StartConfinedNode(ctx context.Context, limit int64, binary, parent, host string, args ...string) (*Node, error) {
	group, err := newMemoryGroup(limit)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, "gemello-bench-")
	if err != nil {
		return nil, errors.Join(err, group.remove())
	}
	p, err := startNodeBy(ctx, group.command(binary), dir, host, args...)
	if err != nil {
		return nil, errors.Join(err, group.remove(), os.RemoveAll(dir))
	}
	return &Node{MQTT: p.mqtt, Kafka: p.info.Kafka, process: p, Stop: func() {
		p.stop()
		_ = group.remove() // an empty group does no harm
		os.RemoveAll(dir)
	}}, nil
}

// Call sends a request to a path below /api/v1, and decodes the response into out unless out is nil.
func (n *Node) Call(ctx context.Context, method, path string, body []byte, out any) error {
	return n.process.call(ctx, method, path, body, out)
}

// CPU returns the user and system time that the node has used, or 0 where the system does not tell.
func (n *Node) CPU() time.Duration { return n.process.cpu() }

// Rest waits until the node has processed all records of its log.
func (n *Node) Rest(ctx context.Context) error { return n.process.rest(ctx) }

// PeakMemory returns the node's largest resident size so far in bytes, or 0 where the system does not tell.
func (n *Node) PeakMemory() int64 { return n.process.peak() }

// Metric returns the sum of the samples of one of the node's metrics.
func (n *Node) Metric(ctx context.Context, name string) (float64, error) {
	text, err := n.process.scrape(ctx)
	if err != nil {
		return 0, fmt.Errorf("cannot read the node's metrics: %w", err)
	}
	return sumSamples(text, name)
}

// CPUProfile records a CPU profile of the node for a duration, and writes the profile to w.
func (n *Node) CPUProfile(ctx context.Context, d time.Duration, w io.Writer) error {
	return n.Profile(ctx, fmt.Sprintf("profile?seconds=%.3f", d.Seconds()), w)
}

// Profile writes the node's response for a path below /debug/pprof, such as "heap?gc=1", to w.
func (n *Node) Profile(ctx context.Context, path string, w io.Writer) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.process.info.Admin+"/debug/pprof/"+path, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+n.process.token)
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return client.ReadError(resp)
	}
	_, err = io.Copy(w, resp.Body)
	return err
}

// Failure returns why the node has exited, or nil while the node is running.
func (n *Node) Failure() error {
	select {
	case <-n.process.Exited():
		return n.process.Failure()
	default:
		return nil
	}
}

// Login holds what a device needs to connect over MQTT.
type Login struct{ DeviceID, User, Password string }

// CreateDevices creates devices whose IDs start with prefix.
func (n *Node) CreateDevices(ctx context.Context, prefix string, count int) ([]Login, error) {
	clients, err := n.process.createDevices(ctx, prefix, count)
	logins := make([]Login, len(clients))
	for i, c := range clients {
		logins[i] = Login{c.id, c.user, c.password}
	}
	return logins, err
}
