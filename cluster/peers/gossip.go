package peers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	joinEvery   = time.Second
	joinTimeout = time.Second
	// knownEvery is in rounds of joinEvery.
	knownEvery = 5
	// A member that was lost is looked for in each round, for lostFor.
	lostFor  = 10 * time.Minute
	maxLost  = 64
	maxKnown = 256
)

// gossip finds out who is alive, by memberlist.
//
// memberlist probes one member after the other each 200 ms, asks others to probe
// one that doesn't answer, and calls it dead when it has not objected for a second.
// Such a member stays in the view while its link is up (see detector).
//
// memberlist forgets the dead: two processes that were cut off from each other
// for longer never meet again by themselves. So this process keeps joining the members
// that it lost and the addresses that Options.Known gives.
//
// memberlist calls the methods of memberEvents with its own lock held; they only
// note what they hear.
type gossip struct {
	opts      *Options
	views     *views
	transport *transport
	list      memberList
	linksPort int
	linked    func() []string // Peers.Linked

	mu   sync.Mutex // guards the following
	self Member
	lost map[string]time.Time // gossip address → since when

	updating sync.Mutex // memberlist can't take two updates at a time
}

// memberList hides a *memberlist.Memberlist from importers; see internal/dev/lint/generics.go.
type memberList interface {
	Join(addresses []string) (int, error)
	UpdateNode(timeout time.Duration) error
	Leave(timeout time.Duration) error
	Shutdown() error
}

func startGossip(o *Options, v *views, t *transport, linksPort int, linked func() []string) (*gossip, error) {
	g := &gossip{opts: o, views: v, transport: t, linksPort: linksPort, linked: linked, self: o.Self, lost: map[string]time.Time{}}
	c := memberlist.DefaultLANConfig()
	c.Name = o.Self.Process
	c.Transport = t
	c.Logger = slog.NewLogLogger(o.Logger.With("lib", "memberlist").Handler(), slog.LevelDebug)
	c.ProtocolVersion = memberlist.ProtocolVersionMax
	c.ProbeInterval = 200 * time.Millisecond
	c.ProbeTimeout = 100 * time.Millisecond
	c.SuspicionMult = 5 // probe intervals: a second
	c.SuspicionMaxTimeoutMult = 2
	c.AwarenessMaxMultiplier = 2 // a process in trouble probes at half the rate at worst
	c.GossipInterval = 100 * time.Millisecond
	c.PushPullInterval = 10 * time.Second
	c.TCPTimeout = joinTimeout
	c.UDPBufferSize = 1400 - packetOverhead
	c.Delegate, c.Events, c.Alive = memberData{g}, memberEvents{g}, memberEvents{g}
	list, err := memberlist.Create(c)
	if err != nil {
		return nil, fmt.Errorf("cannot start the cluster membership protocol: %w", err)
	}
	g.list = list
	return g, nil
}

// update changes what others are told of this process.
func (g *gossip) update(f func(*Member)) error {
	g.updating.Lock()
	defer g.updating.Unlock()
	g.mu.Lock()
	m := g.self
	g.mu.Unlock()
	f(&m)
	allowed := g.self
	allowed.Weight, allowed.Leaving, allowed.Full, allowed.NoLog = m.Weight, m.Leaving, m.Full, m.NoLog
	if m != allowed {
		return errors.New("internal error: only the fields Weight, Leaving, Full and NoLog of a cluster member can be changed while the member is running")
	}
	if err := m.check(); err != nil {
		return err
	}
	g.mu.Lock()
	g.self = m
	g.mu.Unlock()
	// It is queued for the others when this returns; the error says that the time
	// was too short to see it leave.
	_ = g.list.UpdateNode(time.Nanosecond)
	return nil
}

// joinMissing looks for other processes until ctx ends.
func (g *gossip) joinMissing(ctx context.Context) {
	t := time.NewTicker(joinEvery)
	defer t.Stop()
	for round := 0; ; round++ {
		// Processes that start together learn each other's addresses only after a moment.
		g.joinRound(ctx, round < knownEvery || round%knownEvery == 0)
		select {
		case <-t.C:
		case <-ctx.Done():
			return
		}
	}
}

