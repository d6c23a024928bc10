package router

import (
	"math"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/pause"
)

// stepsPerTurn is how many batches a session may send before the next session has its turn.
const stepsPerTurn = 4

// grantRetry is the pause before a session asks an undecided grant again.
const grantRetry = 100 * time.Millisecond

// deliver sends what the client can take now. It sends, in this order:
//
//  1. The PUBRELs that are due.
//  2. What the previous connection left unacknowledged [MQTT-4.4.0-1].
//  3. What the client has inherited from members of its share groups.
//  4. The backlog, and the retained messages of each new subscription at that subscription's place in the
//     backlog. So a client never gets an older value of a topic after the retained value.
//
// deliver never waits. Whatever stops it also arranges the next turn: an acknowledgement, an outlet that has
// become writable, a chunk that has been loaded, or a timer. c is a chunk that may be useful.
func (s *session) deliver(b *batch, c chunk) {
	s.turn.Lock()
	defer s.turn.Unlock()
	b.now = s.router.o.Now()
	for range stepsPerTurn {
		if !s.step(b, &c) {
			return
		}
	}
	s.wake()
}

// step sends one batch, and reports whether there may be more to send.
func (s *session) step(b *batch, c *chunk) (more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed || s.paused:
		return false
	case len(s.releases) > 0:
		return s.releaseLocked()
	case s.inflight.blocked, s.awaitsGrantLocked():
		return false
	case len(s.resend) > 0:
		return s.resendLocked(b, c)
	}
	for i := range s.inherited {
		if q := &s.inherited[i]; len(q.Backlog) > 0 {
			return s.findLocked(c, q.Backlog[0].From) && s.sendLocked(b, c, &q.Backlog, q)
		}
	}
	switch {
	case len(s.scans) > 0 && (len(s.backlog) == 0 || s.backlog[0].From >= s.scans[0].at):
		return s.sendRetainedLocked(b)
	case len(s.backlog) > 0:
		return s.findLocked(c, s.backlog[0].From) && s.sendLocked(b, c, &s.backlog, nil)
	}
	return false
}

// awaitsGrantLocked reports whether the grant cannot decide on messages now, and arranges another turn if so.
// Skipping the messages instead would lose them whenever a partition moves to another node.
func (s *session) awaitsGrantLocked() bool {
	if !s.grant.Undecided() {
		return false
	}
	if !s.retrying {
		s.retrying = s.router.spawn(func() {
			pause.For(s.ctx, grantRetry)
			s.mu.Lock()
			s.retrying = false
			s.mu.Unlock()
			s.wake()
		})
	}
	return true
}

// findLocked makes c a chunk that has an offset. If the cache has none, findLocked starts to load the chunk
// and reports false.
func (s *session) findLocked(c *chunk, offset int64) (found bool) {
	if found = c.has(offset); !found {
		*c, found = s.router.cache.get(offset)
	}
	// Copies may lack some of the session's messages, which loadAndDeliver must count first.
	found = found && (c.start == 0 || s.checked.From <= offset && c.next <= s.checked.To)
	if !found && !s.loading {
		s.loading = s.router.spawn(func() { s.loadAndDeliver(offset) })
	}
	return found
}

// sendLocked sends the first messages of a backlog, as far as a chunk has them. q is the inherited queue
// with that backlog, or nil for the session's own backlog.
func (s *session) sendLocked(b *batch, c *chunk, backlog *state.Spans, q *state.Queue) (more bool) {
	end := int64(math.MaxInt64)
	if q == nil && len(s.scans) > 0 {
		end = s.scans[0].at
	}
	next := s.offerBacklogLocked(b, c, *backlog, q, min(end, c.next))
	refused := s.flushLocked(b)
	if refused != nil {
		next = refused.Offset
	}
	*backlog = backlog.From(next)
	s.moveOn()
	return refused == nil
}

// offerBacklogLocked fills the batch with messages before end, and returns the offset at which it stopped.
func (s *session) offerBacklogLocked(b *batch, c *chunk, backlog state.Spans, q *state.Queue, end int64) int64 {
	for _, span := range backlog {
		if span.From >= end {
			break
		}
		for _, m := range c.from(span.From) {
			if m.Offset >= min(span.To, end) {
				break
			}
			if b.full() {
				return m.Offset
			}
			if q != nil {
				if !s.offerInheritedLocked(b, m, q) {
					return m.Offset
				}
				continue
			}
			b.subs = s.index.match(m.Topic, b.subs)
			d, taken := s.describe(b, m, b.subs)
			if taken && (d.QoS > 0 || m.Offset >= s.began) && !s.offerLocked(b, d, false) {
				return m.Offset
			}
		}
	}
	return end
}

func (s *session) releaseLocked() (more bool) {
	all := make([]bus.Delivery, min(len(s.releases), maxBatch))
	for i := range all {
		all[i].PacketID = s.releases[i]
	}
	taken := s.out.Send(all)
	if s.releases = s.releases[taken:]; len(s.releases) == 0 {
		s.releases = nil
	}
	return taken == len(all)
}

// resendLocked sends the first message that the previous connection left unacknowledged.
func (s *session) resendLocked(b *batch, c *chunk) (more bool) {
	entry := s.resend[0]
	var m *bus.Message
	switch {
	case entry.Received:
		if !s.inflight.add(entry, s.window) {
			return false
		}
		s.releases = append(s.releases, packetID(entry.Offset))
	case entry.Retained:
		if m = s.retainedAtLocked(entry.Offset); s.closed {
			return false
		}
	case !s.findLocked(c, entry.Offset):
		return false
	default:
		if rest := c.from(entry.Offset); len(rest) > 0 && rest[0].Offset == entry.Offset {
			m = rest[0]
		}
	}
	if m != nil {
		b.subs = s.index.match(m.Topic, b.subs)
		d, _ := s.describe(b, m, b.subs) // the delivery has begun, even if the client has unsubscribed since
		d.QoS, d.Dup, d.Retain = entry.QoS, true, d.Retain || entry.Retained
		offered := s.offerFromLocked(b, d, entry.Retained, entry.Queue)
		if s.flushLocked(b) != nil || !offered {
			return false
		}
	}
	s.resend = s.resend[1:]
	s.moveOn()
	return true
}
