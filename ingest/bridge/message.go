package bridge

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// publication is a message from the broker, in a form that is the same for both versions of MQTT.
type publication struct {
	topic      string
	payload    []byte
	properties []ingest.Property // MQTT 5 only
	// subscriptionID is the identifier of the subscription that the message matched, or 0.
	subscriptionID int
	// retained is set for an old message that the broker repeats to each new subscriber.
	retained bool
	ack      func()
}

// telemetry is a publication as the hub stores it.
type telemetry struct {
	mapping.Telemetry
	deviceID string
	// derivedFrom is the device's name if other names can map to the same ID, and otherwise "".
	derivedFrom string
}

// fits reports whether a topic passes the bridge's filter and matches its template.
func (c *config) fits(topic string) bool {
	_, matches := c.template.Match(topic)
	return matches && mqtttopic.Match(c.Filter, topic)
}

// convert turns a publication into telemetry, or returns the reason why it cannot.
func (c *config) convert(p *publication) (telemetry, *Refusal) {
	var t telemetry
	refuse := func(reason Reason, err error) (telemetry, *Refusal) {
		return telemetry{}, &Refusal{p.topic, t.deviceID, p.payload, reason, err}
	}
	match, ok := c.template.Match(p.topic)
	if !ok {
		return refuse(ReasonTopic, fmt.Errorf("topic %q does not match the template %q that is configured for the MQTT bridge", p.topic, c.Template))
	}
	id, derived, err := c.names.ID(match.Name)
	t.deviceID = id
	switch {
	case errors.Is(err, ErrNameCollision):
		return refuse(ReasonNameCollision, err)
	case err != nil:
		return refuse(ReasonDeviceID, err)
	case derived:
		t.derivedFrom = match.Name
	}
	if len(p.payload) > c.MaxBody {
		return refuse(ReasonTooLarge, fmt.Errorf("the message body has more than %d bytes%.0w", c.MaxBody, ingest.ErrTooLarge))
	}

	t.Telemetry, err = c.converter.Convert(mapping.Publication{Topic: p.topic, Payload: p.payload, Properties: p.properties}, match)
	if errors.Is(err, ingest.ErrTooLarge) {
		return refuse(ReasonTooLarge, err)
	}
	if err != nil {
		return refuse(ReasonProperties, err)
	}
	if t.Size > c.MaxBody {
		return refuse(ReasonTooLarge, fmt.Errorf("the message has %d bytes; at most %d are allowed%.0w", t.Size, c.MaxBody, ingest.ErrTooLarge))
	}
	return t, nil
}
