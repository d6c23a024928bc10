package amqp

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// maxBatch bounds the messages of a batch. The C SDK sends all that is queued as one batch and
// stops only at maxEncoded, where a message takes 10 bytes or more, so a lower bound would
// reject the backlog of a device that was offline.
const maxBatch = maxEncoded / 10

// takeBatch takes a batch, whose data sections hold a message each. The batch is accepted when
// all of it is in the log, and none of it is published if one message is bad.
//
// A batch of more than one part is decoded twice: first to check it, then part by part as the
// hub takes it. It may wait minutes for the device's rate, and decoded it is several times as
// large as on the wire.
func (d *deviceSession) takeBatch(del peer.Delivery) {
	count, err := countBatch(del.Payload)
	if err == nil && count > ingest.MaxPart {
		err = eachOfBatch(del.Payload, func(ingest.Message) error { return nil })
	}
	if err != nil {
		del.Settle(refused(err))
		return
	}
	parts := ingest.NewParts(func(err error) { del.Settle(outcomeOf(err)) })
	var part []ingest.Message
	parts.Finish(eachOfBatch(del.Payload, func(m ingest.Message) error {
		if part == nil {
			part = make([]ingest.Message, 0, min(count, ingest.MaxPart))
		}
		part = append(part, m)
		if count--; len(part) < cap(part) {
			return nil
		}
		if err := parts.Add(); err != nil {
			return err
		}
		d.n.s.metrics.received(len(part), copyBodies(part))
		d.link.PublishAll(part, parts.Finish)
		part = nil
		return nil
	}))
}

// copyBodies gives messages bodies of their own, since the hub keeps them and the payload of a
// delivery is only borrowed. It returns their size.
func copyBodies(messages []ingest.Message) (size int) {
	for i := range messages {
		size += len(messages[i].Body)
	}
	bodies := make([]byte, 0, size)
	for i := range messages {
		if m := &messages[i]; m.Body != nil {
			bodies = append(bodies, m.Body...)
			m.Body = slices.Clip(bodies[len(bodies)-len(m.Body):])
		}
	}
	return size
}

// countBatch returns the number of messages of a batch, or why it is refused as a whole.
func countBatch(payload []byte) (count int, err error) {
	if err := codec.EachData(payload, func([]byte) error { count++; return nil }); err != nil {
		return 0, fmt.Errorf("%w: %w", ingest.ErrInvalid, err)
	}
	if count > maxBatch {
		return 0, fmt.Errorf("%w: the batch has %d messages; at most %d are allowed; send several batches", ingest.ErrTooLarge, count, maxBatch)
	}
	return count, nil
}

// eachOfBatch decodes the messages of a batch, whose bodies may share the payload's memory, and
// stops at the first error.
func eachOfBatch(payload []byte, visit func(ingest.Message) error) error {
	var m codec.Message
	i := -1
	return codec.EachData(payload, func(data []byte) error {
		i++
		if err := m.Read(data); err != nil {
			return fmt.Errorf("%w: cannot decode message %d of the batch: %w", ingest.ErrInvalid, i, err)
		}
		one, err := telemetryMessage(&m)
		if err != nil {
			return fmt.Errorf("message %d of the batch is invalid: %w", i, err)
		}
		return visit(one)
	})
}
