package mqtt

import (
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// This file holds the way of a message from a publisher to the broker.

// Messages that are refused while their connection stays open.
var (
	errForbiddenTopic = &violation{ingest.ReasonForbidden, codeNotAuthorized, "forbidden_topic"}
	errInvalidTopic   = &violation{ingest.ReasonProtocol, codeTopicName, "invalid_topic"}
)

var errResponseTopic = &violation{ingest.ReasonProtocol, codeProtocol, "response_topic"}

// checkTopic returns a topic as a string, and the result of bus.CheckTopic.
func (m *member) checkTopic(topic []byte) (string, error) {
	if len(topic) > mqtttopic.MaxLength { // too long to keep
		return string(topic), bus.CheckTopic(string(topic))
	}
	if string(topic) != m.topic {
		m.topic = string(topic)
		m.topicError = bus.CheckTopic(m.topic)
	}
	return m.topic, m.topicError
}

// busMessage returns the message as subscribers get it. Its payload points into the read buffer.
func (p *publication) busMessage(topic string) (bus.Message, error) {
	m := bus.Message{Topic: topic, Payload: p.body, QoS: p.qos, Retain: p.retain}
	if p.props == nil {
		return m, nil
	}
	if !p.props.validResponseTopic() {
		return m, errResponseTopic
	}
	m.Properties, m.Expiry, m.Expires = p.props.appendForwarded(nil), p.props.messageExpiry, p.props.has(propMessageExpiry)
	return m, nil
}

// forSubscribers returns what subscribers get of a device's generic message. ok is false if the message
// is only the device's telemetry.
func (c *conn) forSubscribers(p publication) (m bus.Message, ok bool, err error) {
	if c.s.broker == nil {
		return m, false, nil
	}
	if err := c.ensureJoined(); err != nil {
		return m, false, err
	}
	topic, invalid := c.member.checkTopic(p.topic)
	if invalid != nil && isBridgeState(topic) {
		return m, false, nil
	}
	if invalid != nil {
		c.s.tellRefused(c, errInvalidTopic.label, deniedf("publish", `the message on the topic "%s" is stored as telemetry, but reaches no subscriber: %v`, visible(topic), invalid))
		return m, false, nil
	}
	if !c.member.session.MayPublish(topic) {
		return m, false, nil
	}
	m, err = p.busMessage(topic)
	return m, err == nil, err
}
