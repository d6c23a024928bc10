package amqp

import (
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestTheHubIsDescribedWithAllThatClientsInsistOn(t *testing.T) {
	request := codec.Message{ApplicationProperties: codec.Map{{Key: "operation", Value: "READ"}, {Key: "name", Value: "hub"}, {Key: "type", Value: "com.microsoft:eventhub"}}}
	hub := describeEvents(t.Context(), fakeEvents{}, &request).Value.(codec.Map)
	for key, want := range map[string]any{"name": "hub", "partition_count": int32(1), "georeplication_factor": int32(1)} {
		if got := hub.Get(key); got != want {
			t.Errorf("%s is %#v, want %#v", key, got, want)
		}
	}
}
