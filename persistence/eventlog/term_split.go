package eventlog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

// A topic refuses a batch above its max.message.bytes. The refusal stores nothing and leaves the transaction
// open, so a term splits the batch, writes the parts in their order, and fills smaller batches from then on.
//
// Why not read the setting: it can change at any time, and the hub may lack the right to read it.

// tooLarge reports whether the log has refused a batch for its size.
func tooLarge(err error) bool {
	return errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.RecordListTooLarge)
}

// write is [transactionLog.write] for batches that may be too large for their topics.
func (t *Term) write(ctx context.Context, batches []*termBatch, last bool) error {
	for {
		partsWait := slices.ContainsFunc(batches, func(b *termBatch) bool { return b.rest != nil })
		err := t.log.write(ctx, batches, last && !partsWait)

		done := err == nil && !partsWait
		failed := err != nil && !tooLarge(err)
		if done || failed {
			return err
		}

		if batches, err = t.unwritten(batches); err != nil {
			return err
		}
	}
}

// unwritten returns the next batch of each partition that has records left after a write.
func (t *Term) unwritten(batches []*termBatch) (next []*termBatch, _ error) {
	for _, b := range batches {
		topic := b.partition.topic

		switch {
		case b.refusal != nil && b.batch.Count() == 1:
			// The record itself is too large.
			return nil, sinkError(topic.info.Name, b.refusal)

		case b.refusal != nil:
			b.refusal = nil
			topic.batchBytes.Store(min(topic.batchBytes.Load(), int32(b.batch.Size()/2)))

		case !b.stored:
			// The log may have this batch, and recognizes it only if it is sent again unchanged.
			next = append(next, b)
			continue

		case b.rest != nil:
			b = b.rest

		default:
			continue
		}

		for b.batch.Count() > 1 && b.batch.Size() > int(topic.batchBytes.Load()) {
			if err := t.halve(b); err != nil {
				return nil, err
			}
		}
		next = append(next, b)
	}
	return next, nil
}

// halve moves the second half of a batch's records to a new batch, which comes next in its partition.
func (t *Term) halve(b *termBatch) error {
	var first, second batch.Builder
	for r, err := range batch.Records(b.seal(noProducer, noProducer), int(t.options.MaxBatchBytes)) {
		if err != nil {
			return fmt.Errorf("internal error: cannot split a batch for topic %s: %w", b.partition.topic.info.Name, err)
		}

		half := &first
		if first.Count() == b.batch.Count()/2 {
			half = &second
		}
		half.AddPacked(r.Timestamp, r.Key, r.Value, r.Headers)
	}

	t.compress(&first)
	t.compress(&second)

	b.rest = &termBatch{partition: b.partition, batch: second, base: new(*b.base), rest: b.rest}
	b.batch = first
	b.base.rest = b.rest.base
	return nil
}

// batchBase says where the log has put a batch. Other producers may write between the parts of a split batch.
type batchBase struct {
	offset int64 // of the first record
	count  int32
	rest   *batchBase // of the next part, or nil
}

// offsetOf returns the offset of the record that had an index in the batch before any split.
func (b *batchBase) offsetOf(index int32) int64 {
	for index >= b.count {
		index -= b.count
		b = b.rest
	}
	return b.offset + int64(index)
}
