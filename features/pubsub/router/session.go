package router

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/share"
)

// session is one connection on this node. It implements bus.Session.
type session struct {
	// Set by Connect.
	router *Router
	ref    state.Ref
	hello  bus.Hello // without the secret and the will
	will   *state.Will
	key    []byte // of the client's messages in the log
	grant  Grant
	out    bus.Outlet
	since  time.Time
	window int
	joined int64           // see state.Message.Joined
	ctx    context.Context // ends with the connection
	cancel context.CancelFunc

	// stored is set before the Connect record is written. A device with a clean session and no will needs
	// no record: the hub itself ends its earlier connection.
	stored atomic.Bool
	queued atomic.Bool // the session is in the ready queue
	turn   sync.Mutex  // held by the goroutine that delivers; taken before Router.mu

	// Guarded by Router.mu.
	matches     state.Spans // in the batch that is being applied
	lease       *share.Lease
	resumed     bool
	unreleased  []uint16
	sharedSubs  int
	filterBytes int // see recordBytes

	// subs and index are changed under both Router.mu and mu, so either lock allows reading them.
	subs  map[string]*state.Subscription // by text
	index index

	mu           sync.Mutex // guards the following
	paused       bool       // until CONNACK or SUBACK is queued
	closed       bool
	loading      bool
	retrying     bool             // see awaitsGrantLocked
	began        int64            // older messages with QoS 0 are not delivered
	resend       []state.Inflight // from the previous connection
	resendTopics map[int64]string // of the retained messages in resend, once they were looked up
	scans        []*scan          // for retained messages, in rising order of their offsets
	backlog      state.Spans
	inherited    []state.Queue
	checked      state.Span // the deleted offsets whose losses were counted last
	inflight     inflight
	releases     []uint16 // PUBRELs to send
	advanced     bool     // since the last Progress record
	reports      bool     // the stored session can have a backlog
}

var _ bus.Session = (*session)(nil)

// Resumed implements bus.Session.
func (s *session) Resumed() ([]uint16, bool) {
	s.router.mu.RLock()
	defer s.router.mu.RUnlock()
	return s.unreleased, s.resumed
}

// Resume implements bus.Session.
func (s *session) Resume() {
	s.mu.Lock()
	s.paused = false
	s.mu.Unlock()
	s.wake()
}

// Writable implements bus.Session.
func (s *session) Writable() { s.wake() }

// adopt goes on with a stored session. Router.mu must be held.
func (s *session) adopt(stored *state.Session) {
	s.resumed, s.unreleased = true, slices.Clone(stored.Unreleased)
	for _, sub := range stored.Subscriptions {
		s.putSubscription(sub)
	}
	s.inherit(stored)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.began, s.backlog, s.resend = s.router.state.Position(), slices.Clone(stored.Backlog), slices.Clone(stored.Inflight)
	s.reports = true
	s.resumeScansLocked(stored.Scans)
}

// takeMatches queues the messages that Router.match has found. Router.mu must be held.
func (s *session) takeMatches() {
	s.mu.Lock()
	for _, span := range s.matches {
		s.backlog = s.backlog.Add(span, maxSpans)
	}
	waits := s.paused || s.inflight.blocked
	s.mu.Unlock()
	s.matches = s.matches[:0]
	if !waits {
		s.wake()
	}
}

// moveOn notes that the session has something to report in the next Progress record. mu must be held.
func (s *session) moveOn() {
	if !s.advanced && s.reports {
		s.advanced = true
		s.router.progressed.Store(true)
	}
}

// unsentLocked returns the first offset that the client may still have to be sent. Router.mu and mu must
// be held.
func (s *session) unsentLocked() int64 {
	if len(s.backlog) > 0 {
		return s.backlog[0].From
	}
	return s.router.state.Position()
}
