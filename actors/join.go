package actors

import (
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/cluster/peers"
)

// heartbeat is how often the owner of a partition commits, so that others see it alive.
const heartbeat = time.Second

// join makes this process a member of the hub. It is reachable before it has any partition.
func (n *Node) join(o *host.GroupOptions) error {
	id, _, err := n.hubIDs()
	if err != nil {
		return err
	}
	ready := make(chan struct{}) // closed when messages can be handled
	n.backlogs.send = func(process string, m peers.Message) error { return n.peers.Send(process, m) }
	n.backlogs.dropped = func() { n.CountRefused() }
	n.peers, err = n.options.Peers(PeerNeeds{
		Hub:   id,
		Self:  peers.Member{Process: n.life, Node: n.options.Node, Weight: n.options.Weight, Zone: n.options.Zone, Formats: peers.ReleasedFormats, Level: buildLevel},
		Known: func() []string { return n.settings.Advertised(n.now()) },
		Handle: func(in *peers.Incoming) {
			<-ready
			n.handle(in)
		},
		Link: func(process string, up bool) {
			<-ready
			n.linked(process, up)
		},
	})
	if err != nil {
		return err
	}
	n.joined = func() { close(ready) }
	n.owners = newOwners(n, n.peers)
	n.owners.registerMetrics()
	o.Owners, o.Heartbeat = n.owners, heartbeat
	o.AwaitSettings = n.awaitSettings
	return nil
}

// members returns how many processes the hub has; nil: this one alone.
func (n *Node) members() func() int {
	if n.peers == nil {
		return nil
	}
	return func() int { return len(n.peers.View().Members) }
}

// Live reports whether a process is a member.
func (o *owners) Live(process string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Live(process)
}
