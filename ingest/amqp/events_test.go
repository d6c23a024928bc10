package amqp

import (
	"reflect"
	"testing"
	"time"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestReadersBeginWhereTheirFilterSays(t *testing.T) {
	at := time.UnixMilli(1_700_000_000_000)
	for filter, want := range map[string]position{
		"": {}, "amqp.annotation.x-opt-offset > '-1'": {}, "amqp.annotation.x-opt-offset > '41'": {offset: 42}, "amqp.annotation.x-opt-offset >= '41'": {offset: 41},
		"amqp.annotation.x-opt-offset > '@latest'":                    {latest: true},
		"amqp.annotation.x-opt-sequence-number > 7":                   {number: 8},
		"amqp.annotation.x-opt-enqueued-time >= '1700000000000'":      {since: at},
		"amqp.annotation.x-opt-enqueuedtimeutc > '1699999999999'":     {since: at},
		" amqp.annotation.x-opt-enqueued-time   >   '1699999999999' ": {since: at},
	} {
		for _, descriptor := range []any{codec.Symbol(selectorName), uint64(selectorCode)} {
			s := &codec.Source{}
			if filter != "" {
				s.Filter = codec.Map{{Key: codec.Symbol(selectorName), Value: &codec.Described{Descriptor: descriptor, Value: filter}}}
			}
			if got, err := startOf(s); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%q: %+v, %v", filter, got, err)
			}
		}
	}
	for _, filter := range []string{"temperature > 5", "amqp.annotation.x-opt-offset > 'soon'", "amqp.annotation.x-opt-partition-key > '1'"} {
		s := &codec.Source{Filter: codec.Map{{Key: codec.Symbol("f"), Value: &codec.Described{Descriptor: codec.Symbol(selectorName), Value: filter}}}}
		if got, err := startOf(s); err == nil {
			t.Errorf("%q: %+v", filter, got)
		}
	}
}

func TestPlacesOfEvents(t *testing.T) {
	for address, want := range map[string]bool{
		"gemello/ConsumerGroups/$Default/Partitions/3": true, "/gemello/consumergroups/$Default/partitions/3": true,
		"amqps://hub/gemello/ConsumerGroups/$Default/Partitions/3": true, "gemello/ConsumerGroups/$Default/Partitions/x": false, "gemello/$management": false,
	} {
		if group, partition, ok := eventsPlace(address); ok != want || ok && (group != "$Default" || partition != 3) {
			t.Errorf("%s: %s, %d, %v", address, group, partition, ok)
		}
	}
}

func TestEventsAreThoseOfTheBuiltInEndpoint(t *testing.T) {
	m, err := codec.ReadMessage(appendEvent(nil, &Event{Offset: 9, Number: 7, Enqueued: time.UnixMilli(5), Key: []byte("d1"), Body: []byte("{}"), Headers: []EventHeader{
		{"iothub-connection-device-id", []byte("d1")}, {"iothub-enqueuedtime", []byte("4")}, {"iothub-message-source", []byte("Telemetry")},
		{"message-id", []byte("m")}, {"content-type", []byte("application/json")}, {"app:to", []byte("x")}, {"room", []byte("b")},
	}}))
	if err != nil {
		t.Fatal(err)
	}
	want := codec.Map{
		{Key: codec.Symbol("iothub-connection-device-id"), Value: "d1"}, {Key: codec.Symbol("iothub-enqueuedtime"), Value: codec.Timestamp(4)}, {Key: codec.Symbol("iothub-message-source"), Value: "Telemetry"},
		{Key: codec.Symbol("x-opt-sequence-number"), Value: int64(7)}, {Key: codec.Symbol("x-opt-offset"), Value: "9"}, {Key: codec.Symbol("x-opt-enqueued-time"), Value: codec.Timestamp(5)}, {Key: codec.Symbol("x-opt-partition-key"), Value: "d1"},
	}
	if !reflect.DeepEqual(m.Annotations, want) || m.Properties.MessageID != "m" || m.Properties.ContentType != "application/json" || string(m.Body()) != "{}" {
		t.Errorf("%+v", m)
	}
	if want := (codec.Map{{Key: "to", Value: "x"}, {Key: "room", Value: "b"}}); !reflect.DeepEqual(m.ApplicationProperties, want) {
		t.Errorf("application properties %v", m.ApplicationProperties)
	}
}
