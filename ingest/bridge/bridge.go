package bridge

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/mqtttopic"
)

// Bridge holds the settings, the metrics and the state of one bridge on one node. A Manager
// connects the bridge to its broker.
type Bridge struct {
	config
	metrics *metrics

	clientID string // set by NewManager

	stored, rejected atomic.Int64

	mu            sync.Mutex // guards the following
	state         State
	since         time.Time
	cause         string
	activeNode    string
	lastRejection string
	warned        time.Time // when a name collision was last logged
	series        mqtttopic.Series
	colliding     []string // topics whose bare values share a field of one device
}

// State says whether a bridge is receiving messages.
type State string

// The states of a bridge.
const (
	Connecting   State = "connecting"   // the first attempt to connect is in progress
	Connected    State = "connected"    // the bridge is subscribed
	Disconnected State = "disconnected" // the bridge has failed, and keeps trying to connect
	Standby      State = "standby"      // other nodes receive the messages
)

// Status describes a bridge on this node.
type Status struct {
	Name, Broker, ClientID, Subscription string
	Protocol                             Protocol

	State      State
	Since      time.Time
	Cause      string // why the bridge is Disconnected
	ActiveNode string // the node that runs a bridge in Standby, if there is only one

	// Messages and Rejected count messages since the node started.
	Messages, Rejected int64
	LastRejection      string
	Colliding          []string // see Bridge.colliding
	// Draining lists the client IDs of the old sessions that the node is emptying.
	Draining []string
}

// New checks the options, reads the certificates and registers the metrics. It
// connects to nothing. The error names everything that is wrong.
func New(o Options) (*Bridge, error) {
	c, err := o.config()
	if err != nil {
		return nil, fmt.Errorf("bridge %s: %w", c.Name, err)
	}
	m, err := newMetrics(c.Name, c.Registerer)
	if err != nil {
		return nil, fmt.Errorf("bridge %s: cannot register metrics: %w", c.Name, err)
	}
	return &Bridge{config: c, metrics: m, state: Connecting, since: time.Now(), series: mqtttopic.Series{Wary: true}}, nil
}

func (b *Bridge) status() Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	return Status{
		Name: b.Name, Broker: b.Broker, ClientID: b.clientID, Subscription: b.subscription(), Protocol: b.Protocol,
		State: b.state, Since: b.since, Cause: b.cause, ActiveNode: b.activeNode,
		Messages: b.stored.Load(), Rejected: b.rejected.Load(), LastRejection: b.lastRejection, Colliding: slices.Clone(b.colliding),
	}
}

// setState updates the bridge's state and gauges. It reports whether the state or the active node
// has changed.
func (b *Bridge) setState(state State, cause, activeNode string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	changed := state != b.state || activeNode != b.activeNode
	if state != b.state {
		b.since = time.Now()
	}
	b.state, b.cause, b.activeNode = state, cause, activeNode
	is := map[State]float64{state: 1}
	b.metrics.connected.Set(is[Connected])
	b.metrics.standby.Set(is[Standby])
	return changed
}

// collisionWarningEvery limits how often a bridge logs that two names map to one device ID.
const collisionWarningEvery = time.Minute

// countRefusal records a rejected message in the status, the metrics and the node's log.
func (b *Bridge) countRefusal(r *Refusal) {
	b.rejected.Add(1)
	b.metrics.refused.WithLabelValues(string(r.Reason)).Inc()
	b.mu.Lock()
	b.lastRejection = fmt.Sprintf("%s: %.500s", r.Reason, r.Err)
	warn := r.Reason == ReasonNameCollision && time.Since(b.warned) >= collisionWarningEvery
	if warn {
		b.warned = time.Now()
	}
	b.mu.Unlock()
	if warn {
		b.Logger.Warn("the bridge is sending messages to the dead-letter topic because of a name collision", "err", r.Err)
	} else {
		b.Logger.Debug("the bridge rejected a message", "topic", r.Topic, "reason", r.Reason, "err", r.Err)
	}
}

// noteField lists a bare value's topic if the device has got the same field from another topic.
func (b *Bridge) noteField(deviceID, field, topic string) {
	const maxListed = 20
	b.mu.Lock()
	defer b.mu.Unlock()
	if other := b.series.OtherTopic(0, deviceID, field, &mqtttopic.Sighting{Topic: topic}); other != "" && len(b.colliding) < maxListed {
		b.colliding = append(b.colliding, other, topic)
		slices.Sort(b.colliding)
		b.colliding = slices.Compact(b.colliding)
	}
}
