package router

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// maxCopyBytes bounds the copies in a large log, because every save lists their records.
	maxCopyBytes = 256 << 20
	// maxCopyWrites is how many records with copies may wait for the log, and so delay publishers.
	maxCopyWrites = 8
)

// round copies the messages that stored sessions wait for to the end of the log, so that other traffic
// cannot push those messages out. The steps are:
//
//  1. Note what each session waits for, as of one position of the log.
//  2. Read those messages from the log and from the previous round's copies, to learn how much each owner
//     needs. If there is not room for all, the largest queues lose their newest messages (see demand).
//  3. Read the messages again, and write those that have room into state.Copy records.
//  4. Write which messages had no room, and a state.Copies record that lists the new copies.
//
// A round is due when the log has grown by half of its size, and copies a quarter of that size at most. So
// the round ends before retention reaches the previous round's position. A round that fails changes
// nothing. A message without a copy is still delivered for as long as the log has the original.
//
// Publishing the messages again would be simpler. But a message's offset is its place in each queue, its
// packet ID and its turn in a share group, so the copy must keep that offset.
type round struct {
	router    *Router
	demand    demand
	old, next state.Copies
	start     int64 // of the log, as far as the round has noticed

	record  state.Copy // that is being filled
	last    int64      // offset of the last message in record
	writing []chan error
	id      uint64
	written []int64 // offsets of the round's records; guarded by Router.mu
}

// Carry runs one round of copying, which leaves out messages that are older than maxAge. One node should
// call it, and one call at a time. If two nodes do, the round that ends second has no effect.
func (r *Router) Carry(ctx context.Context, maxAge time.Duration) error {
	bounds, err := r.o.Log.PartitionOffsets(ctx, r.o.Topic.Name, 0)
	if err = cmp.Or(err, r.CatchUp(ctx)); err != nil {
		return err
	}
	c := &round{router: r, start: bounds.Start, id: rand.Uint64(), demand: demand{now: r.o.Now(), maxAge: maxAge}}
	var wanted state.Spans
	r.View(func(st *state.State) {
		c.old, wanted = st.Copies(), c.demand.collect(st)
		c.next = state.Copies{Previous: c.old.Before, Before: st.Position(), Complete: st.Position(), Growth: st.Growth()}
	})
	r.round.Store(c)
	defer r.round.Store(nil)
	c.demand.lookUp(ctx, r.o.Rights)
	defer c.demand.release()

	var found state.Spans
	err = c.each(ctx, wanted, func(m *bus.Message) error {
		if c.demand.measure(m) {
			found = found.Add(state.Span{From: m.Offset, To: m.Offset + 1}, 1<<16)
		}
		return nil
	})
	if err != nil {
		return err
	}
	c.demand.divide(min(r.logBytes.Load()/4, maxCopyBytes))
	if err := c.each(ctx, found, func(m *bus.Message) error { return c.copy(ctx, m) }); err != nil {
		return err
	}
	return c.finish(ctx)
}

// each calls use with the messages in some spans, in their order. It bypasses the cache, which it would flush.
func (c *round) each(ctx context.Context, spans state.Spans, use func(*bus.Message) error) (err error) {
	for len(spans) > 0 {
		var part chunk
		if offset := spans[0].From; offset < c.old.Complete {
			part, err = c.router.readCopies(ctx, &c.old, state.Span{From: offset, To: c.old.Complete}, c.start)
		} else {
			part, err = c.router.read(ctx, offset)
		}
		if err != nil {
			return err
		}
		c.start = max(c.start, part.start)
		for _, m := range part.messages {
			if !spans.Has(m.Offset) {
				continue
			}
			if err := use(m); err != nil {
				return err
			}
		}
		spans = spans.From(part.next)
	}
	return nil
}

// copy adds a message to the copies if there is room for it.
func (c *round) copy(ctx context.Context, m *bus.Message) (err error) {
	if !c.demand.admit(m) {
		if !c.demand.tooOld(m) && len(c.demand.waiting) > 0 {
			c.next.Complete = min(c.next.Complete, m.Offset)
		}
		return nil
	}
	if int64(len(c.record.Entries))+state.CopySize(m) > chunkBytes {
		err = c.flush(ctx, maxCopyWrites)
	}
	c.record.Add(m)
	c.last, c.next.Oldest = m.Offset, cmp.Or(c.next.Oldest, m.Time)
	return err
}

// flush starts to write the current record, and waits until at most the given number of writes is pending.
func (c *round) flush(ctx context.Context, pending int) error {
	if len(c.record.Entries) > 0 {
		r, done := c.router, make(chan error, 1)
		c.record.Round = c.id
		r.appender.AppendAll(ctx, []eventlog.Record{{Topic: r.o.Topic.Name, Value: state.Encode(&c.record)}}, func(err error) { done <- err })
		r.metrics.copied.Add(float64(len(c.record.Entries)))
		c.next.Parts = append(c.next.Parts, state.Part{To: c.last + 1})
		c.record.Entries, c.writing = c.record.Entries[:0], append(c.writing, done)
	}
	for ; len(c.writing) > pending; c.writing = c.writing[1:] {
		select {
		case err := <-c.writing[0]:
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// finish makes the round's copies the current ones.
func (c *round) finish(ctx context.Context) error {
	r := c.router
	if err := cmp.Or(c.flush(ctx, 0), r.CatchUp(ctx)); err != nil {
		return err
	}
	r.mu.RLock()
	written := c.written
	r.mu.RUnlock()
	if len(written) != len(c.next.Parts) {
		return errors.New("the log does not have exactly the copies that it has acknowledged")
	}
	for i, offset := range written {
		c.next.Parts[i].At = offset
	}
	var records []state.Record
	for _, w := range c.demand.waiters {
		// What the round could not read, or did not read again, still has no copy.
		unread := c.old.Missing(w.uncopied, c.start).Union(w.uncopied.Intersect(state.Spans{{To: c.old.Complete}}), math.MaxInt)
		if spans := w.refused.Union(unread.Intersect(w.waiting), state.MaxUncopiedSpans); !slices.Equal(spans, w.uncopied) {
			records = append(records, &state.Uncopied{Key: w.key, Previous: c.old.Before, Spans: spans})
		}
	}
	for part := range slices.Chunk(records, maxPositions) {
		if err := r.write(ctx, part...); err != nil {
			return err
		}
	}
	c.next.Filler = r.Filler()
	return r.Append(ctx, &c.next)
}
