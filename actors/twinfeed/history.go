package twinfeed

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/persistence/eventlog"
)

// history reads one partition of the history topic, in order or by binary search.
type history struct {
	log       *eventlog.Log
	topic     string
	partition int32

	cursor *eventlog.Cursor // nil before the first moveTo
	end    int64            // an offset that the topic is known to have reached
	seq    uint64           // of the record before the cursor; 0: unknown
	next   *entry           // the record at the cursor, if it has been read
}

// entry is a record of the history with its place in the topic.
type entry struct {
	twinhistory.Record
	key    []byte
	offset int64
	time   time.Time
}

var errMissing = errors.New("records have been deleted from the twin history (the topic of twin changes that pipelines read)")

func (h *history) close() {
	if h.cursor != nil {
		h.cursor.Close()
	}
}

// moveTo puts the cursor at an offset, after the record with a seq.
func (h *history) moveTo(offset int64, seq uint64) {
	h.close() // a cursor belongs to one topic, which may have been created again
	h.cursor, h.end, h.seq, h.next = h.log.NewCursor(h.topic, h.partition, offset), offset, seq, nil
}

// peek returns the record at the cursor, or nil if all records that the head counts have been read.
func (h *history) peek(ctx context.Context, committed *head) (*entry, error) {
	if h.next != nil || h.seq >= committed.Seq {
		return h.next, nil
	}
	e, err := h.read(ctx, h.cursor, h.end)
	if e == nil && err == nil {
		// The records of a transaction are in the log before its checkpoint can be read.
		var r eventlog.Range
		if r, err = h.bounds(ctx); err == nil {
			h.end = r.High
			e, err = h.read(ctx, h.cursor, h.end)
		}
	}
	switch {
	case err != nil:
		return nil, err
	case e == nil || h.seq != 0 && e.Seq != h.seq+1:
		return nil, fmt.Errorf("cannot read the twin history in topic partition %s/%d after record %d: %w", h.topic, h.partition, h.seq, errMissing)
	}
	h.next = e
	return e, nil
}

// skip moves past the record that peek has returned.
func (h *history) skip() {
	h.cursor.MoveTo(h.next.offset + 1)
	h.seq, h.next = h.next.Seq, nil
}

func (h *history) bounds(ctx context.Context) (eventlog.Range, error) {
	return h.log.PartitionOffsets(ctx, h.topic, h.partition)
}

// read returns the record at a cursor, or nil if there is none before end.
func (h *history) read(ctx context.Context, c *eventlog.Cursor, end int64) (*entry, error) {
	r, err := c.Peek(ctx, end)
	if errors.Is(err, eventlog.ErrOffsetOutOfRange) || errors.Is(err, eventlog.ErrNoTopic) {
		return nil, fmt.Errorf("%w: %s", errMissing, err.Error())
	}
	if r == nil {
		return nil, err
	}
	record, err := twinhistory.Decode(r.Value)
	if err != nil {
		return nil, fmt.Errorf("cannot decode the twin history record in topic partition %s/%d at offset %d: %w", h.topic, h.partition, r.Offset, err)
	}
	return &entry{record, r.Key, r.Offset, r.Timestamp}, nil
}

// each visits the committed records. A missing topic has none.
func (h *history) each(ctx context.Context, visit func(*entry) error) error {
	within, err := h.bounds(ctx)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return nil
	} else if err != nil {
		return err
	}
	c := h.log.NewCursor(h.topic, h.partition, within.Start)
	defer c.Close()
	for {
		e, err := h.read(ctx, c, within.Stable)
		if e == nil {
			return err
		}
		if err := visit(e); err != nil {
			return err
		}
		c.MoveTo(e.offset + 1)
	}
}

// bisect returns the last record for which a condition is false, and the first for which it is true.
// Either may be nil. The condition must not become false again for later records.
func (h *history) bisect(ctx context.Context, within eventlog.Range, reached func(*entry) bool) (before, first *entry, err error) {
	for lo, hi := within.Start, within.Stable; lo < hi; {
		mid := lo + (hi-lo)/2
		c := h.log.NewCursor(h.topic, h.partition, mid)
		e, err := h.read(ctx, c, hi)
		c.Close()
		switch {
		case err != nil:
			return nil, nil, err
		case e == nil:
			hi = mid
		case reached(e):
			first, hi = e, mid
		default:
			before, lo = e, e.offset+1
		}
	}
	return before, first, nil
}

// baseOf returns the offset of the topic from which a reader gets the twins at an offset of the
// device log.
func (h *history) baseOf(ctx context.Context, offset int64) (int64, error) {
	within, err := h.bounds(ctx)
	if err != nil {
		return 0, err
	}
	last, _, err := h.bisect(ctx, within, func(e *entry) bool { return e.Seq > 0 && e.Position > offset })
	if last == nil {
		return within.Start, err
	}
	within.Stable = last.offset + 1
	_, base, err := h.bisect(ctx, within, func(e *entry) bool { return e.Seq >= last.Base })
	if base == nil {
		return within.Start, err
	}
	return base.offset, nil
}

// seek puts the cursor at the base of an offset of the device log.
func (h *history) seek(ctx context.Context, offset int64) error {
	base, err := h.baseOf(ctx, offset)
	if err == nil {
		h.moveTo(base, 0)
	}
	return err
}

// firstComplete returns the first record of the current run whose snapshot is still in the topic, or
// nil if there is none.
func (h *history) firstComplete(ctx context.Context, committed *head) (*entry, error) {
	within, err := h.bounds(ctx)
	if err != nil {
		return nil, err
	}
	_, oldest, err := h.bisect(ctx, within, func(e *entry) bool { return e.Seq >= committed.Start })
	if oldest == nil || oldest.Base == oldest.Seq {
		return oldest, err
	}
	_, first, err := h.bisect(ctx, within, func(e *entry) bool { return e.Base >= oldest.Seq })
	return first, err
}
