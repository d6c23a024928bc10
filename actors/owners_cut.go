package actors

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/cluster/peers"
)

// Reach is what is known of the connections of a live process.
type Reach = placement.Reach

// Reach lists the members of the hub and the processes that are heard only through the log,
// sorted by process. It asks nobody, and returns nil on a node that cannot have others.
func (n *Node) Reach() []Reach {
	o := n.owners
	if o == nil {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Reach(o.since())
}

// Aside says since when and why a node has stepped aside.
type Aside struct {
	Since time.Time
	Cause string
	NoLog bool // it is cut off from the log, not from other nodes
}

// SteppedAside reports whether this node is on the losing side of a network cut. It then
// releases its partitions, closes its devices' connections and refuses new ones.
func (n *Node) SteppedAside() (Aside, bool) {
	o := n.owners
	if o == nil {
		return Aside{}, false
	}
	o.mu.Lock()
	why, aside := o.table.Aside()
	o.mu.Unlock()
	if !aside {
		return Aside{}, false
	}
	cause := "this node cannot reach " + strings.Join(why.Unreached, ", ")
	if why.NoLog {
		cause = "this node cannot reach the log, but other nodes can"
	}
	return Aside{Since: o.start.Add(why.Since), Cause: cause, NoLog: why.NoLog}, true
}

// followCut tells the members whether the log answers, and gives up partitions and devices
// while this process has stepped aside. It looks each time, not only at the change: a
// connection that was being made at that moment is closed by the next call.
func (o *owners) followCut() {
	n := o.node
	if noLog := n.LogSilent(); noLog != o.hadNoLog {
		if err := o.peers.Update(func(m *peers.Member) { m.NoLog = noLog }); err != nil {
			n.logger.Warn("cannot notify the other nodes whether this node can reach the log; failover may be delayed, so check the network between the nodes", "err", err)
		}
		o.hadNoLog = noLog
	}
	why, aside := n.SteppedAside()
	switch {
	case aside && !o.wasAside:
		n.logger.Warn("this node is isolated from the cluster; releasing its partitions and closing device connections", "cause", why.Cause)
	case !aside && o.wasAside:
		n.logger.Info("this node is no longer isolated and is serving devices again")
	}
	if o.wasAside = aside; !aside {
		return
	}
	for p := range n.options.Partitions {
		if o.Here(p) {
			o.leave(p)
		}
	}
	n.CloseConnections()
}

func (o *owners) registerMetrics() {
	r := o.node.options.Registerer
	if r == nil {
		return
	}
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "gemello_cluster_stepped_aside", Help: "1 if this node is on the losing side of a network partition and has stopped serving devices, otherwise 0.",
	}, func() float64 {
		if _, aside := o.node.SteppedAside(); aside {
			return 1
		}
		return 0
	}))
}
