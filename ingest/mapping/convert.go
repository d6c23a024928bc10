package mapping

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping/barevalue"
	"github.com/gemello/gemello/ingest/mapping/tasmota"
	"github.com/gemello/gemello/internal/jsonscan"
)

const (
	topicKey    = "topic"
	typeKey     = "$.ct"
	encodingKey = "$.ce"
	jsonType    = "application/json"
)

// Publication is an MQTT message, in the same form for all versions of the protocol.
type Publication struct {
	Topic       string
	Payload     []byte
	Retain      bool
	ContentType string
	Properties  []ingest.Property // the correlation data and the user properties
}

// Telemetry is a publication as the hub stores it. The body shares no memory with the payload.
type Telemetry struct {
	ingest.Message
	Size  int    // of the body and the properties; the caller compares it with its limit
	Field string // the name that a bare value was given, or ""
}

// Converter turns publications into telemetry. The zero value keeps each payload as it is, unless
// [tasmota.Redact] finds a secret in it.
type Converter struct {
	// WrapValues turns a bare value, such as 21.5, into a JSON object with one field.
	WrapValues bool
	// LastLevel names that field after the topic's last level, in place of barevalue.DistinctField.
	LastLevel bool
	// Bridged is set for messages from another broker. A publisher's own topic property is then kept,
	// any text counts as a bare value, and a declared JSON type is believed.
	Bridged bool
	// ContentType is given to bridged messages that have none.
	ContentType string
}

// Convert returns the telemetry of the device that m names. For a connection's own message, only m.Name
// is set. The error wraps ingest.ErrTooLarge or ingest.ErrInvalid, and is about the properties.
func (c Converter) Convert(p Publication, m Match) (Telemetry, error) {
	p.Payload = tasmota.Redact(p.Topic, p.Payload)

	if c.WrapValues && !barevalue.StartsDocument(p.Payload) && (c.Bridged || !p.isRecordsOrBytes()) {
		field := cmp.Or(c.field(p.Topic, m), "value")
		if object, ok := barevalue.Wrap(field, p.Payload); ok {
			t, err := c.telemetry(p, m, object, field)
			if c.Bridged || (err == nil && t.Size <= ingest.MaxMessage) {
				return t, err
			}
		}
	}
	return c.telemetry(p, m, append(make([]byte, 0, len(p.Payload)), p.Payload...), "")
}

// field returns the name for a bare value, or "" if the topic has no level that could name the value.
func (c Converter) field(topic string, m Match) string {
	if m.nameEnd == 0 {
		return barevalue.DistinctField(topic, m.Name)
	}
	before, after := topic[:m.nameStart], topic[m.nameEnd:]
	if distinct := barevalue.DistinctField(after, ""); distinct != "" && !c.LastLevel {
		return distinct
	}
	return cmp.Or(barevalue.Field(after, ""), barevalue.Field(before, ""))
}

// isRecordsOrBytes reports whether a payload is input for a format or a decoder, even if its bytes happen
// to be printable. A LoRaWAN port marks such a payload.
func (p Publication) isRecordsOrBytes() bool {
	isPort := func(u ingest.Property) bool {
		return strings.EqualFold(u.Key, "fPort") || strings.EqualFold(u.Key, "f_port")
	}
	return p.ContentType == "application/octet-stream" || slices.ContainsFunc(p.Properties, isPort) || barevalue.IsRecords(p.Payload)
}

// telemetry gives a body its properties. field is set if the body is a wrapped value.
func (c Converter) telemetry(p Publication, m Match, body []byte, field string) (t Telemetry, err error) {
	props := append(make([]ingest.Property, 0, 8), m.Properties...) // stays on the stack
	if p.Retain {
		props = withDefault(props, "mqtt-retain", "true")
	}
	props = append(withDefault(props, typeKey, p.ContentType), p.Properties...)
	if c.Bridged {
		props = withDefault(props, topicKey, p.Topic)
	} else {
		// No property of the client may be mistaken for the topic.
		props = slices.DeleteFunc(props, func(u ingest.Property) bool { return strings.EqualFold(u.Key, topicKey) })
		props = slices.Insert(props, 0, ingest.Property{Key: topicKey, Value: p.Topic})
	}
	contentType, encoding := jsonType, "utf-8"
	if field == "" {
		contentType, encoding = c.content(p)
	} else {
		props = slices.DeleteFunc(props, describesContent) // they described the bare value
	}
	props = withDefault(withDefault(props, typeKey, contentType), encodingKey, encoding)

	bag := ingest.AppendBag(make([]byte, 0, 256), props...)
	t = Telemetry{ingest.Message{Body: body, Bag: string(bag)}, ingest.MessageSize(len(body), props), field}
	// Decoding the bag again is slow, and the usual message cannot fail.
	if len(bag) > ingest.MaxBag || len(p.Properties) > 0 || !utf8.ValidString(p.Topic) || !utf8.ValidString(p.ContentType) {
		_, err = ingest.CheckBag(t.Bag)
	}
	return t, err
}

// content returns the content type and the encoding for a publication that lacks them. Routes can read a
// body only if its type is JSON and its encoding is known.
func (c Converter) content(p Publication) (contentType, encoding string) {
	if !c.Bridged {
		mayBeJSON := p.ContentType == "" || strings.EqualFold(p.ContentType, jsonType)
		if mayBeJSON && !slices.ContainsFunc(p.Properties, describesContent) && utf8.Valid(p.Payload) && isDocument(p.Payload) {
			return jsonType, "utf-8"
		}
		return "", ""
	}
	if i := index(p.Properties, typeKey); i >= 0 {
		contentType = p.Properties[i].Value
	}
	contentType = cmp.Or(p.ContentType, contentType, c.ContentType)
	if contentType == "" && isDocument(p.Payload) {
		contentType = jsonType
	}
	kind, parameters, _ := strings.Cut(strings.ToLower(contentType), ";")
	if strings.TrimSpace(kind) == jsonType && !strings.Contains(parameters, "charset") && utf8.Valid(p.Payload) {
		encoding = "utf-8"
	}
	return contentType, encoding
}

// isDocument reports whether a payload is one JSON object or array.
func isDocument(payload []byte) bool {
	text := bytes.TrimLeft(device.JSONText(payload), " \t\r\n")
	if !barevalue.StartsDocument(text) {
		return false
	}
	if jsonscan.Value(text, 0, 0) == len(text) { // several times faster than json.Valid, but gives up on deep nesting
		return true
	}
	text, _ = jsonscan.NullNonFinite(text)
	return json.Valid(text)
}

func describesContent(p ingest.Property) bool { return p.Key == typeKey || p.Key == encodingKey }

func index(props []ingest.Property, key string) int {
	return slices.IndexFunc(props, func(p ingest.Property) bool { return p.Key == key })
}

// withDefault appends a property unless the value is empty or props already has the key.
func withDefault(props []ingest.Property, key, value string) []ingest.Property {
	if value == "" || index(props, key) >= 0 {
		return props
	}
	return append(props, ingest.Property{Key: key, Value: value})
}
