package twinfeed

import (
	"context"
	"errors"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// gap is a range of offsets in the device log that the twin history does not cover.
type gap struct{ from, to int64 }

var errFoundMessage = errors.New("found a message")

// mayHaveMessages reports false if the gap has only records that queries skip, such as the records
// with which a restored log begins. A gap that cannot be read may have messages.
func (g gap) mayHaveMessages(ctx context.Context, log *eventlog.Log, deviceLog string, partition int32) bool {
	return log.ReadRange(ctx, deviceLog, partition, g.from, g.to, func(r *eventlog.Record) error {
		for _, h := range r.Headers {
			if h.Key == device.HeaderKind && len(h.Value) > 0 && string(h.Value) != device.KindTelemetry {
				return nil
			}
		}
		return errFoundMessage
	}) != nil
}

// reportGap logs and counts a gap that a reader has just met, if the gap affects any query.
func (k *Keeper) reportGap(ctx context.Context, partition int32, g gap) {
	if !g.mayHaveMessages(ctx, k.group.Log, k.group.Topics.DeviceLog, partition) || ctx.Err() != nil {
		return
	}
	k.metrics.inexact.Inc()
	k.group.Logger.Warn("the twin history does not cover some messages, so queries see the twins of a later time for them",
		"topic", k.topic.Name, "partition", partition, "from_offset", g.from, "to_offset", g.to)
}
