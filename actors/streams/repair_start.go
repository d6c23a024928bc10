package streams

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// missedInput reports whether the core's partition has input before an offset that has arrived since a
// time. If the log does not answer, it reports true, which costs only a needless repair.
func (c *pipelinesCore) missedInput(before int64, since windows.Tick) bool {
	rn, topic := c.runner, c.source.topic
	if before == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(rn.ctx, missedInputTimeout)
	defer cancel()
	from, err := rn.Log.OffsetsSince(ctx, topic, time.UnixMilli(max(since.Millis(), 0)))
	if err != nil {
		return true
	}
	r, err := rn.Log.LastMatch(ctx, topic, c.partition, from[c.partition], before, func(r *eventlog.Record) bool {
		return topic != rn.Topics.DeviceLog || !slices.ContainsFunc(r.Headers, func(h eventlog.Header) bool {
			return h.Key == device.HeaderKind && string(h.Value) != device.KindTelemetry
		})
	})
	return r != nil || err != nil
}

// missedInputTimeout is short, because the core's other pipelines wait meanwhile.
const missedInputTimeout = 2 * time.Second
