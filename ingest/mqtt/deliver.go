package mqtt

import (
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// This file holds the way of a message from the broker to a subscriber. The broker keeps what the
// connection does not take, so a subscriber that stops reading holds at most half of
// Limits.OutboundBytes, or one larger message. The bufferPool counts that memory.

var _ bus.Outlet = (*conn)(nil)

// Send implements bus.Outlet.
func (c *conn) Send(all []bus.Delivery) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing || c.lastRead.Load() != nil || c.brokerSession() == nil {
		return 0
	}
	before, taken := len(c.out), 0
	if c.outItems < c.s.limits.OutboundPackets/2 {
		for taken < len(all) && c.deliverLocked(&all[taken]) {
			taken++
		}
	}
	c.member.blocked = c.member.blocked || taken < len(all)
	if len(c.out) > before {
		c.limitOutLocked()
	}
	return taken
}

// deliverLocked queues a delivery. It returns false if the delivery must wait.
func (c *conn) deliverLocked(d *bus.Delivery) bool {
	m := c.member
	counted := d.PacketID != 0 && m.unacked != nil
	if len(c.commands) > 0 && d.PacketID != 0 && c.commands[d.PacketID] != "" || counted && d.Message != nil && c.windowFullLocked() {
		return false
	}
	if d.Message == nil {
		if !c.makeRoomLocked(4) {
			return false
		}
		c.out = appendPubrel(c.out, d.PacketID, codeSuccess)
	} else {
		p := outgoing{Delivery: d, level: c.level}
		p.alias, p.aliasKnown = m.sent.find(d.Message.Topic)
		if p.measure(); p.size > c.maxOut && !p.aliasKnown {
			p.alias = 0
			p.measure()
		}
		if d.TooLarge = p.size > c.maxOut; d.TooLarge {
			return true
		}
		if !c.makeRoomLocked(p.size) {
			return false
		}
		if p.alias != 0 && !p.aliasKnown {
			m.sent.add(d.Message.Topic, p.alias)
		}
		c.out = p.appendTo(c.out)
	}
	if counted {
		m.unacked[d.PacketID] = struct{}{}
	}
	return true
}

// makeRoomLocked prepares the write buffer for a delivery of size bytes, or returns false. The other half
// of Limits.OutboundBytes is for acknowledgements, twins, methods and commands.
func (c *conn) makeRoomLocked(size int) bool {
	waiting, needed := len(c.out)+c.inWrite, len(c.out)+size
	if waiting > 0 && (needed > largeOutBuffer || waiting+size > c.s.limits.OutboundBytes/2) {
		return false
	}
	if waiting+size > freeDeliveries {
		held := c.inWrite + max(needed, largeOutBuffer)
		if !c.charge(&c.member.writes, held) {
			if waiting == 0 { // otherwise, the end of the write brings the next attempt
				c.starveLocked(held)
			}
			return false
		}
		c.member.largest = max(c.member.largest, size)
	}
	if needed > cap(c.out) {
		c.out = c.s.growOut(c.out, needed)
	}
	return true
}

// windowFullLocked reports whether deliveries and commands together have reached a device's Receive
// Maximum [MQTT-3.3.4-9].
func (c *conn) windowFullLocked() bool {
	m := c.member
	return m != nil && m.unacked != nil && len(m.unacked)+len(c.commands) >= m.receiveMaximum
}

// unblockDeliveriesLocked tells the broker that there may be room for deliveries again.
func (c *conn) unblockDeliveriesLocked() {
	if m := c.member; m != nil && m.blocked {
		m.blocked = false
		m.session.Writable()
	}
}

// acknowledgeDelivery passes a subscriber's answer to the broker, and reports whether a delivery had the
// packet ID. It does not block.
func (c *conn) acknowledgeDelivery(id uint16, a bus.Ack) bool {
	m := c.member
	if m == nil || m.session == nil || id < bus.FirstPacketID {
		return false
	}
	if m.user == "" {
		c.mu.Lock()
		command := c.commands[id] != "" // then a delivery with this ID has not been sent yet
		if !command && a == bus.Complete && m.unacked != nil {
			delete(m.unacked, id)
			c.unblockDeliveriesLocked()
		}
		c.mu.Unlock()
		if command {
			return false
		}
	}
	return m.session.Acknowledge(id, a)
}

// handleReceipt takes a PUBREC or a PUBCOMP, with which a subscriber answers a QoS 2 delivery.
func (c *conn) handleReceipt(h header, b []byte) error {
	if c.brokerSession() == nil {
		return errProtocol
	}
	if h.flags != 0 {
		return errMalformed
	}
	id, code, err := c.decodeAck(b)
	if err != nil {
		return err
	}
	if h.kind == typePubcomp || code >= codeUnspecified {
		c.acknowledgeDelivery(id, bus.Complete)
		return nil
	}
	if !c.acknowledgeDelivery(id, bus.Received) { // the client keeps the ID until it is released
		if code = codeSuccess; c.level == level5 {
			code = codeUnknownPacketID
		}
		c.send(appendPubrel(nil, id, code))
	}
	return nil
}

func appendPubrel(dst []byte, id uint16, code byte) []byte {
	start := len(dst)
	dst = appendAck(dst, typePubrel, id, code)
	dst[start] |= 2
	return dst
}

// outgoing is the PUBLISH packet of a delivery.
type outgoing struct {
	*bus.Delivery
	level      byte
	alias      uint16 // 0 is none
	aliasKnown bool   // the packet can leave the topic out

	// Set by measure.
	topic      string
	properties int // length of the properties
	length     int // after the fixed header
	size       int // of the whole packet
}

func (p *outgoing) measure() {
	m := p.Message
	// MQTT.js 4 loses the topic of a QoS 2 message that has only an alias.
	if p.topic = m.Topic; p.aliasKnown && p.QoS < 2 {
		p.topic = ""
	}
	p.length = 2 + len(p.topic) + len(m.Payload)
	if p.QoS > 0 {
		p.length += 2
	}
	if p.level == level5 {
		p.properties = len(m.Properties)
		if m.Expires {
			p.properties += 5
		}
		if p.alias != 0 {
			p.properties += 3
		}
		for _, id := range p.IDs {
			p.properties += 1 + varintSize(int(id))
		}
		p.length += varintSize(p.properties) + p.properties
	}
	p.size = 1 + varintSize(p.length) + p.length
}

func (p *outgoing) appendTo(dst []byte) []byte {
	first := typePublish<<4 | p.QoS<<1
	if p.Dup && p.QoS > 0 {
		first |= 8
	}
	if p.Retain {
		first |= 1
	}
	dst = appendVarint(append(dst, first), p.length)
	dst = append(appendU16(dst, uint16(len(p.topic))), p.topic...)
	if p.QoS > 0 {
		dst = appendU16(dst, p.PacketID)
	}
	if p.level == level5 {
		dst = appendVarint(dst, p.properties)
		if p.Message.Expires {
			dst = appendU32(append(dst, propMessageExpiry), p.Expiry)
		}
		if p.alias != 0 {
			dst = appendU16(append(dst, propTopicAlias), p.alias)
		}
		for _, id := range p.IDs {
			dst = appendVarint(append(dst, propSubscriptionID), int(id))
		}
		dst = append(dst, p.Message.Properties...)
	}
	return append(dst, p.Message.Payload...)
}
