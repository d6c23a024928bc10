package amqp

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Bounds of telemetry: messages of a link that may be under way, and the bytes of one with what
// AMQP adds to it. They bound batches, too, whose messages the hub takes one after the other. The C
// SDK fills a batch up to maxEncoded without counting the headers of its data sections, of 5 or 8
// bytes each: batchSlack is room for them.
const (
	telemetryCredit = 100
	maxEncoded      = ingest.MaxMessage + 64<<10
	batchSlack      = maxEncoded
)

// takeTelemetry hands a message or a batch to the hub.
func (d *deviceSession) takeTelemetry(del peer.Delivery) {
	if del.Format == codec.FormatBatch {
		d.takeBatch(del)
		return
	}
	m := codec.Message{Data: d.n.section[:0]}
	defer clear(d.n.section[:])
	if err := m.Read(slices.Clone(del.Payload)); err != nil {
		del.Settle(refused(fmt.Errorf("%w: %w", ingest.ErrInvalid, err)))
		return
	}
	one, err := telemetryMessage(&m)
	if err != nil {
		del.Settle(refused(err))
		return
	}
	d.n.s.metrics.received(1, len(one.Body))
	d.link.Publish(one, func(err error) { del.Settle(outcomeOf(err)) })
}

// outcomeOf is what the sender learns when the hub has answered.
func outcomeOf(err error) codec.State {
	if err != nil {
		return refused(err)
	}
	return accepted
}

var accepted = codec.State{Outcome: codec.Accepted}

// refused tells the sender why a message was not taken, in the words by which SDKs know whether to
// send it again.
func refused(err error) codec.State {
	return codec.State{Outcome: codec.Rejected, Error: condition(err)}
}

// condition maps an error of the hub to AMQP's (azure-iot-wire 4.5).
func condition(err error) *codec.Error {
	var e *codec.Error
	if errors.As(err, &e) {
		return e
	}
	c := peer.Internal
	switch {
	case errors.Is(err, ingest.ErrUnauthorized):
		c = peer.Unauthorized
	case errors.Is(err, ingest.ErrNotFound):
		c = peer.NotFound
	case errors.Is(err, ingest.ErrTooLarge):
		c = peer.TooLarge
	case errors.Is(err, ingest.ErrInvalid):
		c = peer.ArgumentError
	case errors.Is(err, ingest.ErrPrecondition):
		c = peer.PreconditionFailed
	case errors.Is(err, device.ErrQueueFull):
		c = peer.LimitExceeded
	case errors.Is(err, device.ErrBusy):
		c = peer.Throttled
	}
	return peer.Errorf(c, "%v", err)
}

// telemetryMessage is message with the bound on properties that telemetry has on every transport.
func telemetryMessage(m *codec.Message) (ingest.Message, error) {
	one, err := message(m)
	if err == nil && len(one.Bag) > ingest.MaxBag {
		return ingest.Message{}, fmt.Errorf("%w: the properties have %d bytes when encoded; at most %d are allowed; send large values in the body", ingest.ErrTooLarge, len(one.Bag), ingest.MaxBag)
	}
	return one, err
}

// message makes the hub's form of one of AMQP, whose memory its body may share.
func message(m *codec.Message) (ingest.Message, error) {
	body := m.Body()
	if m.HasValue {
		text, ok := m.Value.(string)
		raw, isBytes := m.Value.([]byte)
		if !ok && !isBytes {
			return ingest.Message{}, fmt.Errorf("%w: the message body must be binary data or a string", ingest.ErrInvalid)
		}
		body = append([]byte(text), raw...)
	}
	props, err := properties(m)
	if err != nil {
		return ingest.Message{}, err
	}
	if size := ingest.MessageSize(len(body), props); size > ingest.MaxMessage {
		return ingest.Message{}, fmt.Errorf("%w: the message has %d bytes of body and properties; at most %d are allowed", ingest.ErrTooLarge, size, ingest.MaxMessage)
	}
	return ingest.Message{Body: body, Bag: string(ingest.AppendBag(nil, props...))}, nil
}

// stamp is how times stand in a bag.
const stamp = "2006-01-02T15:04:05.0000000Z"

// properties are those of a message as the bag has them (azure-iot-wire 2.3, 4.3).
func properties(m *codec.Message) ([]ingest.Property, error) {
	var all []ingest.Property
	add := func(key, value string) {
		if key != "" && value != "" {
			all = append(all, ingest.Property{Key: key, Value: value})
		}
	}
	p := &m.Properties
	add("$.mid", idText(p.MessageID))
	add("$.cid", idText(p.CorrelationID))
	add("$.uid", binaryText(p.UserID))
	add("$.ct", string(p.ContentType))
	add("$.ce", string(p.ContentEncoding))
	if p.Expiry != 0 {
		add("$.exp", p.Expiry.Time().Format(stamp))
	}
	for _, a := range m.Annotations {
		name, _ := codec.Text(a.Key)
		switch name {
		case "iothub-interface-id":
			add("$.ifid", scalar(a.Value))
		case "dt-subject":
			add("$.sub", scalar(a.Value))
		case "Diagnostic-Id":
			add("$.diagid", scalar(a.Value))
		case "Correlation-Context":
			add("$.diagctx", scalar(a.Value))
		default:
			add(systemKeys[name], scalar(a.Value))
		}
	}
	var application []ingest.Property
	for _, a := range m.ApplicationProperties {
		key, ok := codec.Text(a.Key)
		if !ok || key == "" || strings.HasPrefix(key, "$.") {
			return nil, fmt.Errorf("%w: %.40q is not a valid application property name", ingest.ErrInvalid, key)
		}
		if system := systemKeys[key]; system != "" {
			add(system, scalar(a.Value))
		} else {
			application = append(application, ingest.Property{Key: key, Value: scalar(a.Value)})
		}
	}
	return append(all, application...), nil
}

// System properties that SDKs send and expect among the application's.
const (
	outputName    = "iothub-outputname"
	creationTime  = "iothub-creation-time-utc"
	messageSchema = "iothub-message-schema"
)

// systemKeys are their keys in a bag.
var systemKeys = map[string]string{outputName: "$.on", creationTime: "$.ctime", messageSchema: "$.schema"}

// idText is an id of whatever type as text: the same one comes as a string from one SDK and as a
// UUID from another.
func idText(v any) string {
	switch v := v.(type) {
	case codec.UUID:
		return v.String()
	case []byte:
		return binaryText(v)
	}
	return scalar(v)
}

func binaryText(b []byte) string {
	if utf8.Valid(b) {
		return string(b)
	}
	return base64.StdEncoding.EncodeToString(b)
}

// scalar writes a simple value as text.
func scalar(v any) string {
	if text, ok := codec.Text(v); ok {
		return text
	}
	if n, ok := codec.Integer(v); ok {
		return strconv.FormatInt(n, 10)
	}
	switch v := v.(type) {
	case nil:
		return ""
	case bool:
		return strconv.FormatBool(v)
	case uint64:
		return strconv.FormatUint(v, 10)
	case float32:
		return strconv.FormatFloat(float64(v), 'g', -1, 32)
	case float64:
		return strconv.FormatFloat(v, 'g', -1, 64)
	case codec.Char:
		return string(rune(v))
	case codec.Timestamp:
		return v.Time().Format(time.RFC3339Nano)
	case codec.UUID:
		return v.String()
	case []byte:
		return binaryText(v)
	}
	return fmt.Sprint(v)
}
