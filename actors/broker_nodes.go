package actors

import "github.com/gemello/gemello/cluster/peers"

// brokerPartition is the partition whose owner leads the MQTT broker, if that owner runs the broker.
const brokerPartition = 0

// Process returns the name of this process, which no other process of the hub has had.
func (n *Node) Process() string { return n.life }

// ProcessRuns reports whether a process of the hub is known to run. It does not block. A process counts
// even if this node can hear it only through the log.
func (n *Node) ProcessRuns(process string) bool {
	if process == n.life || n.owners == nil {
		return process == n.life
	}
	o := n.owners
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Live(process) || o.table.Heard(process)
}

// LeadsBroker reports whether this node should do the work that the MQTT broker needs once in a hub.
// Two nodes may both say so for a moment.
//
// The owner of a partition is a good leader, because the nodes agree on it through the log even when they
// cannot reach each other. If that owner does not run the broker, the first node by name that does leads.
func (n *Node) LeadsBroker() bool {
	if n.Runs(brokerPartition) {
		return n.options.Broker
	}
	if n.owners == nil {
		return false
	}
	n.owners.mu.Lock()
	owner, _ := n.owners.table.Owner(brokerPartition)
	_, aside := n.owners.table.Aside()
	n.owners.mu.Unlock()
	return !aside && standInLeader(n.peers.View().Members, owner) == n.life
}

// standInLeader returns the process that leads the broker in place of an owner without a broker, or "".
func standInLeader(members []peers.Member, owner string) (leader string) {
	needed := false
	for _, m := range members {
		needed = needed || m.Process == owner && !m.Broker
		if m.Broker && !m.Leaving && !m.NoLog && (leader == "" || m.Process < leader) {
			leader = m.Process
		}
	}
	if !needed {
		return ""
	}
	return leader
}
