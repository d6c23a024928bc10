package amqp

import (
	"context"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// emptyEvents has a partition without events that begins at an offset.
type emptyEvents struct {
	fakeEvents
	start int64
}

func (e emptyEvents) Partition(context.Context, int32) (EventPartition, error) {
	return EventPartition{Start: e.start, End: e.start, First: e.start, Newest: NewestEvent{Offset: -1, Number: e.start - 1}}, nil
}

func TestTheNumbersOfAnEmptyPartitionStayAboveOldCheckpoints(t *testing.T) {
	for _, start := range []int64{0, 1 << 50} {
		answer := describeEvents(t.Context(), emptyEvents{start: start}, &codec.Message{ApplicationProperties: codec.Map{
			{Key: "operation", Value: "READ"}, {Key: "name", Value: "hub"}, {Key: "type", Value: "com.microsoft:partition"}, {Key: "partition", Value: "0"},
		}})
		got, _ := answer.Value.(codec.Map)
		if got.Get("is_partition_empty") != true || got.Get("begin_sequence_number") != start || got.Get("last_enqueued_sequence_number") != start-1 {
			t.Errorf("an empty partition at %d: %v", start, got)
		}
	}
}
