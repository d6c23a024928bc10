package hubtest

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// Cluster has the nodes of one hub in this process, which find each other on loopback.
type Cluster struct {
	T     *testing.T
	Addr  string // of the log
	Log   *eventlog.Log
	mu    sync.Mutex
	known []string // addresses of the gossip
	Nodes map[string]*actors.Node

	Standbys int                 // copies of each partition
	Announce func(*peers.Member) // changes what a node that starts says of itself; nil: nothing
	Busy     atomic.Int32        // how many of the next one-way messages find their link busy

	Dirs        map[string]string // of the nodes of StartTogether, by name; missing: a new one
	CommitEvery time.Duration     // of a node that starts; 0: 20 ms

	// Wrap, if not nil, wraps the device actors of a node that starts.
	Wrap func(actors.Cluster) actors.Cluster
}

// NewCluster starts a log and the named nodes, which share the partitions evenly.
func NewCluster(t *testing.T, names ...string) *Cluster {
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	s := &Cluster{T: t, Addr: server.Addr(), Log: log, Nodes: map[string]*actors.Node{}}
	s.StartTogether(names...)
	return s
}

// StartTogether starts nodes that take no partitions until they all know each other. Otherwise the
// first node would take all partitions, or compete for them with a node that it has not met yet.
func (s *Cluster) StartTogether(names ...string) {
	s.T.Helper()
	met := make(chan struct{})
	proceed := sync.OnceFunc(func() { close(met) })
	defer proceed()
	for _, name := range names {
		s.launch(name, cmp.Or(s.Dirs[name], s.T.TempDir()), met)
	}
	Eventually(s.T, "links between all nodes", s.linked)
	proceed()
	s.Settle()
}

// Start adds a node, and waits until the hub has settled. The other nodes keep their partitions.
func (s *Cluster) Start(name, dir string) *actors.Node {
	s.T.Helper()
	met := make(chan struct{})
	close(met)
	n := s.launch(name, dir, met)
	s.Settle()
	return n
}

// linked reports whether each node has a link to every other node.
func (s *Cluster) linked() bool {
	for _, n := range s.Nodes {
		if n.Links() != len(s.Nodes)-1 {
			return false
		}
	}
	return true
}

// Settle waits until each partition runs on exactly one node, which all nodes know and reach. Before
// that, reads are refused and the replies to changes can get lost.
func (s *Cluster) Settle() {
	s.T.Helper()
	Eventually(s.T, "one owner for each partition", func() bool {
		owners := map[int32]string{}
		for name, n := range s.Nodes {
			for _, h := range n.Statuses() {
				if h.Kind != host.KindDevices {
					continue
				}
				if h.State != "running" || !n.Owns(h.Partition) || owners[h.Partition] != "" {
					return false
				}
				owners[h.Partition] = name
			}
		}
		for _, n := range s.Nodes {
			for p, o := range n.Outlook().Partitions {
				if o.Trouble != "" || placement.NodeOf(o.Owner) != owners[int32(p)] {
					return false
				}
			}
		}
		return s.linked()
	})
}

// heldPeers keep a node from placing partitions until met is closed, because the node subscribes to
// the members first.
type heldPeers struct {
	*peers.Peers
	met  <-chan struct{}
	busy *atomic.Int32
}

func (p heldPeers) Send(process string, m peers.Message) error {
	if p.busy.Add(-1) >= 0 {
		return peers.ErrBusy
	}
	return p.Peers.Send(process, m)
}

func (p heldPeers) Subscribe(f func(peers.View)) (cancel func()) {
	<-p.met
	return p.Peers.Subscribe(f)
}

func (s *Cluster) startActors(needs actors.ClusterNeeds) (actors.Cluster, error) {
	c, err := alone(needs)
	if err == nil && s.Wrap != nil {
		c = s.Wrap(c)
	}
	return c, err
}

// launch starts a node that runs until stop is called or the test ends.
func (s *Cluster) launch(name, dir string, met <-chan struct{}) *actors.Node {
	s.T.Helper()
	log, err := eventlog.Open(s.T.Context(), eventlog.Options{Seeds: []string{s.Addr}})
	if err != nil {
		s.T.Fatal(err)
	}
	s.T.Cleanup(log.Close)
	logger := slog.New(slog.DiscardHandler)
	if testing.Verbose() {
		logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("node", name)
	}
	n, err := actors.Start(s.T.Context(), actors.Options{
		Log: log, Cluster: s.startActors, Hub: "hub", Data: dir, Partitions: 4, Node: name, Weight: 1, Standbys: s.Standbys, Logger: logger,
		CommitEvery: cmp.Or(s.CommitEvery, 20*time.Millisecond), IdleTick: 20 * time.Millisecond, GenericMQTT: true,
		Peers: func(n actors.PeerNeeds) (actors.Peers, error) {
			if s.Announce != nil {
				s.Announce(&n.Self)
			}
			p, err := peers.Start(peers.Options{
				Hub: n.Hub, Self: n.Self, Listen: "127.0.0.1:0", Key: make([]byte, 32), Handle: n.Handle, Link: n.Link, Logger: logger,
				Known: func() []string {
					s.mu.Lock()
					defer s.mu.Unlock()
					return slices.Clone(s.known)
				},
			})
			if err != nil {
				return nil, err
			}
			self, _ := p.View().Member(n.Self.Process)
			s.mu.Lock()
			s.known = append(s.known, self.Gossip)
			s.mu.Unlock()
			return heldPeers{p, met, &s.Busy}, nil
		},
	}, false)
	if err != nil {
		s.T.Fatal(err)
	}
	s.Nodes[name] = n
	s.T.Cleanup(func() { // before its connection to the log is closed
		if s.Nodes[name] == n {
			s.Stop(name)
		}
	})
	return n
}

func (s *Cluster) Stop(name string) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := s.Nodes[name].Stop(ctx); err != nil {
		s.T.Errorf("stop %s: %v", name, err)
	}
	delete(s.Nodes, name)
}

// Put makes a device through a node, as soon as its partition has an owner.
func (s *Cluster) Put(n *actors.Node, id string) {
	s.T.Helper()
	ctx, cancel := context.WithTimeout(s.T.Context(), 30*time.Second)
	defer cancel()
	if _, err := n.PutIdentity(ctx, device.Change{Wanted: device.Identity{DeviceID: id, Auth: device.Auth{Type: device.AuthNone}}}); err != nil {
		s.T.Fatal(err)
	}
}
