package actors

import (
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
)

// Outlook is what a process knows of the hub without asking anybody, so it is available
// however much is broken.
type Outlook struct {
	Self       string // the node's name
	LogSilent  bool
	Live       []Reach            // processes that are members or are heard through the log
	Expected   []settings.Process // the roster
	Partitions []PartitionOutlook // by number

	failureTimeout time.Duration
}

// PartitionOutlook says whether requests of this process get to a partition's owner.
type PartitionOutlook struct {
	Owner   string // process; "": none
	Trouble string // one of the following; "": none
}

// What keeps a partition from serving requests, apart from the states of its cores.
const (
	PartitionNoOwner     = "no owner"
	PartitionAbandoned   = "abandoned"   // its owner has died, and no node has taken it yet
	PartitionUnreachable = "unreachable" // its owner is alive, but this process has no link to it
	PartitionNoLog       = "no log"      // its owner has lost the log
	PartitionStalled     = "stalled"     // its owner is reachable, but commits nothing
)

// stalledAfter is how long an owner may go without a commit; it commits every heartbeat.
const stalledAfter = 3 * heartbeat

// Outlook never blocks. On a node that cannot have others, only Self is set.
func (n *Node) Outlook() Outlook {
	out := Outlook{Self: n.options.Node}
	if n.owners == nil {
		return out
	}
	out.LogSilent, out.Live, out.Expected = n.LogSilent(), n.Reach(), n.settings.Expected()
	out.failureTimeout = n.peers.FailureTimeout()
	out.Partitions = make([]PartitionOutlook, n.options.Partitions)
	for p := range n.options.Partitions {
		owner, _ := n.owners.ownerNow(p)
		if n.owners.Here(p) {
			owner = n.life
		}
		quiet, _ := n.owners.Seen(n.CoreName(p))
		out.Partitions[p] = PartitionOutlook{owner, out.trouble(owner, owner == n.life || n.links.has(owner), quiet)}
	}
	return out
}

// trouble judges an owner to which this process has a link or not, and whose last commit
// was seen quiet ago.
func (o *Outlook) trouble(owner string, linked bool, quiet time.Duration) string {
	at := slices.IndexFunc(o.Live, func(r Reach) bool { return r.Process == owner })
	switch {
	case owner == "":
		return PartitionNoOwner
	case at < 0 && quiet > stalledAfter:
		return PartitionAbandoned
	case at < 0 || !o.Live[at].Member || !linked:
		return PartitionUnreachable
	case o.Live[at].NoLog:
		return PartitionNoLog
	case quiet > max(stalledAfter, o.failureTimeout) && !o.LogSilent && o.Live[at].Node != o.Self: // cores of this node report their own state
		return PartitionStalled
	}
	return ""
}
