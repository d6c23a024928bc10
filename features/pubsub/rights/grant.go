package rights

import (
	"net/netip"
	"strings"
	"sync/atomic"

	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// grant implements router.Grant.
type grant struct {
	keeper     *Keeper
	connection *connection // nil for a client that was looked up
	rights     atomic.Pointer[current]
	unlisted   bool // the grant is not in Keeper.grants, and follows no change

	// Keeper.mu guards the following, except for the client's Device and Generation, which never change.
	client     rules.Client
	prev, next *grant // the other grants of the same device or user
	selections uint32 // counts the changes of client.Selected, so that a slow read cannot undo a later one
	released   bool
	members    group.Members // of a limited user's group; nil until they are known
	watched    string        // the condition of members
}

// current is what a grant allows at one time. It is immutable.
type current struct {
	*rules.Access
	limit *limit // nil unless the client is a limited user
}

// connection is what a grant knows of a connected client.
type connection struct {
	listener   string
	remote     netip.AddrPort
	credential string // the ID of a user's secret
	revoked    func()
	refusals   throttle.Bucket
}

// MayPublish implements router.Grant.
func (g *grant) MayPublish(topic string) bool {
	if g.rights.Load().Allows(rules.Publish, topic) {
		return true
	}
	g.refuse(rules.Publish, topic)
	return false
}

// MayRead implements router.Grant.
func (g *grant) MayRead(m *bus.Message) bool {
	now := g.rights.Load()
	return now.Allows(rules.Subscribe, m.Topic) && (now.limit == nil || now.limit.mayRead(m))
}

// Subscribed implements router.Grant.
func (g *grant) Subscribed(filter string) {
	if !g.rights.Load().ReadsAny(filter) && !isTasmotaFallback(filter) {
		g.refuse(rules.Subscribe, filter)
	}
}

// isTasmotaFallback reports whether a filter is cmnd/CLIENT_fb/#. Tasmota always subscribes to that spare
// topic, and works without it.
func isTasmotaFallback(filter string) bool {
	return strings.HasPrefix(filter, "cmnd/") && strings.HasSuffix(filter, "_fb/#") && strings.Count(filter, "/") == 2
}

// Disabled implements router.Grant.
func (g *grant) Disabled() bool {
	_, client := g.snapshot()
	return client.Disabled && client.Device != ""
}

// Generation implements router.Grant.
func (g *grant) Generation() string { return g.client.Generation }

// Release implements router.Grant. The grant keeps its last rights.
func (g *grant) Release() {
	k := g.keeper
	k.mu.Lock()
	defer k.mu.Unlock()
	if g.released {
		return
	}
	g.released = true
	if g.members != nil {
		g.members.Close()
		g.members = nil
	}
	if g.unlisted {
		return
	}
	delete(k.doubtful, g)
	if g.next != nil {
		g.next.prev = g.prev
	}
	switch {
	case g.prev != nil:
		g.prev.next = g.next
	case g.next != nil:
		k.grants[g.who()] = g.next
	default:
		delete(k.grants, g.who())
	}
	g.prev, g.next = nil, nil
}

// link adds the grant to its Keeper, whose lock must be held.
func (g *grant) link() {
	if g.next = g.keeper.grants[g.who()]; g.next != nil {
		g.next.prev = g
	}
	g.keeper.grants[g.who()] = g
}

func (g *grant) who() bus.Principal { return principalOf(g.client.Subject()) }

func principalOf(s rules.Subject) bus.Principal {
	if s.Device != "" {
		return bus.Principal{Kind: bus.Device, Name: s.Device}
	}
	if s.Login != "" {
		return bus.Principal{Kind: bus.Login, Name: s.Login}
	}
	return bus.Principal{Kind: bus.User, Name: s.User}
}

// snapshot returns what the grant's rights are derived from.
func (g *grant) snapshot() (*rules.Policy, rules.Client) {
	g.keeper.mu.Lock()
	defer g.keeper.mu.Unlock()
	return g.keeper.policy, g.client
}
