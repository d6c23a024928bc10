package intake

import (
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
)

// Clock compares the newest time in a message with the message's arrival. It only informs: a slow upload
// looks like a clock that is behind, so the hub never corrects a time by the offset.
type Clock struct {
	OffsetMs int64     `json:"offsetMs"` // positive if the device is ahead
	Arrival  time.Time `json:"arrival"`
}

// String describes the offset. It is empty for the zero Clock.
func (c Clock) String() string {
	if c.Arrival.IsZero() {
		return ""
	}
	offset, side := c.Arrival.Sub(time.UnixMilli(c.Arrival.UnixMilli()+c.OffsetMs)), " behind" // Sub does not overflow
	if c.OffsetMs > 0 {
		side = " ahead"
	}
	return duration.Rough(offset.Abs()) + side + ", in the message of " + c.Arrival.Format(time.RFC3339)
}

// Clock describes the last message with a time that this node has received from a sender, or is zero.
func (in *Intake) Clock(ref device.Ref) Clock {
	h := &in.senders.shards[max(in.o.Twins.PartitionOf(ref.Device), 0)]
	h.mu.Lock()
	defer h.mu.Unlock()
	if s := h.byKey[ref.Key()]; s != nil && s.clockSeen.Load() != 0 {
		return Clock{s.clockOffset.Load(), time.UnixMilli(s.clockSeen.Load()).UTC()}
	}
	return Clock{}
}
