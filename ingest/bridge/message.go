package bridge

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/barevalue"
)

const (
	topicProperty           = "topic"
	contentTypeProperty     = "$.ct"
	contentEncodingProperty = "$.ce"
	correlationProperty     = "$.cid"

	jsonType = "application/json"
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
	ingest.Message
	deviceID string
	// derivedFrom is the device's name if other names can map to the same ID, and otherwise "".
	derivedFrom string
}

// fits reports whether a topic passes the bridge's filter and matches its template.
func (c *config) fits(topic string) bool {
	_, passes := c.filter.Match(topic)
	_, matches := c.template.Match(topic)
	return passes && matches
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

	props := append(match.Properties, p.properties...)
	props = withDefault(props, topicProperty, p.topic)
	t.Body, props = c.body(p.payload, match.LastLevel, props)
	t.Bag = string(ingest.AppendBag(nil, props...))
	size, err := ingest.CheckBag(t.Bag)
	if errors.Is(err, ingest.ErrTooLarge) {
		return refuse(ReasonTooLarge, err)
	}
	if err != nil {
		return refuse(ReasonProperties, err)
	}
	if size += len(t.Body); size > c.MaxBody {
		return refuse(ReasonTooLarge, fmt.Errorf("the message has %d bytes; at most %d are allowed%.0w", size, c.MaxBody, ingest.ErrTooLarge))
	}
	return t, nil
}

// body returns the body for a payload, and adds the content type and encoding to props. Routes can
// read a body only if its type is JSON and its encoding is known.
func (c *config) body(payload []byte, field string, props []ingest.Property) ([]byte, []ingest.Property) {
	if c.WrapValues {
		if wrapped, ok := barevalue.Wrap(field, payload); ok {
			// The publisher's content type described the bare value.
			payload, props = wrapped, slices.DeleteFunc(props, func(p ingest.Property) bool { return p.Key == contentTypeProperty })
			props = withDefault(props, contentTypeProperty, jsonType)
		}
	}
	contentType := property(props, contentTypeProperty)
	if contentType == "" {
		if contentType = c.ContentType; contentType == "" && barevalue.StartsDocument(payload) && json.Valid(payload) {
			contentType = jsonType
		}
		props = withDefault(props, contentTypeProperty, contentType)
	}
	kind, parameters, _ := strings.Cut(strings.ToLower(contentType), ";")
	if strings.TrimSpace(kind) == jsonType && !strings.Contains(parameters, "charset") && utf8.Valid(payload) {
		props = withDefault(props, contentEncodingProperty, "utf-8")
	}
	return payload, props
}

// property returns the value of the first property with the given key, or "".
func property(props []ingest.Property, key string) string {
	for _, p := range props {
		if p.Key == key {
			return p.Value
		}
	}
	return ""
}

// withDefault appends a property unless the value is empty or props already has the key.
func withDefault(props []ingest.Property, key, value string) []ingest.Property {
	if value == "" || slices.ContainsFunc(props, func(p ingest.Property) bool { return p.Key == key }) {
		return props
	}
	return append(props, ingest.Property{Key: key, Value: value})
}
