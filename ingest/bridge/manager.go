package bridge

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

const (
	planEvery = 100 * time.Millisecond
	// absentFor is how long another node must be missing before its sessions are taken.
	absentFor = 300 * time.Millisecond
)

// Cluster connects a Manager to the other nodes of the hub. Its methods must be safe for concurrent
// use, and only UpdateLedger may block.
type Cluster interface {
	// Ledger returns the node's copy of a value that all nodes share, or nil.
	Ledger() []byte
	// UpdateLedger atomically replaces that value, and returns after Ledger has the new value.
	// It may call change several times. If change fails, UpdateLedger returns its error.
	UpdateLedger(ctx context.Context, change func(old []byte) ([]byte, error)) error
	Nodes() Nodes
}

// Nodes is what a node currently knows of the hub's nodes.
type Nodes struct {
	Others  []string // the names of the other nodes that are running and can store messages
	Leaving bool     // this node is about to stop, and others remain
	NoLog   bool     // this node cannot reach the log
	Aside   bool     // this node is cut off from other nodes, which take over its work
}

// ManagerOptions are the options of a Manager. Hub, Node and Cluster are required.
type ManagerOptions struct {
	// Hub and Node are names without colons. They are part of the default client IDs.
	Hub, Node string
	Cluster   Cluster
	// Settle is how long after its start the node may not yet know of other running nodes. It
	// takes no session from another node during that time.
	Settle time.Duration
	// Upgraded means that a release without a ledger created the hub.
	Upgraded bool
}

// Manager runs the bridges of a node.
//
// Several times a second, the manager lets a planner update the ledger, stores the result if it has
// changed, and starts and stops sessions to match the stored ledger. A node therefore connects only
// to sessions that the ledger assigns to it, and subscribes only to what the ledger lists. After
// a crash at any point, any node can tell from the ledger what is left to clean up.
type Manager struct {
	ManagerOptions
	bridges []*Bridge

	// Only the goroutine of Run uses these fields.
	started time.Time
	absent  map[string]time.Time // since when each holder of a session has been missing
	failure string               // the last error that was logged

	mu       sync.Mutex // guards changes of sessions, and reads by other goroutines than Run's
	sessions map[sessionKey]*session
}

// NewManager gives each bridge its client ID. It fails if two bridges would share a session.
func NewManager(o ManagerOptions, bridges ...*Bridge) (*Manager, error) {
	for i, b := range bridges {
		if b.clientID = b.ClientID; b.clientID == "" {
			b.clientID = o.Hub + ":" + b.Name
			if b.Protocol == MQTT5 {
				b.clientID += ":" + o.Node
			}
		}
		for _, other := range bridges[:i] {
			if other.key() == b.key() {
				return nil, fmt.Errorf("bridges %s and %s both connect to %s with the client ID %q and would disconnect each other; remove or change their client_id keys", other.Name, b.Name, b.address, b.clientID)
			}
			warnOfSharedIDs(b, other)
		}
	}
	return &Manager{ManagerOptions: o, bridges: bridges, sessions: map[sessionKey]*session{}}, nil
}

// Status describes the bridges, in the order in which they were given to NewManager.
func (m *Manager) Status() []Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	var list []Status
	for _, b := range m.bridges {
		status := b.status()
		for key, s := range m.sessions {
			if s.bridge == b && s.isEnding() {
				status.Draining = append(status.Draining, key.ClientID)
			}
		}
		slices.Sort(status.Draining)
		list = append(list, status)
	}
	return list
}

// Run runs the bridges until ctx ends. It then takes no more messages, waits up to 5 s for the log
// to acknowledge those in flight, and disconnects. The brokers keep the sessions.
func (m *Manager) Run(ctx context.Context) {
	m.started = time.Now()
	for ok := true; ok; ok = pause.For(ctx, planEvery) {
		err := m.step(ctx)
		if err == nil && len(m.bridges) == 0 {
			<-ctx.Done() // the sessions of removed bridges are released, and nothing else can change
		}
		if ctx.Err() == nil {
			m.report(err)
		}
	}
	for key := range m.sessions {
		m.stop(key)
	}
	for _, b := range m.bridges {
		b.setState(Disconnected, "the node is stopping", "")
	}
}

var errUnchanged = errors.New("the stored list of bridge sessions is unchanged (a signal to skip the write, not a failure)")

func (m *Manager) step(ctx context.Context) error {
	nodes := m.Cluster.Nodes()
	l, err := decodeLedger(m.Cluster.Ledger())
	if err != nil {
		return err
	}
	p := m.planner(l, nodes)
	switch {
	case nodes.Aside:
		for key := range m.sessions {
			m.stop(key)
		}
		return errors.New("this node is cut off from the cluster, so the MQTT bridge cannot run on this node")
	case nodes.NoLog:
		return errors.New("the log is not responding")
	}
	change := func(old []byte) ([]byte, error) { return planned(p, old) }
	if _, err = change(m.Cluster.Ledger()); err == nil {
		err = m.Cluster.UpdateLedger(ctx, change)
	}
	if err != nil && !errors.Is(err, errUnchanged) {
		return fmt.Errorf("cannot add the bridge's MQTT session to the hub's list of sessions: %w", err)
	}
	if l, err = decodeLedger(m.Cluster.Ledger()); err != nil {
		return err
	}
	m.apply(ctx, p, l)
	return nil
}

