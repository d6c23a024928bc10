package router

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/pause"
)

// Close implements bus.Session.
func (s *session) Close(f bus.Farewell) {
	s.mu.Lock()
	was := s.closed
	s.closed = true
	s.mu.Unlock()
	if was {
		return
	}
	s.cancel()
	if !s.router.spawn(func() { s.leave(f) }) {
		s.grant.Release()
	}
}

// leave removes the connection from this node, and tells the log.
func (s *session) leave(f bus.Farewell) {
	r := s.router
	defer s.grant.Release()
	d := &state.Disconnect{Ref: s.ref, Expiry: f.SessionExpiry}
	r.mu.Lock()
	// Until this node has applied the Connect record, the session does not have its stored backlog.
	if stored := r.state.Session(s.ref.Key); stored != nil && stored.Conn == s.ref.Conn && (d.Expiry > 0 || stored.Queued() > 0 || s.sharedSubs > 0) {
		s.mu.Lock()
		d.Scans, d.Inherited = s.storedScansLocked(), s.unsentInheritedLocked()
		d.Next, d.Inflight, d.Unreleased = s.unsentLocked(), slices.Concat(s.inflight.list, s.resend), f.Unreleased
		s.mu.Unlock()
	}
	for filter := range s.subs {
		s.removeSubscription(filter)
	}
	delete(r.local, s.ref.Conn)
	r.mu.Unlock()
	s.lease.Release()
	r.metrics.clients.Dec()
	if !s.stored.Load() {
		return
	}

	var records []state.Record
	switch {
	case !f.Will || s.will == nil:
	case s.ref.Who().Kind != bus.Device && !s.mayPublishWill():
		// A later look at the user would find a valid account, although the connection's secret was rotated.
	case f.Reason == ingest.ReasonShutdown || f.Reason == ingest.ReasonBusy:
		d.Will = state.Displaced
	case min(s.will.Delay, d.Expiry) > 0:
		d.Will = state.Delayed
	case f.Reason == ingest.ReasonDisabled:
		// Only a new look at the owner tells a deleted or disabled device from a device with a new key.
		ctx, cancel := context.WithTimeout(r.running, requestTime)
		_ = r.withOwners(ctx, []offline{{ref: s.ref, generation: s.grant.Generation()}}, func(_ offline, grant Grant) { // no answer, no will
			if grant != nil {
				records = r.willRecords(s.will, grant)
			}
		})
		cancel()
	default:
		records = r.willRecords(s.will, s.grant)
	}
	records = append(records, d)
	// Repeating the records is harmless, because they name the connection. If the Router stops first, the
	// other nodes treat the connection like that of a killed node.
	for {
		err := r.write(context.Background(), records...)
		if err == nil || r.running.Err() != nil {
			return
		}
		r.warn("cannot store the end of an mqtt connection; trying again", "client", s.ref.Who().String(), "err", err)
		pause.For(r.running, retryAfter)
	}
}

func (s *session) mayPublishWill() bool {
	m, err := s.will.Message()
	return err == nil && s.grant.MayPublish(m.Topic)
}

const (
	// progressEvery is about how many seconds of messages a client gets again if its node is killed.
	progressEvery = time.Second
	// maxPositions keeps a Progress record far below the log's limit.
	maxPositions = 400
)

// storeProgress writes how far the stored sessions on this node have come. It writes nothing while
// they get no messages. A record that fails is made up for by the session's next record.
func (r *Router) storeProgress() {
	for pause.Tick(r.running, progressEvery) {
		if !r.progressed.Swap(false) {
			continue
		}
		for positions := range slices.Chunk(r.positions(), maxPositions) {
			if err := r.write(r.running, &state.Progress{Sessions: positions}); err != nil && r.running.Err() == nil {
				r.warn("cannot store the progress of mqtt sessions; their clients may get more messages again", "err", err)
			}
		}
	}
}

func (r *Router) positions() (all []state.Position) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for _, s := range r.local {
		p, ok := s.unacknowledged()
		if !ok {
			continue
		}
		if stored := r.state.Session(s.ref.Key); stored != nil && (len(stored.Inflight)+len(stored.Scans)+len(stored.Inherited) > 0 || len(stored.Backlog) > 0 && stored.Backlog[0].From < p.Next) {
			all = append(all, p)
		}
	}
	return all
}

// unacknowledged returns the first offsets that the client has not acknowledged, if they may have changed
// since the last call. Router.mu must be held.
func (s *session) unacknowledged() (p state.Position, changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.advanced {
		return p, false
	}
	s.advanced = false
	p = state.Position{Ref: s.ref, Next: s.unsentLocked(), Scanning: len(s.scans) > 0, Inherited: s.unsentInheritedLocked()}
	if s.paused { // a SUBSCRIBE may be about to start a scan, so only the next record can tell
		p.Scanning = true
		s.moveOn()
	}
	for _, list := range [...][]state.Inflight{s.inflight.list, s.resend} {
		for _, f := range list {
			switch next, inherited := p.Inherited[f.Queue]; {
			case f.Retained:
				p.Scanning = true
			case inherited:
				p.Inherited[f.Queue] = min(next, f.Offset)
			default:
				p.Next = min(p.Next, f.Offset)
			}
		}
	}
	return p, true
}
