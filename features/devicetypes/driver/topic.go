package driver

import (
	"bytes"
	"slices"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql/jsontext"
)

// topic returns the MQTT topic of the current message, or "".
func (r *Reader) topic() string {
	topic, _ := r.message.Bag.Property(definition.TopicName)
	return topic
}

// withTopic returns a valid event that also has the message's topic. The event's own member of that name wins,
// because a scanner takes the last. The result is valid until the next call.
func (r *Reader) withTopic(event []byte) []byte {
	topic := r.topic()
	if topic == "" {
		return event
	}

	r.scanned = jsontext.AppendString(append(r.scanned[:0], `{"`+definition.TopicName+`":`...), []byte(topic))
	members := bytes.TrimSpace(event[slices.Index(event, '{')+1:])
	if members[0] != '}' {
		r.scanned = append(r.scanned, ',')
	}

	r.scanned = append(r.scanned, members...)
	return r.scanned
}
