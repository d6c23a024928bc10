package devices

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// maxFeedbackBatch is how much feedback a service gets at a time.
const maxFeedbackBatch = 64

// feedbackItem is feedback that waits for a service.
type feedbackItem struct {
	delivery
	device.Feedback
}

func (f *feedbackItem) owner() string { return f.DeviceID }

type feedbackQueue = notices[feedbackItem, *feedbackItem]

func newFeedbackItem(offset int64, i int, now time.Time, f device.Feedback, ttl time.Duration) feedbackItem {
	return feedbackItem{delivery{seq: offset<<7 | int64(i), expires: now.Add(ttl)}, f}
}

// feedbackRecord handles a record by which a service reads or settles feedback.
func (d *Core) feedbackRecord(r *partition.Record) error {
	return d.noticeRecord(r, func(now time.Time, lock string) partition.Reply {
		b := &device.FeedbackBatch{Lock: lock}
		feedbackOf(d).receive(now, lock, maxFeedbackBatch, func(f *feedbackItem) {
			if len(b.Records) == 0 {
				b.Enqueued = f.Ended
			}
			b.Records = append(b.Records, f.Feedback)
		})
		if len(b.Records) == 0 {
			b = nil
		}
		return partition.Reply{Feedback: b}
	}, feedbackOf(d).settle)
}

// FeedbackOf returns the device under which a record must be appended to read
// the oldest feedback, or with a lock to settle what is under it.
func (d *Core) FeedbackOf(now windows.Tick, lock string) (deviceID string, ok bool) {
	return feedbackOf(d).of(now.Time(), lock)
}

// feedbackFormat is the version of a stored item.
const feedbackFormat = 2

// append writes an item (docs/internals/formats/device-state.md).
func (f *feedbackItem) append(dst []byte) []byte {
	dst = appendTexts(append(dst, feedbackFormat), string(f.End), f.MessageID, f.DeviceID, f.GenerationID, f.lock)
	return f.appendEnd(binary.AppendVarint(dst, int64(windows.TickOf(f.Ended))))
}

func decodeFeedback(seq int64, b []byte) (f feedbackItem, err error) {
	if len(b) == 0 || b[0] != feedbackFormat {
		return f, fmt.Errorf("%w: delivery feedback record %d has an unknown format version", partition.ErrCorrupt, seq)
	}
	f.seq = seq
	var end string
	b, ok := cutTexts(b[1:], &end, &f.MessageID, &f.DeviceID, &f.GenerationID, &f.lock)
	if ok {
		f.Ended, b, ok = cutTime(b)
	}
	if !ok || !f.readEnd(b) {
		return f, fmt.Errorf("%w: cannot decode delivery feedback record %d", partition.ErrCorrupt, seq)
	}
	f.End = device.CommandEnd(end)
	return f, nil
}
