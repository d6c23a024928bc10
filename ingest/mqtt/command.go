package mqtt

import (
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// Command implements ingest.Session. With QoS 1 the client's PUBACK completes the
// command, with QoS 0 its sending does.
func (c *conn) Command(m ingest.Command) bool {
	props, err := ingest.ParseBag(m.Bag)
	if err != nil {
		return false
	}
	if m.Topic != "" {
		return c.topicCommand(&m, props)
	}
	sent, settled := c.sendCommand(&m, props)
	if settled {
		c.link.Settle(m.Lock, device.OutcomeComplete, func(error) {})
	}
	return sent
}

func (c *conn) sendCommand(m *ingest.Command, props []ingest.Property) (sent, settled bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	filter, topic := c.commandTopicLocked()
	if !c.attached || c.closing || topic == "" {
		return false, false
	}
	t := appendCommandBag([]byte(topic), c.id, props, c.java)
	qos0 := c.subs.qos0&(1<<filter) != 0
	size := publishSize(c.level, len(t), len(m.Body)) + 2
	if size > c.maxOut || len(t) > 1<<16-1 {
		return false, false
	}
	return c.queueCommandLocked(m, size, qos0, func(out []byte) []byte {
		if qos0 {
			return appendPublish(out, c.level, t, m.Body)
		}
		return appendPublish1(out, c.level, m.Packet, m.Again, t, m.Body)
	})
}

// queueCommandLocked has appendPacket queue the PUBLISH of a command, unless the client cannot take it
// now or already has it. settled says that the command is complete.
func (c *conn) queueCommandLocked(m *ingest.Command, size int, qos0 bool, appendPacket func([]byte) []byte) (sent, settled bool) {
	switch {
	case !c.hasRoomLocked(size):
		return false, false // its lock ends, and it is delivered again
	case qos0:
	case m.Again && c.acked[m.Packet]:
		delete(c.acked, m.Packet)
		return true, true
	case c.level == level5 && c.commands[m.Packet] != "":
		// Its lock has ended and it has a new one. A packet comes again on another
		// connection only [MQTT-4.4.0-1].
		c.commands[m.Packet] = m.Lock
		return true, false
	case c.unackedLocked() >= c.window, c.packetTakenLocked(m.Packet), c.windowFullLocked():
		return false, false
	case c.commands == nil:
		c.commands = map[uint16]string{m.Packet: m.Lock}
	default:
		c.commands[m.Packet] = m.Lock
	}
	c.ensureOutLocked()
	c.out = appendPacket(c.out)
	c.limitOutLocked()
	return true, qos0
}

// packetTakenLocked reports whether a message other than a command awaits its answer under a packet ID.
func (c *conn) packetTakenLocked(id uint16) bool {
	if session := c.brokerSession(); session != nil {
		return session.HoldsPacketID(id)
	}
	return c.inputs != nil && c.inputs.unacked[id] != nil
}

// hasRoomLocked reports whether a packet can be queued without making the client count as too slow.
func (c *conn) hasRoomLocked(size int) bool {
	l := &c.s.limits
	return c.outItems < l.OutboundPackets && len(c.out)+c.inWrite+size <= l.OutboundBytes
}

// commandTopicLocked returns the subscription that commands come by and what
// their topic begins with, "" when the client has none.
func (c *conn) commandTopicLocked() (filterKind, string) {
	for _, k := range [...]filterKind{filterDevicebound, filterModuleDevicebound, filterModule} {
		if !c.subs.has(k) {
			continue
		}
		topic := c.subs.prefixes[k]
		if topic == "" {
			topic = c.id.usualPrefix(k)
		}
		if k == filterModule {
			topic += "messages/devicebound/"
		}
		return k, topic
	}
	return filterNone, ""
}

// maxUnacked bounds the commands that a client has not acknowledged, whatever it takes.
const maxUnacked = 64

// takeCommand returns the lock of the command that a packet id was for. Clients
// that queue their packets while offline acknowledge on the new connection what
// the old one brought: that is remembered for when the command comes again.
func (c *conn) takeCommand(id uint16) (lock string, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if lock, ok = c.commands[id]; ok {
		delete(c.commands, id)
		c.unblockInputsLocked()
	} else if c.resumed && len(c.acked) < maxUnacked {
		if c.acked == nil {
			c.acked = map[uint16]bool{}
		}
		c.acked[id] = true
	}
	return lock, ok
}

// appendCommandBag writes a command's properties for a topic.
func appendCommandBag(dst []byte, id identity, props []ingest.Property, java bool) []byte {
	to := "/devices/" + id.device
	if id.module != "" {
		to += "/modules/" + id.module
	}
	to += "/messages/deviceBound"
	bag := ingest.AppendBag(nil, ingest.Property{Key: "$.to", Value: to})
	return append(dst, appendSystemFirst(bag, props, java)...)
}

// appendSystemFirst appends properties other than $.to to a bag. System properties come first,
// because the SDK for Java reads the bag from the first %24 on. A property without a value makes
// that SDK disconnect, so it does not get such a property.
func appendSystemFirst(bag []byte, props []ingest.Property, java bool) []byte {
	for _, system := range []bool{true, false} {
		for _, p := range props {
			if _, is := ingest.SystemName(p.Key); is != system || p.Key == "$.to" || java && p.Value == "" {
				continue
			}
			bag = ingest.AppendBag(bag, p)
		}
	}
	return bag
}

// isJava recognises the SDK for Java by its agent (azure-iot-wire 14).
func isJava(agent string) bool { return strings.HasPrefix(agent, "com.microsoft.azure.sdk.iot") }

// appendPublish1 writes a QoS 1 PUBLISH without properties.
func appendPublish1(dst []byte, level byte, id uint16, dup bool, topic, body []byte) []byte {
	n := 4 + len(topic) + len(body)
	if level == level5 {
		n++
	}
	first := byte(typePublish<<4 | 2)
	if dup {
		first |= 8
	}
	dst = append(dst, first)
	dst = appendVarint(dst, n)
	dst = appendU16(dst, uint16(len(topic)))
	dst = append(dst, topic...)
	dst = appendU16(dst, id)
	if level == level5 {
		dst = append(dst, 0)
	}
	return append(dst, body...)
}
