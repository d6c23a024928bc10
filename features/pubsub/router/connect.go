package router

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/share"
)

// Connect implements bus.Broker. The steps are:
//
//  1. Read the log to its end, to learn whether the session has a connection.
//  2. If it has, ask that connection's node to end it, and wait for the Disconnect record. That record says
//     exactly which messages the client has got, and follows the connection's last message and its will.
//  3. Write a Connect record. When this node applies the record, the session gets its subscriptions and
//     its backlog as of that offset, so no message falls between the backlog and the live messages.
//
// If the other node does not answer in step 2, the Connect record displaces the connection all the same.
// The client then gets some messages again.
func (r *Router) Connect(ctx context.Context, h bus.Hello, out bus.Outlet) (bus.Session, error) {
	grant, err := r.o.Rights.Admit(ctx, &h, func() { out.Close(ingest.ReasonDisabled) })
	if err != nil {
		return nil, err
	}
	s := r.newSession(h, grant, out)
	r.mu.Lock()
	r.local[s.ref.Conn] = s
	r.mu.Unlock()
	r.metrics.clients.Inc()

	end, err := r.catchUp(ctx)
	s.joined = end + 1 // the state's position may already be past the start of the client's next connection
	if err == nil && !h.Leaving && (h.Who.Kind != bus.Device || h.SessionExpiry > 0 || s.will != nil || r.HasSession(h.Who)) {
		err = s.store(ctx, h.CleanStart)
	}
	if err != nil {
		s.Close(bus.Farewell{Reason: ingest.ReasonBusy, SessionExpiry: h.SessionExpiry})
		return nil, err
	}
	return s, nil
}

func (r *Router) newSession(h bus.Hello, grant Grant, out bus.Outlet) *session {
	var random [8]byte
	_, _ = rand.Read(random[:]) // never fails
	s := &session{
		router: r, hello: h, grant: grant, out: out, since: r.o.Now(), window: MaxWindow, paused: true, reports: h.SessionExpiry > 0,
		ref: state.Ref{Key: state.KeyOf(h.Who, h.ClientID), Conn: binary.BigEndian.Uint64(random[:]) | 1},
		key: []byte(h.Who.Name + h.ClientID),
	}
	if h.Will != nil && bus.Check(&h.Will.Message) == nil {
		s.will = state.NewWill(s.ref, h.Will)
	}
	s.hello.Secret, s.hello.Will = "", nil
	if h.Window > 0 {
		s.window = min(h.Window, MaxWindow)
	}
	holder := share.User(h.Who.Name)
	if h.Who.Kind == bus.Login {
		holder = share.User(h.Who.String())
	} else if h.Who.Kind == bus.Device {
		id, _, _ := strings.Cut(h.Who.Name, "/")
		holder = share.Device(id)
	}
	s.lease, s.inflight.spare = r.pool.Open(holder), &r.idSets
	s.ctx, s.cancel = context.WithCancel(r.running)
	return s
}

// store makes the connection that of its session in the log. The caller has just called CatchUp.
func (s *session) store(ctx context.Context, clean bool) error {
	r := s.router
	if err := r.handOver(ctx, s.ref.Key); err != nil {
		return err
	}
	connect := &state.Connect{Ref: s.ref, Process: r.o.Process, Generation: s.grant.Generation(), Clean: clean, Expiry: s.hello.SessionExpiry, Will: s.will}
	var err error
	var delayed *state.Will
	var resumedBytes int64
	var records, ends []state.Record
	r.View(func(st *state.State) {
		records = r.upgradeRecords()
		ends, err = st.MakeRoom(connect)
		switch old := st.Session(s.ref.Key); {
		case old == nil || old.Generation != connect.Generation:
		case !clean:
			resumedBytes = old.SubscriptionBytes()
		case old.Fate == state.Delayed:
			delayed = old.Will // the end of a session ends the delay of its will [MQTT-3.1.2-8]
		}
	})
	// A user could otherwise store sessions one by one, and then fill the node's pool by resuming them all.
	// A device has only one session, which it gets back in any case.
	if err == nil && s.ref.Kind != bus.Device && resumedBytes > 0 {
		// The lease keeps the bytes until Router.react applies the record, so simultaneous connections count.
		if err = s.lease.Grow(resumedBytes); err != nil {
			err = fmt.Errorf("%w: there is no room for the session's subscriptions: %w", bus.ErrQuota, err)
		}
	}
	if err != nil {
		r.metrics.noSession.Inc()
		return err
	}
	if len(ends) > 0 {
		r.warn("deleting the oldest offline mqtt sessions of a shared login to admit a new client; give each client a fixed client ID, or raise mqtt.session_memory", "login", s.ref.Name)
	}
	s.stored.Store(true)
	records = slices.Concat(records, ends, r.willRecords(delayed, s.grant))
	return r.Append(ctx, append(records, connect)...)
}

// handOver ends the current connection of a session, if there is one.
func (r *Router) handOver(ctx context.Context, key state.Key) error {
	var old state.Ref
	var process string
	var here *session
	r.View(func(st *state.State) {
		if stored := st.Session(key); stored != nil {
			old, process, here = stored.Ref, stored.Process, r.local[stored.Conn]
		}
	})
	switch {
	case process == "", process != r.o.Process && !r.o.Alive(process):
		return nil
	case here != nil:
		here.out.Close(ingest.ReasonTakenOver)
	case process != r.o.Process:
		if err := r.write(ctx, &state.Evict{Ref: old}); err != nil {
			return err
		}
	}
	patience, cancel := context.WithTimeout(ctx, r.o.HandoverTime)
	defer cancel()
	err := r.until(patience, func(st *state.State) bool {
		stored := st.Session(key)
		return stored == nil || stored.Conn != old.Conn || !stored.Connected()
	})
	if ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
		return nil
	}
	return err
}

// willRecords returns the record that publishes a will, or none if there is no will or its client may not
// publish it.
func (r *Router) willRecords(will *state.Will, grant Grant) []state.Record {
	if will == nil {
		return nil
	}
	m, err := will.Message()
	if err != nil || !grant.MayPublish(m.Topic) {
		return nil
	}
	r.metrics.wills.Inc()

	// The telemetry goes first, so that it precedes the messages of the client's next connection.
	if m.From.Kind == bus.Login && r.o.LoginWill != nil && r.takesEffect(m) {
		r.o.LoginWill(grant.Generation(), &m.Message)
	}
	return []state.Record{m}
}

// takesEffect reports whether a will would reach its subscribers if it were the next record.
func (r *Router) takesEffect(will *state.Message) (ok bool) {
	r.View(func(st *state.State) {
		s := st.Session(state.KeyOf(will.From, will.ClientID))
		ok = s != nil && s.Conn == will.Conn && s.Will != nil
	})
	return ok
}
