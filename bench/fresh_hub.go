package bench

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/client"
)

// Hub is a new hub whose nodes listen for AMQP, for the workloads in the packages below this one.
type Hub struct {
	Nodes []*Node
	// Kafka are the addresses of the hub's log.
	Kafka []string
	nodes *hubNodes
}

// StartHub starts a hub, and waits until all of its partitions are running. Unless o.Kafka is set,
// the nodes share a "gemello log" process, or with embedded, a single node runs its embedded log.
// The caller must call Stop.
func StartHub(ctx context.Context, o NodesOptions, name string, nodes int, embedded bool) (h *Hub, err error) {
	var run *nodesRun
	if embedded {
		run, err = o.beginWithoutLog()
	} else {
		run, err = o.begin(ctx)
	}
	if err != nil {
		return nil, err
	}
	run.ServeArgs = append([]string{"--listeners.amqps", net.JoinHostPort(run.Host, "0")}, run.ServeArgs...)
	h = &Hub{}
	if h.nodes, err = run.startHub(ctx, name, nodes, 1); err != nil {
		run.end()
		return nil, err
	}
	h.Nodes, h.Kafka = slices.Clone(h.nodes.nodes), h.nodes.nodes[0].Info.Kafka
	if _, err := h.Owners(ctx); err != nil {
		h.Stop()
		return nil, err
	}
	return h, nil
}

// Stop ends the hub's processes, and removes their data unless NodesOptions.Keep is set.
func (h *Hub) Stop() {
	h.nodes.stop()
	h.nodes.run.end()
}

// Owners waits until every partition runs on its final owner and has its standby copy. It returns
// the index of each partition's owner in Nodes.
func (h *Hub) Owners(ctx context.Context) ([]int, error) {
	return h.nodes.settled(ctx, func(p *clusterPartition) bool { return p.Move == nil })
}

// LogUsage returns what the "gemello log" process has used, or zero if there is no such process.
func (h *Hub) LogUsage() Usage {
	if log := h.nodes.run.log; log != nil {
		return (&Broker{process: log.process}).Usage()
	}
	return Usage{}
}

// AwaitTwins returns how long after a node was killed the other nodes had updated the twin of each
// of the devices.
func (h *Hub) AwaitTwins(ctx context.Context, victim int, killed time.Time, devices []string) (time.Duration, error) {
	others := slices.Delete(slices.Clone(h.nodes.nodes), victim, victim+1)
	took := make(times, len(devices))
	g, ctx := errgroup.WithContext(ctx)
	for i, id := range devices {
		g.Go(func() (err error) {
			took[i], err = firstPatch(ctx, others, id, 1, killed)
			return err
		})
	}
	err := g.Wait()
	return took.quantile(1), err
}

// Endpoint says how devices and operators reach a node.
type Endpoint struct {
	Admin *client.Client
	AMQP  string // the address of AMQP over TLS; empty if the listener is off
	TLS   *tls.Config
}

// Endpoint returns the node's endpoint.
func (n *Node) Endpoint() Endpoint {
	return Endpoint{Admin: n.Admin, AMQP: n.Address("amqps"), TLS: n.TLS}
}
