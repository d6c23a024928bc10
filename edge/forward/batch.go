package forward

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgebatch"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// maxExpiredTTLs bounds pending.Expired, which must fit into the state file.
const maxExpiredTTLs = 32

// draft is a batch that has not been recorded yet.
type draft struct {
	batch    pending
	messages []edgebatch.Message
	size     int      // of messages, as the batch format counts it
	full     bool     // the batch has reached a limit of size
	rest     position // of the queue after the batch

	expired, expiredBytes int64
}

// gather takes the oldest messages of a priority, up to limit bytes but at least one, without
// changing the queue. The draft has no messages if all that it has read had expired.
func (f *Forwarder) gather(ctx context.Context, priority, limit int) (*draft, error) {
	q := &f.queues[priority]
	d := &draft{batch: pending{Priority: priority}, rest: *q.position}
	b := &d.batch
	// Messages with the same TTL expire in order. Holding to that even if the clock moves on
	// meanwhile lets one offset for each TTL say which messages were left out.
	alive := map[time.Duration]bool{}
	err := q.take(ctx, &d.rest, func(r *eventlog.Record) bool {
		m := Decode(r)
		if !alive[m.TTL] && f.o.Clock.Expired(&m) {
			if d.expired == maxScan || len(b.Expired) == maxExpiredTTLs {
				return false
			}
			if len(d.messages) > 0 {
				if b.Expired == nil {
					b.Expired = map[int64]int64{}
				}
				b.Expired[int64(m.TTL/time.Second)] = m.Offset
			}
			d.expired, d.expiredBytes = d.expired+1, d.expiredBytes+Size(r)
			return true
		}
		correction := f.o.Clock.correction(m.Accepted)
		if len(d.messages) == 0 {
			b.From, b.Correction = m.Offset, correction
		} else if max(correction-b.Correction, b.Correction-correction) >= minJump {
			return false
		}
		out := outgoing(&m, b.Correction)
		if len(d.messages) > 0 && (d.size+out.Size() > limit || len(d.messages) == edgebatch.MaxMessages) {
			d.full = true
			return false
		}
		alive[m.TTL] = true
		d.messages, d.size = append(d.messages, out), d.size+out.Size()
		b.Messages, b.Bytes = b.Messages+1, b.Bytes+Size(r)
		return true
	})
	b.To = d.rest.Next
	return d, err
}

// outgoing returns a message as the hub gets it: with the time of its acceptance as $.ctime, unless
// the sender gave a creation time. A time that is still from before the clock was set is left out,
// so that the message does not claim to be decades old.
func outgoing(m *Message, correction int64) edgebatch.Message {
	out := edgebatch.Message{
		Offset: m.Offset, Device: m.Device, Module: m.Module, Generation: m.Generation,
		Auth: m.Auth, Model: m.Model, Bag: m.Bag, Body: m.Body,
	}
	if _, set := device.Bag(m.Bag).Property("$.ctime"); set {
		return out
	}
	created, set := device.Bag(m.Bag).Property("iothub-creation-time-utc") // some devices use this name
	if !set {
		ms := m.Accepted.UnixMilli() + correction
		if ms < earliestSet {
			return out
		}
		created = string(device.AppendTimestamp(make([]byte, 0, 32), time.UnixMilli(ms)))
	}
	out.Bag = string(ingest.AppendBag(append(make([]byte, 0, 128), m.Bag...), ingest.Property{Key: "$.ctime", Value: created}))
	return out
}

// nextBatch records a new batch of a priority on disk and returns the attempt to send it. It returns
// nil if it has only dropped expired messages.
func (f *Forwarder) nextBatch(ctx context.Context, priority int) (*attempt, error) {
	var d *draft
	var payload []byte
	// If the messages compress much worse than earlier ones, a second try takes fewer of them.
	for range 2 {
		var err error
		if d, err = f.gather(ctx, priority, f.pacer.limit()); err != nil {
			return nil, err
		}
		if len(d.messages) == 0 {
			break
		}
		d.batch.ID = edgebatch.NewID()
		if payload, err = f.encoder.Append(nil, &edgebatch.Batch{ID: d.batch.ID, Previous: f.state.Previous, Messages: d.messages}); err != nil {
			return nil, err
		}
		if f.pacer.fits(d.size, len(payload)) || len(d.messages) == 1 {
			break
		}
	}
	q := &f.queues[priority]
	*q.position, q.expires, f.unsaved = d.rest, time.Time{}, true
	f.drop(ReasonExpired, d.expired, d.expiredBytes)
	if q.Messages > 0 {
		f.planSweep()
	}
	if len(d.messages) == 0 {
		return nil, nil
	}
	batch := d.batch // a pointer into the draft would keep the messages in memory
	f.state.Batch = &batch
	return &attempt{payload: payload, full: d.full}, f.save()
}

// repeat returns the pending batch, encoded as a repeat. It returns nil if the batch is lost.
func (f *Forwarder) repeat(ctx context.Context) ([]byte, error) {
	b := f.state.Batch
	if b.Copied {
		return f.readCopy()
	}
	batch := edgebatch.Batch{ID: b.ID, Previous: f.state.Previous, Repeat: true}
	err := f.o.Log.ScanRange(ctx, f.queues[b.Priority].topic, 0, b.From, b.To, func(r *eventlog.Record) error {
		m := Decode(r)
		if last, some := b.Expired[int64(m.TTL/time.Second)]; !some || m.Offset > last {
			batch.Messages = append(batch.Messages, outgoing(&m, b.Correction))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return f.encoder.Append(nil, &batch)
}

func (f *Forwarder) batchPath() string { return filepath.Join(f.o.Dir, "batch") }

// copyBatch moves the pending batch to a file if later messages of its priority were dropped. A topic
// can only be cut at its front, so the batch would keep those messages on disk for a whole outage.
func (f *Forwarder) copyBatch(ctx context.Context) error {
	b := f.state.Batch
	if b == nil || b.Copied || f.queues[b.Priority].Next == b.To {
		return nil
	}
	// The saved state may still refer to the copy of an earlier batch.
	if err := f.save(); err != nil {
		return err
	}
	payload, err := f.repeat(ctx)
	if err != nil {
		return err
	}
	if err := wholefile.Write(f.batchPath(), payload, 0o600); err != nil {
		return err
	}
	if dir, err := os.Open(f.o.Dir); err == nil {
		_ = dir.Sync() // Windows cannot sync a directory
		dir.Close()
	}
	b.Copied, f.unsaved = true, true
	return nil
}

// readCopy returns the file that copyBatch wrote. If the file is missing or damaged, it gives up the
// batch and returns nil, because all later messages would wait for ever.
func (f *Forwarder) readCopy() ([]byte, error) {
	b := f.state.Batch
	payload, err := os.ReadFile(f.batchPath())
	if err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	if err == nil {
		var stored *edgebatch.Batch
		if stored, err = edgebatch.Decode(payload); err == nil && stored.ID != b.ID {
			err = fmt.Errorf("the gateway's file for the next batch of messages to forward contains an unexpected batch (ID %s)", stored.ID)
		}
	}
	if err == nil {
		return payload, nil
	}
	f.o.Logger.Error("cannot read the batch that the hub has not confirmed; its messages may be lost; check the disk", "file", f.batchPath(), "messages", b.Messages, "err", err)
	f.state.Previous, f.state.Batch = b.ID, nil
	f.drop(ReasonDamaged, b.Messages, 0)
	return nil, nil
}
