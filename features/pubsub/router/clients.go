package router

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
)

// Client describes a connection on this node.
type Client struct {
	state.Key
	Version, Listener string
	Remote            netip.AddrPort
	Since             time.Time
	SessionExpiry     uint32
	Subscriptions     []state.Filter // sorted by text
	Backlog           int64          // an upper bound for the messages that wait to be sent
	Inflight          int            // messages that wait for the client's acknowledgement
	Will              *state.Will    // nil without a will
}

// Clients returns the connections on this node, in no particular order.
func (r *Router) Clients() []Client {
	var all []Client
	for _, s := range r.sessions() {
		c := Client{
			Key: s.ref.Key, Version: s.hello.Version, Listener: s.hello.Listener, Remote: s.hello.Remote,
			Since: s.since, SessionExpiry: s.hello.SessionExpiry, Will: s.will,
		}
		s.mu.Lock()
		for _, sub := range s.subs {
			c.Subscriptions = append(c.Subscriptions, sub.Filter)
		}
		c.Backlog, c.Inflight = s.backlog.Len(), len(s.inflight.list)+len(s.resend)
		for _, q := range s.inherited {
			c.Backlog += q.Backlog.Len()
		}
		closed := s.closed
		s.mu.Unlock()
		if !closed {
			slices.SortFunc(c.Subscriptions, func(a, b state.Filter) int { return cmp.Compare(a.Text, b.Text) })
			all = append(all, c)
		}
	}
	return all
}

// Drop disconnects a client on any node, and deletes its session without publishing its will. The error
// wraps ingest.ErrNotFound if the log has no such session. A device with a clean session and no will may
// have been connected even then, and is disconnected too.
func (r *Router) Drop(ctx context.Context, key state.Key) error {
	if err := r.CatchUp(ctx); err != nil {
		return err
	}
	ref := state.Ref{Key: key}
	r.View(func(st *state.State) {
		if s := st.Session(key); s != nil {
			ref = s.Ref
		}
	})
	if err := r.Append(ctx, &state.End{Ref: ref}); err != nil || ref.Conn != 0 {
		return err
	}
	return fmt.Errorf("%s has no stored MQTT session with the client ID %q%.0w", key.Who(), key.ClientID, ingest.ErrNotFound)
}