// planned returns a stored ledger as the planner wants it, or errUnchanged.
func planned(p *planner, stored []byte) ([]byte, error) {
	l, err := decodeLedger(stored)
	if err != nil {
		return nil, err
	}
	before, err := json.Marshal(l)
	if err != nil {
		return nil, err
	}
	p.update(l)
	after, err := json.Marshal(l)
	if err == nil && bytes.Equal(before, after) {
		err = errUnchanged
	}
	return after, err
}

// planner returns a planner for the present state of the nodes and of this node's sessions.
func (m *Manager) planner(l *ledger, nodes Nodes) *planner {
	now := time.Now()
	p := &planner{self: m.Node, leaving: nodes.Leaving, upgraded: m.Upgraded}
	absent := map[string]time.Time{}
	for _, r := range l.Sessions {
		// A node that is cut off cannot tell whether the others are missing.
		if !nodes.NoLog && !nodes.Aside && !slices.Contains(nodes.Others, r.Node) {
			if absent[r.Node] = m.absent[r.Node]; absent[r.Node].IsZero() {
				absent[r.Node] = now
			}
		}
	}
	m.absent = absent
	settled := now.Sub(m.started) >= m.Settle // the node knows all other nodes by now
	p.running = func(node string) bool {
		since, missing := absent[node]
		return !missing || !settled || now.Sub(since) < absentFor
	}
	for _, b := range m.bridges {
		s := m.sessions[b.key()]
		p.bridges = append(p.bridges, plannedBridge{b, s != nil, s != nil && s.subscribed.Load()})
	}
	for key, s := range m.sessions {
		if s.ended.Load() {
			p.ended = append(p.ended, key)
		}
	}
	return p
}

// apply stops, ends and starts sessions to match the ledger.
func (m *Manager) apply(ctx context.Context, p *planner, l *ledger) {
	for key, s := range m.sessions {
		r := l.get(key)
		switch {
		case r == nil || r.Node != m.Node:
			if s.ended.Load() && !s.abandoned {
				s.bridge.Logger.Info("ended an old session at the broker", "broker", key.Broker, "client_id", key.ClientID)
			}
			m.stop(key)
		case r.State == stateEnding:
			s.end()
		case s.isEnding(), p.leaving:
			m.stop(key)
		}
	}
	for i := range l.Sessions {
		if r := &l.Sessions[i]; r.Node == m.Node && m.sessions[r.sessionKey] == nil && m.mayStart(p, l, r) {
			m.start(ctx, p, r)
		}
	}
	for _, b := range m.bridges {
		if rival := p.rival(l, b); rival != nil {
			if b.setState(Standby, "", rival.Node) {
				b.Logger.Info("the bridge is on standby because another node runs it", "node", rival.Node)
			}
		} else if s := m.sessions[b.key()]; p.leaving && (s == nil || s.isEnding()) {
			b.setState(Standby, "", "")
		}
	}
}

func (m *Manager) mayStart(p *planner, l *ledger, r *sessionRecord) bool {
	if r.State != stateEnding {
		return !p.leaving && p.wantedBy(r) != nil
	}
	// Two addresses may lead to one broker, where two connections would disconnect each other.
	twin := slices.ContainsFunc(slices.Collect(maps.Keys(m.sessions)), func(key sessionKey) bool {
		return key.ClientID == r.ClientID && m.sessions[key].isEnding()
	})
	return !twin && p.mayEnd(l, r)
}

func (m *Manager) start(ctx context.Context, p *planner, r *sessionRecord) {
	bridges, key := p.recipients(r), r.sessionKey
	if r.State == stateEnding {
		bridges[0].Logger.Info("draining an old session at the broker", "broker", key.Broker, "client_id", key.ClientID)
	} else {
		bridges[0].setState(Connecting, "", "")
	}
	s := startSession(ctx, *r, newIntake(bridges, m.claim), func() bool { return m.holds(key) })
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sessions[key] = s
}

// holds reports whether this node can be sure that a session is still its own. A session asks
// before each connection, because the usual reason for a lost connection is that another node has
// taken the session.
func (m *Manager) holds(key sessionKey) bool {
	l, err := decodeLedger(m.Cluster.Ledger())
	if err != nil || m.Cluster.Nodes().NoLog {
		return false
	}
	r := l.get(key)
	return r != nil && r.Node == m.Node
}

func (m *Manager) stop(key sessionKey) {
	m.sessions[key].stop()
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.sessions, key)
}

// report shows the error of a step in the state of the bridges that have no session.
func (m *Manager) report(err error) {
	if err == nil {
		m.failure = ""
		return
	}
	for _, b := range m.bridges {
		if m.sessions[b.key()] != nil {
			continue
		}
		b.setState(Disconnected, err.Error(), "")
		if err.Error() != m.failure {
			b.Logger.Warn("cannot start the bridge; will retry", "err", err)
		}
	}
	m.failure = err.Error()
}
