package eventlog

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

const (
	// A fetch of VisitRange asks for visitRecordBytes for each remaining offset, up to visitBytes.
	visitBytes       = 512 << 10
	visitRecordBytes = 1 << 10
	usualRecordBytes = 128 // of a compressed message
	visitStep        = 128
)

// VisitRange is [Log.ScanRange] without a copy of each record: a record and its headers are valid
// only during the call of visit, whereas the bytes of keys and values may be kept. It holds one
// fetch outside the budget of the cursors, so the caller must limit the number of concurrent calls.
// With the embedded log, the error is ErrNoTopic if the topic now has another ID.
func (l *Log) VisitRange(ctx context.Context, topic TopicInfo, partition int32, from, to int64, visit func(*Record) error) error {
	return l.visitRange(ctx, topic, partition, from, to, nil, visit)
}

// SkimRange is [Log.VisitRange] for a caller that keeps nothing: later records overwrite the bytes of keys
// and values too. A long range then leaves almost no garbage.
func (l *Log) SkimRange(ctx context.Context, topic TopicInfo, partition int32, from, to int64, visit func(*Record) error) error {
	memory, ok := l.skimMemory.Get().(*skimMemory)
	if !ok {
		memory = &skimMemory{fetched: make([]byte, visitBytes)}
	}
	defer l.skimMemory.Put(memory)
	return l.visitRange(ctx, topic, partition, from, to, memory, visit)
}

// skimMemory is what each fetch and each compressed batch of [Log.SkimRange] overwrite.
type skimMemory struct {
	fetched  []byte
	unpacker batch.Unpacker
}

// visitRange gives keys and values new memory if reused is nil.
func (l *Log) visitRange(ctx context.Context, topic TopicInfo, partition int32, from, to int64, reused *skimMemory, visit func(*Record) error) error {
	c := l.NewCursor(topic.Name, partition, from)
	c.topicID = topic.ID
	var piece Piece
	for c.position < to {
		if err := ctx.Err(); err != nil {
			return err
		}
		most := int(min(to-c.position, visitBytes/visitRecordBytes)) * visitRecordBytes
		if reused != nil {
			c.buffer = reused.fetched
		} else if !l.Remote() {
			c.buffer = fetchBuffer(int(min(to-c.position, visitBytes))*usualRecordBytes, most)
		}
		b, err := c.fetch(ctx, most)
		if err == nil && to > b.High {
			err = fmt.Errorf("cannot read further, because the partition ends at offset %d%.0w", b.High, ErrOffsetOutOfRange)
		}
		if err != nil && (ctx.Err() != nil || !passingFetchError(err)) {
			return fmt.Errorf("cannot read topic %s partition %d at offset %d (reading up to offset %d): %w", topic.Name, partition, c.position, to, readError(err))
		}
		if err != nil || b.Next == c.position {
			pause.For(ctx, metadataMinAge)
			continue
		}
		if reused != nil {
			b.packed.unpacker = &reused.unpacker
		}
		if err := b.visitBefore(to, &piece, visit); err != nil {
			return err
		}
		c.position = b.Next
	}
	return nil
}

// visitBefore calls visit with the records of the batch that lie before an offset.
func (b *Batch) visitBefore(to int64, piece *Piece, visit func(*Record) error) error {
	for {
		records, err := b.Take(piece, visitStep)
		if err != nil || len(records) == 0 {
			return err
		}
		for _, r := range records {
			if r.Offset >= to {
				return nil
			}
			if err := visit(r); err != nil {
				return err
			}
		}
	}
}