func (g *gossip) joinRound(ctx context.Context, known bool) {
	there := map[string]bool{g.transport.address.String(): true}
	for _, m := range g.views.current().Members {
		if !g.views.suspected(m.Process) {
			there[m.Gossip] = true
		}
	}
	var addresses []string
	add := func(address string) {
		if !there[address] {
			there[address] = true
			addresses = append(addresses, address)
		}
	}
	g.mu.Lock()
	for address, since := range g.lost {
		if there[address] || time.Since(since) > lostFor {
			delete(g.lost, address)
			continue
		}
		add(address)
	}
	g.mu.Unlock()
	if known {
		all := g.opts.Known()
		for _, name := range all[:min(len(all), maxKnown)] {
			for _, address := range g.resolve(ctx, name) {
				add(address)
			}
		}
	}
	places := make(chan struct{}, 8)
	var joins sync.WaitGroup
	for _, address := range addresses {
		places <- struct{}{}
		joins.Go(func() {
			defer func() { <-places }()
			if _, err := g.list.Join([]string{address}); err != nil {
				g.opts.Logger.Debug("cannot join the cluster through this address", "address", address, "err", err)
			}
		})
	}
	joins.Wait()
}

// resolve gives the addresses of a host:port. memberlist would ask a name server
// by itself, for records that most refuse.
func (g *gossip) resolve(ctx context.Context, address string) []string {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		g.opts.Logger.Debug("a cluster address is not of the form host:port", "address", address)
		return nil
	}
	if ip := net.ParseIP(host); ip != nil {
		return []string{net.JoinHostPort(ip.String(), port)}
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	ips, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		g.opts.Logger.Debug("cannot resolve a cluster address", "address", address, "err", err)
		return nil
	}
	var out []string
	for _, ip := range ips {
		out = append(out, net.JoinHostPort(ip.String(), port))
	}
	return out
}

// leave tells the others that this process ends, and waits until they have been told
// or 2 seconds are over: they may all be ending.
func (g *gossip) leave(ctx context.Context) {
	timeout := 2 * time.Second
	if d, ok := ctx.Deadline(); ok {
		timeout = max(min(timeout, time.Until(d)), time.Millisecond)
	}
	if err := g.list.Leave(timeout); err != nil {
		g.opts.Logger.Debug("cannot notify the other nodes that this node is leaving", "err", err)
	}
}

func (g *gossip) close() error { return g.list.Shutdown() }

// memberEvents hears from memberlist who comes and goes.
type memberEvents struct{ *gossip }

// NotifyAlive keeps out whose metadata can't be read.
func (e memberEvents) NotifyAlive(n *memberlist.Node) error {
	_, err := memberOf(n)
	return err
}

// NotifyJoin is called for this process as well.
func (e memberEvents) NotifyJoin(n *memberlist.Node) { e.NotifyUpdate(n) }

// NotifyUpdate is called when the metadata of a member has changed.
func (e memberEvents) NotifyUpdate(n *memberlist.Node) {
	if m, err := memberOf(n); err == nil {
		e.views.set(m)
	}
}

// NotifyLeave is called when a member has left, or has not answered for a second.
func (e memberEvents) NotifyLeave(n *memberlist.Node) {
	// In this order, a link that breaks at the same time is not missed.
	e.views.suspect(n.Name)
	if !slices.Contains(e.linked(), n.Name) {
		e.views.removeSuspect(n.Name)
	}
	if n.Name == e.opts.Self.Process {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.lost) < maxLost {
		e.lost[n.Address()] = time.Now()
	}
}

// memberData gives memberlist what it tells others of this process.
type memberData struct{ *gossip }

// NodeMeta is what Member says that memberlist doesn't know.
func (d memberData) NodeMeta(int) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.self.meta(d.linksPort)
}

// NotifyMsg gets messages that nobody here sends.
func (memberData) NotifyMsg([]byte) {}

// GetBroadcasts has none to give.
func (memberData) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState has none to give.
func (memberData) LocalState(bool) []byte { return nil }

// MergeRemoteState gets state that nobody here sends.
func (memberData) MergeRemoteState([]byte, bool) {}
