package amqp

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// appendEvent writes a message as the built-in endpoint of Azure IoT Hub has them
// (azure-iot-wire 9.4) from a record, whose headers have the same names (docs/internals/formats/messages.md).
func appendEvent(b []byte, e *Event) []byte {
	annotations := codec.BeginAnnotations(b)
	var p codec.Properties
	others := 0 // headers that are application properties
	for i := range e.Headers {
		key, value := e.Headers[i].Key, e.Headers[i].Value
		switch placeOf(key) {
		case isAnnotation:
			annotations.Text(key, value)
		case isEnqueued:
			if ms, err := strconv.ParseInt(string(value), 10, 64); err == nil {
				annotations.Time(key, codec.Timestamp(ms))
			}
		case isProperty:
			setProperty(&p, key, string(value))
		default:
			others++
		}
	}
	var digits [20]byte
	annotations.Long("x-opt-sequence-number", e.Number)
	annotations.Text("x-opt-offset", strconv.AppendInt(digits[:0], e.Offset, 10))
	annotations.Time("x-opt-enqueued-time", codec.TimestampOf(e.Enqueued))
	annotations.Text("x-opt-partition-key", e.Key)
	b = p.Append(annotations.End())
	if others > 0 {
		properties := codec.BeginApplicationProperties(b)
		previous := ""
		for _, h := range e.Headers {
			if placeOf(h.Key) != isApplicationProperty {
				continue
			}
			// Some properties have two headers, with and without the prefix, and a map has each key once.
			name, prefixed := strings.CutPrefix(h.Key, "app:")
			if !prefixed || name != previous {
				properties.Text(name, h.Value)
			}
			previous = name
		}
		b = properties.End()
	}
	return codec.AppendData(b, e.Body)
}

// Where the headers of a record stand in a message.
const (
	isApplicationProperty = iota
	isAnnotation
	isEnqueued // an annotation that is a time
	isProperty
)

func placeOf(header string) int {
	switch header {
	case "message-id", "correlation-id", "user-id", "to", "content-type", "content-encoding", "absolute-expiry-time":
		return isProperty
	case "iothub-enqueuedtime":
		return isEnqueued
	case "iothub-message-source", "iothub-creation-time-utc", "iothub-interface-id", "dt-dataschema", "dt-subject":
		return isAnnotation
	}
	if strings.HasPrefix(header, "iothub-connection-") {
		return isAnnotation
	}
	return isApplicationProperty
}

func setProperty(p *codec.Properties, header, value string) {
	switch header {
	case "message-id":
		p.MessageID = value
	case "correlation-id":
		p.CorrelationID = value
	case "user-id":
		p.UserID = []byte(value)
	case "to":
		p.To = value
	case "content-type":
		p.ContentType = codec.Symbol(value)
	case "content-encoding":
		p.ContentEncoding = codec.Symbol(value)
	case "absolute-expiry-time":
		if t, err := time.Parse(time.RFC3339Nano, value); err == nil {
			p.Expiry = codec.TimestampOf(t)
		}
	}
}

// newestFields tell which event of a partition came last, for readers that watch how far they are behind.
func newestFields[K string | codec.Symbol](newest NewestEvent) codec.Map {
	return codec.Map{
		{Key: K("last_enqueued_sequence_number"), Value: newest.Number},
		{Key: K("last_enqueued_offset"), Value: strconv.FormatInt(newest.Offset, 10)},
		{Key: K("last_enqueued_time_utc"), Value: codec.TimestampOf(newest.Enqueued)},
	}
}

// described is an answer of the node $management; value is what was asked for, nil if e says why it can't be told.
func described(status int32, e *codec.Error, value codec.Map) *codec.Message {
	m := &codec.Message{ApplicationProperties: codec.Map{{Key: "status-code", Value: status}, {Key: "statusCode", Value: status}}, Value: value, HasValue: true}
	words := "OK"
	if e != nil {
		words, m.Value = e.Description, codec.Map{}
		m.ApplicationProperties = append(m.ApplicationProperties, codec.Pair{Key: "error-condition", Value: e.Condition})
	}
	m.ApplicationProperties = append(m.ApplicationProperties, codec.Pair{Key: "status-description", Value: words})
	return m
}

// Conditions that clients of Event Hubs know; after the second they try again.
const (
	outOfRange codec.Symbol = "com.microsoft:argument-out-of-range"
	serverBusy codec.Symbol = "com.microsoft:server-busy"
)

// noEventHub begins as Azure's error does, by which the client for Node knows that another try won't help.
func noEventHub(name, hub string) *codec.Error {
	return peer.Errorf(peer.NotFound, "The messaging entity '%.200s' could not be found. The event hub is %s.", name, hub)
}

func noPartition(name string) *codec.Error {
	return peer.Errorf(outOfRange, "partition %.40s does not exist", name)
}

// describeEvents answers a request to the node $management: READ of the hub or of a partition.
func describeEvents(ctx context.Context, events Events, m *codec.Message) *codec.Message {
	property := func(name string) string { return scalar(m.ApplicationProperties.Get(name)) }
	h, err := events.Hub(ctx)
	if err != nil {
		return described(503, peer.Errorf(serverBusy, "%v", err), nil)
	}
	name := property("name")
	switch {
	case property("operation") != "READ":
		return described(400, peer.Errorf(peer.ArgumentError, "the management operation must be READ"), nil)
	case !strings.EqualFold(name, h.Name):
		return described(404, noEventHub(name, h.Name), nil)
	case property("type") == "com.microsoft:eventhub":
		ids := make([]string, h.Partitions)
		for i := range ids {
			ids[i] = strconv.Itoa(i)
		}
		return described(200, nil, codec.Map{
			{Key: "name", Value: h.Name}, {Key: "type", Value: "com.microsoft:eventhub"}, {Key: "created_at", Value: codec.TimestampOf(h.Created)},
			{Key: "partition_count", Value: int32(h.Partitions)}, {Key: "partition_ids", Value: ids},
			{Key: "georeplication_factor", Value: int32(1)}, // the client for Go takes no answer without it
		})
	case property("type") == "com.microsoft:partition":
		n, err := strconv.ParseInt(property("partition"), 10, 32)
		if err != nil || n < 0 || int(n) >= h.Partitions {
			return described(400, noPartition(property("partition")), nil)
		}
		p, err := events.Partition(ctx, int32(n))
		if err != nil {
			return described(503, peer.Errorf(serverBusy, "%v", err), nil)
		}
		empty := p.Newest.Offset < 0
		if empty && p.Newest.Number >= 0 {
			// As in Event Hubs, the offset of a partition that has had events does not fall back below
			// the checkpoints of its readers: the next event comes after this offset.
			p.Newest.Offset = p.End - 1
		}
		return described(200, nil, append(codec.Map{
			{Key: "name", Value: h.Name}, {Key: "type", Value: "com.microsoft:partition"}, {Key: "partition", Value: strconv.Itoa(int(n))},
			{Key: "begin_sequence_number", Value: p.First}, {Key: "is_partition_empty", Value: empty},
		}, newestFields[string](p.Newest)...))
	}
	return described(400, peer.Errorf(peer.ArgumentError, "the entity type must be com.microsoft:eventhub or com.microsoft:partition"), nil)
}
