package actors

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/cluster/peers"
)

// ClusterStatus is what the processes of a hub do, as one of them sees it.
type ClusterStatus struct {
	Members    []MemberStatus
	Partitions []PartitionStatus
}

// MemberStatus is a process of the hub. What it tells itself is zero in one that is Silent.
type MemberStatus struct {
	peers.Member
	Self        bool
	Aside       bool    // it has stepped aside because of a network cut
	Silent      string  // how it failed to answer; "": it did
	Owns        []int32 // partitions
	Copies      []int32
	Reaches     int // other members, by links that are up
	Connections int // of devices and modules
}

// clusterWithin is how long the other processes may take to answer. Looking at stores takes
// a part of it.
const clusterWithin = 3 * time.Second

type (
	// getHoldings asks a process what it has. Next are the partitions that it would take if
	// their owners died.
	getHoldings struct{ Next []int32 }
	holdings    struct {
		Reaches     int
		Connections int
		Speed       float64 // records replayed in a second, 0: not known
		Cores       []coreHolding
		Moves       []placement.Move
	}
	coreHolding struct {
		Core, Kind, State      string
		Book                   int32
		Committed, Lag, Rewind int64
		Saved                  int64
		Age                    time.Duration
		Warm                   bool
	}
)

// ClusterStatus asks all processes of the hub, each once. One that does not answer in time
// is shown as such. If the log does not answer, the take-overs that would start from it are
// left out.
func (n *Node) ClusterStatus(ctx context.Context) *ClusterStatus {
	v := n.clusterView()
	ctx, cancel := context.WithTimeout(ctx, clusterWithin)
	defer cancel()
	var all sync.WaitGroup
	for i := range v.members {
		m := &v.members[i]
		all.Go(func() { m.holdings, m.err = n.holdingsOf(ctx, m.Process, v.next[m.Process]) })
	}
	state := n.stateRecords(ctx)
	all.Wait()
	s := &ClusterStatus{}
	for p := range v.owners {
		s.Partitions = append(s.Partitions, v.partition(int32(p), state))
	}
	for i := range v.members {
		s.Members = append(s.Members, v.members[i].status(n.life, s.Partitions))
	}
	return s
}

// Members returns the processes of the hub, as far as this one knows without asking.
func (n *Node) Members() []MemberStatus {
	v := n.clusterView()
	list := make([]MemberStatus, len(v.members))
	for i := range v.members {
		m := &list[i]
		m.Member, m.Aside = v.members[i].Member, v.members[i].aside
		m.Self = m.Process == n.life
		for p, owner := range v.owners {
			if owner == m.Process {
				m.Owns = append(m.Owns, int32(p))
			}
		}
	}
	return list
}

// clusterView is what this process knows by itself, and what the others answer.
type clusterView struct {
	members  []memberView
	owners   []string           // by partition; "": none
	troubles map[int32]string   // of partitions, as in PartitionOutlook
	heirs    []string           // who takes over, by partition; "": nobody else
	next     map[string][]int32 // partitions of which a process is the heir
}

type memberView struct {
	peers.Member
	aside     bool
	*holdings // nil: err says why
	err       error
}

func (n *Node) clusterView() *clusterView {
	v := &clusterView{owners: make([]string, n.options.Partitions), heirs: make([]string, n.options.Partitions), next: map[string][]int32{}}
	if n.owners == nil {
		v.members = []memberView{{Member: peers.Member{Process: n.life, Node: n.options.Node, Weight: n.options.Weight, Zone: n.options.Zone}}}
		for p := range v.owners {
			v.owners[p] = n.life
		}
		return v
	}
	outlook := n.Outlook()
	for _, m := range n.peers.View().Members {
		view := memberView{Member: m}
		if i := slices.IndexFunc(outlook.Live, func(r Reach) bool { return r.Process == m.Process }); i >= 0 {
			view.NoLog, view.aside = outlook.Live[i].NoLog, outlook.Live[i].Aside
		}
		v.members = append(v.members, view)
	}
	v.troubles = map[int32]string{}
	for p, o := range outlook.Partitions {
		v.troubles[int32(p)] = o.Trouble
	}
	o := n.owners
	o.mu.Lock()
	defer o.mu.Unlock()
	for p := range v.owners {
		v.owners[p], _ = o.table.Owner(int32(p))
		v.heirs[p] = o.table.Successor(int32(p))
		v.next[v.heirs[p]] = append(v.next[v.heirs[p]], int32(p))
	}
	return v
}

// holdingsOf asks one process, which may be this one.
func (n *Node) holdingsOf(ctx context.Context, process string, next []int32) (*holdings, error) {
	if process == n.life {
		return n.holdings(ctx, next), nil
	}
	answer, err := n.askProcess(ctx, process, 0, 0, &getHoldings{next})
	if err != nil {
		return nil, err
	}
	h, ok := answer.(*holdings)
	if !ok {
		return nil, errNotOwner
	}
	return h, nil
}

// holdings is what this process has.
func (n *Node) holdings(ctx context.Context, next []int32) *holdings {
	ctx, cancel := context.WithTimeout(ctx, clusterWithin/2)
	defer cancel()
	out := &holdings{Speed: n.group.ReplaySpeed(), Reaches: n.links.count()}
	for _, h := range n.group.Holdings(ctx, func(p int32) bool { return slices.Contains(next, p) }) {
		out.Cores = append(out.Cores, coreHolding{
			Core: h.Core, Kind: h.Kind, State: h.State, Book: h.Book, Committed: h.Committed, Lag: h.Lag,
			Rewind: h.Rewind, Saved: h.Saved, Age: h.Age, Warm: h.Warm,
		})
	}
	out.Connections = n.ConnectionCount()
	if o := n.owners; o != nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		out.Moves = o.table.Moves(o.since(), o.warm)
	}
	return out
}

// stateRecords returns how many records of state a partition has in the log, from which a
// core of devices is rebuilt without a store. It returns nil if the log does not answer.
func (n *Node) stateRecords(ctx context.Context) func(p int32) int64 {
	if n.LogSilent() {
		return nil
	}
	ranges, err := n.log.Offsets(ctx, n.topics.State)
	if err != nil {
		return nil
	}
	return func(p int32) int64 { return ranges[p].High - ranges[p].Start }
}

func (m *memberView) status(self string, partitions []PartitionStatus) MemberStatus {
	s := MemberStatus{Member: m.Member, Self: m.Process == self, Aside: m.aside}
	for i := range partitions {
		p := &partitions[i]
		if p.Owner == m.Process {
			s.Owns = append(s.Owns, p.Partition)
		}
		if slices.ContainsFunc(p.Copies, func(c CopyStatus) bool { return c.Process == m.Process }) {
			s.Copies = append(s.Copies, p.Partition)
		}
	}
	if m.holdings == nil {
		if s.Silent = "no answer"; errors.Is(m.err, peers.ErrUnreachable) {
			s.Silent = "no link"
		}
		return s
	}
	s.Reaches, s.Connections = m.Reaches, m.Connections
	return s
}

// links are the processes that messages reach.
type links struct {
	mu sync.Mutex // guards up
	up map[string]bool
}

func (l *links) set(process string, up bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.up == nil {
		l.up = map[string]bool{}
	}
	l.up[process] = up
	maps.DeleteFunc(l.up, func(_ string, up bool) bool { return !up })
}

func (l *links) has(process string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.up[process]
}

func (l *links) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.up)
}
