package pubsubapi

import (
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
)

// maxSubscriptions is how many subscriptions of one client a response has.
const maxSubscriptions = 100

// Client is a connection, or the persistent session of an offline client.
type Client struct {
	Identity
	Connected  bool      `json:"connected"`
	Persistent bool      `json:"persistent"`
	Since      time.Time `json:"since"`            // the last connect or disconnect
	Expires    time.Time `json:"expires,omitzero"` // of an offline client's session
	// Only the node that serves a connection knows these four fields.
	Node     string `json:"node,omitempty"`
	Version  string `json:"version,omitempty"`
	Listener string `json:"listener,omitempty"`
	Address  string `json:"address,omitempty"`

	Subscriptions     []Subscription `json:"subscriptions"` // the first maxSubscriptions
	SubscriptionCount int            `json:"subscriptionCount"`
	Backlog           int64          `json:"backlog"` // an upper bound, including unacknowledged messages
	Will              *Will          `json:"will,omitempty"`
}

// Subscription is a client's topic filter.
type Subscription struct {
	Filter string `json:"filter"`
	QoS    byte   `json:"qos"`
}

// Will describes a client's will.
type Will struct {
	Topic        string `json:"topic"`
	QoS          byte   `json:"qos"`
	Retain       bool   `json:"retain"`
	Size         int    `json:"size"`
	DelaySeconds uint32 `json:"delaySeconds"`
}

func identityOf(key state.Key) Identity { return Identity{key.Kind.String(), key.Name, key.ClientID} }

// sortKey orders clients by kind, name and client ID, none of which can contain a null character.
func (i Identity) sortKey() string { return i.Kind + "\x00" + i.Name + "\x00" + i.ClientID }

// cost estimates the bytes that a client takes in a response.
func (c Client) cost() int {
	const members, perSubscription = 400, 24
	n := members + len(c.Name) + len(c.ClientID)
	for _, s := range c.Subscriptions {
		n += perSubscription + len(s.Filter)
	}
	return n
}

func ofConnection(c *router.Client, node string) Client {
	out := Client{
		Identity: identityOf(c.Key), Connected: true, Persistent: c.SessionExpiry > 0, Since: c.Since.UTC(),
		Node: node, Version: c.Version, Listener: c.Listener, Address: c.Remote.String(),
		Backlog: c.Backlog + int64(c.Inflight), Will: ofWill(c.Will),
	}
	out.setSubscriptions(c.Subscriptions)
	return out
}

func ofSession(s *state.Session) Client {
	out := Client{
		Identity: identityOf(s.Key), Connected: s.Connected(), Persistent: s.Persistent(), Since: time.UnixMilli(s.Changed).UTC(),
		Backlog: s.Queued(), Will: ofWill(s.Will),
	}
	if ends := s.Ends(); ends != math.MaxInt64 {
		out.Expires = time.UnixMilli(ends).UTC()
	}
	out.setSubscriptions(slices.SortedFunc(filtersOf(s), func(a, b state.Filter) int { return strings.Compare(a.Text, b.Text) }))
	return out
}

func (c *Client) setSubscriptions(sorted []state.Filter) {
	c.SubscriptionCount, c.Subscriptions = len(sorted), make([]Subscription, min(len(sorted), maxSubscriptions))
	for i := range c.Subscriptions {
		c.Subscriptions[i] = Subscription{sorted[i].Text, sorted[i].QoS}
	}
}

func ofWill(w *state.Will) *Will {
	if w == nil {
		return nil
	}
	m, err := w.Message()
	if err != nil {
		return nil // a damaged will is never published either
	}
	return &Will{Topic: m.Topic, QoS: m.QoS, Retain: m.Retain, Size: len(m.Payload), DelaySeconds: w.Delay}
}

func filtersOf(s *state.Session) iter.Seq[state.Filter] {
	return func(yield func(state.Filter) bool) {
		for sub := range maps.Values(s.Subscriptions) {
			if !yield(sub.Filter) {
				return
			}
		}
	}
}

// matches reports whether a client belongs on any page of the query.
func (q *clientQuery) matches(key state.Key, filters iter.Seq[state.Filter]) bool {
	if q.Who.Name != "" && q.Who != key.Who() || q.Group != nil && !q.Group.has(key) {
		return false
	}
	if strings.Contains(key.Name, q.Search) || strings.Contains(key.ClientID, q.Search) {
		return true
	}
	for f := range filters {
		if strings.Contains(f.Text, q.Search) {
			return true
		}
	}
	return false
}

func (q *clientQuery) firstClients() *firstItems[Client] {
	return &firstItems[Client]{limit: q.Limit, key: Client.sortKey}
}

// wants reports whether a matching client can be on the query's page.
func (q *clientQuery) wants(first *firstItems[Client], key state.Key) bool {
	k := identityOf(key).sortKey()
	return k > q.After && first.wants(k)
}
