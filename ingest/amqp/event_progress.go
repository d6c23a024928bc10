package amqp

import (
	"context"
	"sync/atomic"
)

// eventProgress records how far a link has read its partition, so that a drain can tell when the
// link has sent all events that were waiting.
type eventProgress struct {
	next  atomic.Int64 // the link is done with all events before this offset
	moved signal
}

func newEventProgress(from int64) *eventProgress {
	p := &eventProgress{moved: newSignal()}
	p.next.Store(from)
	return p
}

// passed records that the event at an offset was sent or skipped.
func (p *eventProgress) passed(offset int64) {
	p.next.Store(offset + 1)
	p.moved.raise()
}

// awaitEnd waits until the link has passed the event that is now the newest of the partition. It
// asks the log for that event, because the node's own copy of the partition's end may lag.
func (p *eventProgress) awaitEnd(ctx context.Context, events Events, partition int32) {
	end, err := events.Partition(ctx, partition)
	for err == nil && p.next.Load() <= end.Newest.Offset {
		select {
		case <-p.moved:
		case <-ctx.Done():
			return
		}
	}
}
