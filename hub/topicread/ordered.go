package topicread

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/persistence/eventlog"
)

// partitionHead is the next record of a partition in a merge.
type partitionHead struct {
	partition int32
	cursor    *eventlog.Cursor
	record    *eventlog.Record
}

// readByTime hands out the records from g.next on, merging the partitions by the time of their
// records. Each partition keeps its own order, so a client can continue from the offsets it has seen.
func (g *topicReading) readByTime(ctx context.Context, offsets map[int32]eventlog.Range) error {
	var heads []partitionHead // the oldest last
	advance := func(h partitionHead) (err error) {
		if h.record, err = g.peek(ctx, h, offsets[h.partition].Stable); h.record == nil {
			return err
		}
		at, _ := slices.BinarySearchFunc(heads, h, func(a, b partitionHead) int {
			return cmp.Or(b.record.Timestamp.Compare(a.record.Timestamp), cmp.Compare(b.partition, a.partition))
		})
		heads = slices.Insert(heads, at, h)
		h.cursor.MoveTo(h.record.Offset + 1)
		return nil
	}
	for p, from := range g.next {
		cursor := g.t.Log.NewCursor(g.r.Topic, p, from)
		defer cursor.Close()
		if err := advance(partitionHead{partition: p, cursor: cursor}); err != nil {
			return err
		}
	}
	for len(heads) > 0 {
		h := heads[len(heads)-1]
		heads = heads[:len(heads)-1]
		if out := g.fill(h.partition, h.record); g.wanted(out) {
			if err := g.out(out); err != nil {
				return err
			}
		}
		if err := advance(h); err != nil {
			return err
		}
	}
	return nil
}

// peek returns a partition's next record before end, or nil. If retention has overtaken the cursor, it
// goes on with the oldest record.
func (g *topicReading) peek(ctx context.Context, h partitionHead, end int64) (*eventlog.Record, error) {
	r, err := h.cursor.Peek(ctx, end)
	if !errors.Is(err, eventlog.ErrOffsetOutOfRange) {
		return r, err
	}
	offsets, err := g.t.offsets(ctx, g.r.Topic)
	if err != nil {
		return nil, err
	}
	h.cursor.MoveTo(offsets[h.partition].Start)
	return h.cursor.Peek(ctx, end)
}
