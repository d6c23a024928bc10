package device

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
)

// maxCommandBag bounds the encoded properties, which travel in an MQTT topic.
const maxCommandBag = 7 << 10

// CommandMessage is a cloud-to-device message as its sender describes it. Empty fields are left out.
type CommandMessage struct {
	Body                             []byte
	MessageID, CorrelationID, UserID string
	ContentType, ContentEncoding     string
	Topic                            string // see Command
	Ack                              Ack
	Expires                          *time.Time
	Properties                       map[string]string // application properties
}

// To builds the request that queues the message for a device or module, with the message's
// property bag (azure-iot-wire 2.3). The error wraps ErrArgument or ErrTooLarge.
func (m *CommandMessage) To(ref Ref) (NewCommand, error) {
	c := NewCommand{DeviceID: ref.Device, ModuleID: ref.Module, MessageID: m.MessageID, Topic: m.Topic, Ack: m.Ack, Size: len(m.Body) + len(m.Topic), Content: Content{Body: m.Body}}
	var bag []string
	add := func(key, value string, name int) {
		c.Size += name + len(value)
		bag = append(bag, escapeBag(key)+"="+escapeBag(value))
	}
	if m.Expires != nil {
		c.Expires = m.Expires.UTC()
		add("$.exp", c.Expires.Format("2006-01-02T15:04:05.0000000Z"), 0)
	}
	for _, p := range [...]struct{ key, value string }{
		{"$.mid", m.MessageID}, {"$.cid", m.CorrelationID}, {"$.uid", m.UserID},
		{"$.ct", m.ContentType}, {"$.ce", m.ContentEncoding},
	} {
		if p.value != "" {
			add(p.key, p.value, 0)
		}
	}
	if c.Ack != AckNone {
		add("iothub-ack", c.Ack.String(), len("iothub-ack"))
	}
	for _, k := range slices.Sorted(maps.Keys(m.Properties)) {
		if k == "" || strings.HasPrefix(k, "$.") || strings.EqualFold(k, "iothub-ack") {
			return c, fmt.Errorf("%w: %.40q is not a valid application property name", ErrArgument, k)
		}
		add(k, m.Properties[k], len(k))
	}
	c.Bag = strings.Join(bag, "&")
	if err := c.TakeTopicProperty(); err != nil {
		return c, err
	}
	if len(c.Bag) > maxCommandBag {
		return c, fmt.Errorf("%w: the properties have %d bytes when encoded; at most %d are allowed", ErrTooLarge, len(c.Bag), maxCommandBag)
	}
	return c, c.Validate()
}

// CommandInput is the JSON form of a cloud-to-device message in the admin API and in a job.
type CommandInput struct {
	Body            string            `json:"body"`
	BodyBase64      string            `json:"bodyBase64"`
	MessageID       string            `json:"messageId"`
	CorrelationID   string            `json:"correlationId"`
	UserID          string            `json:"userId"`
	ContentType     string            `json:"contentType"`
	ContentEncoding string            `json:"contentEncoding"`
	Ack             string            `json:"ack"`
	Expiry          *time.Time        `json:"expiry"`
	Properties      map[string]string `json:"properties"`
	Topic           string            `json:"mqttTopic,omitempty"`
}

// To builds the request that queues the message for a device or module. The error wraps
// ErrArgument or ErrTooLarge.
func (in *CommandInput) To(ref Ref) (none NewCommand, err error) {
	m := CommandMessage{
		Body: []byte(in.Body), MessageID: in.MessageID, CorrelationID: in.CorrelationID, UserID: in.UserID,
		ContentType: in.ContentType, ContentEncoding: in.ContentEncoding, Expires: in.Expiry, Properties: in.Properties,
		Topic: in.Topic,
	}
	if in.BodyBase64 != "" {
		if in.Body != "" {
			return none, fmt.Errorf("%w: the fields body and bodyBase64 cannot be used together", ErrArgument)
		}
		if m.Body, err = base64.StdEncoding.DecodeString(in.BodyBase64); err != nil {
			return none, fmt.Errorf("%w: bodyBase64 is not valid base64", ErrArgument)
		}
	}
	if m.Ack, err = ParseAck(in.Ack); err != nil {
		return none, err
	}
	return m.To(ref)
}

func escapeBag(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }
