package router

import (
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// batch collects the deliveries for one call of Outlet.Send. Its memory is reused for all sessions.
type batch struct {
	now        time.Time
	deliveries []bus.Delivery
	bytes      int
	ids        []uint32 // of all deliveries
	subs       []*state.Subscription
}

// A batch ends at these sizes, so that little work is wasted if the outlet is nearly full.
const (
	maxBatch      = 256
	maxBatchBytes = 64 << 10
)

func (b *batch) full() bool { return len(b.deliveries) >= maxBatch || b.bytes >= maxBatchBytes }

// describe returns the delivery of a message to the subscriptions that take it. A client whose
// subscriptions overlap gets one copy, with the highest QoS and all identifiers [MQTT-3.3.4-2].
func (s *session) describe(b *batch, m *bus.Message, subs []*state.Subscription) (d bus.Delivery, taken bool) {
	d.Message = m
	first := len(b.ids)
	for _, sub := range subs {
		if !sub.Takes(m, &s.ref.Key) {
			continue
		}
		taken, d.QoS = true, max(d.QoS, sub.QoSOf(m))
		d.Retain = d.Retain || sub.RetainAsPublished && m.Retain
		if sub.ID != 0 && len(b.ids)-first < maxIDs {
			b.ids = append(b.ids, sub.ID)
		}
	}
	if len(b.ids) > first {
		d.IDs = b.ids[first:]
	}
	return d, taken
}

// maxIDs bounds the subscription identifiers of one delivery.
const maxIDs = 256

// offerLocked adds a delivery to the batch, or skips it if the client must not get the message. It reports
// false if the delivery has to wait for an acknowledgement or for the grant.
func (s *session) offerLocked(b *batch, d bus.Delivery, retained bool) bool {
	m := d.Message
	if !s.grant.MayRead(m) {
		if s.awaitsGrantLocked() {
			return false
		}
		s.router.metrics.forbidden.Inc()
		return true
	}
	// A message whose delivery has begun does not expire any more [MQTT-3.3.2-5].
	var alive bool
	if d.Expiry, alive = m.Remaining(b.now); !alive && !d.Dup {
		s.router.metrics.expired.Inc()
		return true
	}
	if d.QoS > 0 {
		if !s.inflight.add(state.Inflight{Offset: m.Offset, QoS: d.QoS, Retained: retained}, s.window) {
			return false
		}
		d.PacketID = packetID(m.Offset)
	}
	b.deliveries = append(b.deliveries, d)
	b.bytes += len(m.Topic) + len(m.Properties) + len(m.Payload)
	return true
}

// flushLocked sends the batch and empties it. It returns the message of the first delivery that the outlet
// did not take, or nil. That delivery and those after it count as never offered.
func (s *session) flushLocked(b *batch) (refused *bus.Message) {
	all := b.deliveries
	taken := 0
	if len(all) > 0 {
		taken = s.out.Send(all)
	}
	if taken < len(all) {
		refused, s.inflight.blocked = all[taken].Message, false
	}
	sent, entry := taken, len(s.inflight.list)
	for i := len(all) - 1; i >= 0; i-- {
		d := &all[i]
		if d.PacketID != 0 {
			entry--
		}
		if d.TooLarge {
			s.router.metrics.tooLarge.Inc()
			sent--
		}
		if d.PacketID != 0 && (i >= taken || d.TooLarge) {
			s.inflight.remove(entry)
			s.inflight.blocked = false
		}
	}
	s.router.metrics.delivered.Add(float64(sent))
	clear(all)
	b.deliveries, b.bytes, b.ids = all[:0], 0, b.ids[:0]
	return refused
}
