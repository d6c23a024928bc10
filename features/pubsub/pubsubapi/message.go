package pubsubapi

import (
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/ingest/mapping/tasmota"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Identity names a client, or the publisher of a message.
type Identity struct {
	Kind     string `json:"kind"` // "device", "user" or "sink"
	Name     string `json:"name"`
	ClientID string `json:"clientId,omitempty"` // of a user's connection
}

// Payload is the content of a message, as text or as bytes.
type Payload struct {
	Body       string `json:"body,omitempty"`
	BodyBase64 []byte `json:"bodyBase64,omitempty"`
}

// NewPayload returns a payload that has the content as text if it is valid UTF-8.
func NewPayload(content []byte) Payload {
	if utf8.Valid(content) {
		return Payload{Body: string(content)}
	}
	return Payload{BodyBase64: content}
}

// Message is a published message.
type Message struct {
	Topic    string    `json:"topic"`
	Position int64     `json:"position"`
	Time     time.Time `json:"time"`
	From     Identity  `json:"from,omitzero"`
	QoS      byte      `json:"qos"`
	Retain   bool      `json:"retain"`
	Size     int       `json:"size"` // of the whole payload
	Payload
	Truncated bool `json:"truncated,omitempty"` // Payload has only the first bytes
}

// describe returns a message in the form of a response. The reader may not have been a subscriber at the
// time of the message, so Tasmota's passwords are left out.
func (s *selection) describe(original *bus.Message) Message {
	m := *original
	m.Payload = tasmota.Redact(m.Topic, m.Payload)

	out := Message{
		Topic: m.Topic, Position: m.Offset, Time: time.UnixMilli(m.Time).UTC(), QoS: m.QoS, Retain: m.Retain, Size: len(m.Payload),
		Truncated: len(m.Payload) > s.payloadBytes,
	}
	if !s.anonymous {
		out.From = Identity{m.From.Kind.String(), m.From.Name, m.ClientID}
		if m.From.Kind == bus.Sink {
			out.From.ClientID = "" // the field has the sink's source, which is no client ID
		}
	}
	n := min(len(m.Payload), s.payloadBytes)
	if !utf8.Valid(m.Payload) {
		out.BodyBase64 = m.Payload[:n]
		return out
	}
	for n < len(m.Payload) && !utf8.RuneStart(m.Payload[n]) {
		n-- // text must not end inside a character
	}
	out.Body = string(m.Payload[:n])
	return out
}

// cost estimates the bytes that a message takes in a response.
func (s *selection) cost(m *bus.Message) int {
	const members = 150
	return members + len(m.Topic) + len(m.From.Name) + len(m.ClientID) + min(len(m.Payload), s.payloadBytes)
}
