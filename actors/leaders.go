package actors

import (
	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/cluster/peers"
)

// NewRoles returns the jobs that this node offers to lead. The node's [Reporter] must pass requests to
// [lead.Roles.Calls].
func (n *Node) NewRoles() *lead.Roles {
	o := lead.Options{Process: n.life, Node: n.options.Node, Now: n.now, Logger: n.logger}
	switch {
	case n.owners != nil:
		o.View, o.Processes = n.leadView, n.processes
		o.Ask = n.AskPartitionZero
	case n.log.Remote(): // another process may adopt the hub
		o.View = func() lead.View { return lead.View{Runs: n.Runs(0)} }
	}
	return lead.New(o)
}

func (n *Node) leadView() lead.View {
	owner, claim := n.owners.ownerNow(0)
	_, aside := n.SteppedAside()
	v := viewOfMembers(n.peers.View().Members, n.life, owner)
	v.Runs, v.Term, v.Unfit = n.Runs(0), claim, v.Unfit || aside
	v.Confirmed = v.Runs && owner == n.life && n.MayAnswer(0)
	return v
}

// viewOfMembers returns the part of a view that follows from the members and the owner of partition 0.
func viewOfMembers(members []peers.Member, self, owner string) (v lead.View) {
	for _, m := range members {
		if m.Process == owner {
			v.HasChair = true
		}
		if m.Process == self {
			v.Unfit = m.Leaving || m.Full || m.NoLog || m.Weight == 0
		}
	}
	return v
}

// processes lists the members, and the processes on the roster, which may only be cut off.
func (n *Node) processes() (list []string) {
	for _, m := range n.peers.View().Members {
		list = append(list, m.Process)
	}
	for _, p := range n.settings.Expected() {
		list = append(list, p.Name)
	}
	return list
}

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
