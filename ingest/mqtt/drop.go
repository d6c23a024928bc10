package mqtt

import (
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

func deniedf(action, format string, args ...any) error {
	return bus.Denial{Action: action, Err: fmt.Errorf(format, args...)}
}

// drop discards a message and keeps the connection. An MQTT 5 client gets the reason code. If why is not
// empty, the list of refusals shows it.
func (c *conn) drop(b *violation, p publication, why string) error {
	return c.acknowledge(p, c.noteDrop(b, p, why))
}

// noteDrop reports a discarded message, and returns the code of its acknowledgement.
func (c *conn) noteDrop(b *violation, p publication, why string) byte {
	c.s.metrics.refuse(b.label)
	c.logRefusal("mqtt message dropped", b, string(p.topic))
	if why != "" {
		c.s.tellRefused(c, b.label, deniedf("publish", `the message on the topic "%s" was dropped: %s`, visible(p.topic), why))
	}
	if c.level != level5 {
		return codeSuccess
	}
	if b == errPacketSize { // its code is only for DISCONNECT
		return codeQuota
	}
	return b.code
}

// dropOversized discards a message of about size bytes that has a generic topic. Some programs, such as
// Zigbee2MQTT, send such a message after each connect, and would never get further if they were
// disconnected for it.
func (c *conn) dropOversized(b *violation, p publication, size int) error {
	limit := c.s.maxMessage.Bytes()
	why := tooLarge(size, limit)
	if c.s.broker != nil && size <= bus.MaxMessage {
		why += ", or raise mqtt.max_message"
	}
	return c.dropAndClear(b, p, why)
}

func tooLarge(size, limit int) string {
	return fmt.Sprintf("it has about %d KiB, but the limit is %d KiB; send less in one message", (size+1023)>>10, limit>>10)
}

// dropAndClear is drop for a message that is too large. If the message would have replaced a retained
// message, dropAndClear clears that one, because new subscribers would take it for the current value.
func (c *conn) dropAndClear(b *violation, p publication, why string) error {
	topic := string(p.topic)
	if !p.retain || c.s.broker == nil || !isText(p.topic) || bus.CheckTopic(topic) != nil {
		return c.drop(b, p, why)
	}
	if err := c.ensureJoined(); err != nil {
		return err
	}
	if !c.member.session.MayPublish(topic) {
		return c.drop(b, p, why)
	}
	code := c.noteDrop(b, p, why+"; the topic's retained message was cleared")
	return c.shareAlone(bus.Message{Topic: topic, QoS: p.qos, Retain: true}, p, code)
}

const (
	// maxSkipped is the size of the largest packet for one of Azure's topics that is read and discarded to
	// give it an answer.
	maxSkipped = 16 << 20
	// maxSkippedHead is how much of an oversized packet is read to find its topic and properties.
	maxSkippedHead = maxControl + maxTopic
)

// skipOversized deals with a packet that is greater than the connection may send; b is what has
// come of it after its fixed header. A message with a generic topic is dropped. A reported patch gets
// the status 413, because an SDK would otherwise reconnect and send it again. Other messages follow the
// rule of refuse. ok is false while too little has come to decide.
func (c *conn) skipOversized(h header, b []byte) (ok bool, err error) {
	p := publication{qos: h.flags >> 1 & 3, dup: h.flags&8 != 0, retain: h.flags&1 != 0}
	validQoS := p.qos < 2 || p.qos == 2 && c.s.generic
	answerable := c.level != level5 && (h.length <= maxSkipped || p.dup) // if the topic is one of Azure's
	if h.kind != typePublish || !validQoS || !answerable && !c.s.generic {
		return false, errPacketSize
	}
	d := decoder{b: b}
	p.topic = d.bytes()
	if p.qos > 0 {
		p.id = d.u16()
	}
	properties := d
	if c.level == level5 {
		d.take(d.varint())
	}
	switch {
	case d.bad && h.size+len(b) >= maxSkippedHead:
		return false, errPacketSize
	case d.bad:
		return false, nil
	case p.qos > 0 && p.id == 0:
		return false, errPacketID
	}
	if c.level == level5 { // the packet may define an alias that later packets use
		if err := c.decodePublishProperties(&properties, &p); err != nil {
			return false, err
		}
	}
	if c.isUser() || c.s.generic && !mqtttopic.IsAzure(string(p.topic)) {
		return true, c.dropOversized(errPacketSize, p, h.length)
	}
	if !answerable {
		return false, errPacketSize
	}
	if t := c.id.parseTopic(p.topic); t.kind == topicTwinPatch && len(p.topic) <= maxTopic && isText(p.topic) {
		return true, c.refusePatch(string(t.arg), p, fmt.Errorf("%w: the patch has about %d bytes; reported properties can have at most %d", ingest.ErrTooLarge, h.length, device.MaxReportedSize))
	}
	return true, c.refuse(errPacketSize, p)
}
