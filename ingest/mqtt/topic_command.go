package mqtt

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// topicCommand sends a command that has an MQTT topic. A command that cannot be sent is settled at
// once where possible, so that it does not take a place in the client's window.
func (c *conn) topicCommand(m *ingest.Command, props []ingest.Property) bool {
	p := topicPublish{topic: m.Topic, props: commandProperties(props), body: m.Body}
	settle := func(o device.Outcome) { c.link.Settle(m.Lock, o, func(error) {}) }

	c.mu.Lock()
	if !c.attached || c.closing {
		c.mu.Unlock()
		return false
	}
	subscribed, id := c.matchLocked(&p), uint16(0)
	if p.acked {
		id = m.Packet
	}
	packet := p.packet(c.level, id, m.Again)
	sent, settled := false, false
	if subscribed && len(packet) <= c.maxOut {
		sent, settled = c.queueCommandLocked(m, len(packet), !p.acked, func(out []byte) []byte { return append(out, packet...) })
	}
	c.mu.Unlock()

	switch {
	case !subscribed: // the client has just unsubscribed
		settle(device.OutcomeAbandon)
	case len(packet) > c.maxOut:
		c.s.metrics.refuse(errCommandSize.label)
		c.logRefusal("a cloud-to-device message was rejected because it is larger than the mqtt client's maximum packet size", errCommandSize, m.Topic)
		settle(device.OutcomeReject)
	case settled:
		settle(device.OutcomeComplete)
	}
	return sent
}

var errCommandSize = &violation{ingest.ReasonTooLarge, codeQuota, "command_too_large"}

// commandProperties returns the MQTT 5 properties of a command: its content type, its correlation ID as
// correlation data, and its application properties as user properties. It leaves out a text that would
// make the packet malformed.
func commandProperties(props []ingest.Property) (encoded []byte) {
	typed, correlated := false, false
	for _, p := range props {
		_, system := ingest.SystemName(p.Key)
		switch {
		case p.Key == "$.cid" && !correlated:
			encoded, correlated = appendSized(append(encoded, propCorrelation), p.Value), true
		case !isText([]byte(p.Key)) || !isText([]byte(p.Value)):
		case p.Key == "$.ct" && !typed:
			encoded, typed = appendSized(append(encoded, propContentType), p.Value), true
		case !system && p.Key != "iothub-ack":
			encoded = appendSized(appendSized(append(encoded, propUser), p.Key), p.Value)
		}
	}
	return encoded
}
