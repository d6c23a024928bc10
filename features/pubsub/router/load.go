package router

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// maxLoaders is how many reads of the log may be in progress for subscribers that have fallen behind.
const maxLoaders = 4

// load is like Router.read, but uses the cache and limits the reads that run at a time.
func (r *Router) load(ctx context.Context, offset int64) (chunk, error) {
	select {
	case r.loaders <- struct{}{}:
		defer func() { <-r.loaders }()
	case <-ctx.Done():
		return chunk{}, ctx.Err()
	}
	// Another subscriber may have waited for the same chunk.
	if c, ok := r.cache.get(offset); ok && (c.start == 0 || c.round == r.copies().Before) {
		return c, nil
	}
	r.metrics.loads.Inc()
	c, err := r.read(ctx, offset)
	if err == nil {
		r.cache.addLoaded(c)
	}
	return c, err
}

// read returns a chunk that begins at an applied offset. If retention has removed the offset, the chunk
// has only the messages that were copied.
func (r *Router) read(ctx context.Context, offset int64) (chunk, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	tail := r.o.Log.NewTail(r.o.Topic, 0, offset)
	defer tail.Close()
	// The chunk must end before records that are not applied, because a will among them may turn out void.
	b, err := tail.Read(ctx, int(max(1, min(chunkRecords, r.position()-offset))), chunkBytes)
	if errors.Is(err, eventlog.ErrOffsetOutOfRange) {
		// This node may not have applied the round of copying that came before the removal.
		if bounds, boundsErr := r.o.Log.PartitionOffsets(ctx, r.o.Topic.Name, 0); boundsErr == nil && bounds.Start > offset && r.CatchUp(ctx) == nil {
			return r.readCopies(ctx, r.copies(), state.Span{From: offset, To: bounds.Start}, bounds.Start)
		}
	}
	if err == nil && b.Next <= offset {
		err = fmt.Errorf("topic %s has no record at offset %d yet", r.o.Topic.Name, offset)
	}
	if err != nil {
		return chunk{}, err
	}
	c := chunk{first: offset}
	c.add(b.Next, r.messagesOf(b.Records))
	return c, nil
}

func (r *Router) copies() *state.Copies {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return new(r.state.Copies())
}

// readCopies returns a chunk with the first copied messages of a span. start is where the log begins.
func (r *Router) readCopies(ctx context.Context, copies *state.Copies, span state.Span, start int64) (chunk, error) {
	c := chunk{first: span.From, next: span.To, start: start, round: copies.Before}
	i := slices.IndexFunc(copies.Parts, func(p state.Part) bool { return p.To > span.From && p.At >= start })
	if i < 0 {
		return c, nil
	}
	part := copies.Parts[i]
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	tail := r.o.Log.NewTail(r.o.Topic, 0, part.At)
	defer tail.Close()
	b, err := tail.Read(ctx, 1, chunkBytes)
	if err != nil {
		return chunk{}, err
	}
	var decoded state.Record
	if len(b.Records) > 0 {
		decoded, _ = state.Decode(slices.Clone(b.Records[0].Value)) // follow has logged the error
	}
	record, ok := decoded.(*state.Copy)
	if !ok {
		return chunk{}, fmt.Errorf("topic %s has no copied messages at offset %d", r.o.Topic.Name, part.At)
	}
	messages, err := record.Messages()
	if err != nil {
		return chunk{}, err
	}
	c.add(min(part.To, span.To), messages) // the whole record stays in memory, so all of it counts
	c.messages = slices.DeleteFunc(c.messages, func(m *bus.Message) bool { return !c.has(m.Offset) })
	return c, nil
}

func (r *Router) messagesOf(records []*eventlog.Record) []*bus.Message {
	messages := make([]*bus.Message, 0, len(records))
	for _, record := range records {
		// The copy lets go of the fetch, which may be much larger than the chunk.
		decoded, _ := state.Decode(slices.Clone(record.Value)) // follow has logged the error
		m, ok := decoded.(*state.Message)
		if ok && m.Will {
			r.View(func(s *state.State) { ok = !s.IsVoid(record.Offset) })
		}
		if ok {
			m.Offset, m.Time = record.Offset, record.Timestamp.UnixMilli()
			messages = append(messages, &m.Message)
		}
	}
	return messages
}

// loadAndDeliver reads the log for a session that has fallen behind the cache. It delivers from the chunk
// itself, because the cache might drop the chunk before the session's next turn.
func (s *session) loadAndDeliver(offset int64) {
	r := s.router
	c, err := r.load(s.ctx, offset)
	if err != nil && s.ctx.Err() == nil {
		r.warn("cannot read queued mqtt messages from the log; trying again", "client", s.ref.Who().String(), "err", err)
		pause.For(s.ctx, retryAfter)
	}
	if c.start > 0 {
		s.countLost(&c, offset)
	}
	s.mu.Lock()
	s.loading = false
	s.mu.Unlock()
	s.deliver(&batch{}, c)
}

// countLost reports the session's messages from an offset on that a chunk of copies may lack, and then lets
// the session use the chunk. It does neither if the state describes the copies of a later round.
func (s *session) countLost(c *chunk, offset int64) {
	r, span := s.router, state.Span{From: offset, To: c.next}
	missing, current := state.Spans{span}, false
	r.View(func(st *state.State) {
		copies := st.Copies()
		current = copies.Before == c.round
		// Of a clean session's subscriptions, the copies cover only the shared ones.
		if stored := st.Session(s.ref.Key); stored != nil && (stored.Persistent() || s.sharedSubs == len(s.subs)) {
			missing = missing.Intersect(copies.Missing(stored.Uncopied, c.start))
		}
	})
	if !current {
		return
	}
	s.mu.Lock()
	missing = missing.Intersect(state.Waiting(s.backlog, s.inherited, s.resend))
	lost := missing.Len() - missing.Intersect(state.Spans{s.checked}).Len()
	s.mu.Unlock()
	if lost > 0 {
		r.metrics.lost.Add(float64(lost))
		r.warn("the log's retention removed mqtt messages before their subscriber got them; raise mqtt.retention and mqtt.retention_bytes, or let the client connect more often",
			"client", s.ref.Who().String(), "client_id", s.ref.ClientID, "at_most", lost)
		if r.o.Lost != nil {
			r.o.Lost(s.ref.Key)
		}
	}
	s.mu.Lock()
	s.checked = span
	s.mu.Unlock()
}

// Recent returns the offsets of the newest messages, which [Router.Read] has in memory, and a channel that
// is closed when head has moved.
func (r *Router) Recent() (from, head int64, moved <-chan struct{}) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	head = r.state.Position()
	return r.cache.oldestRecent(head), head, r.moved
}

// Read returns some messages from an offset on, and the offset at which to go on. It does not wait for new
// messages, skips what retention has removed, and checks no rights.
func (r *Router) Read(ctx context.Context, from int64) (messages []*bus.Message, next int64, err error) {
	if from >= r.position() {
		return nil, from, nil
	}
	c, ok := r.cache.get(from)
	if !ok {
		if c, err = r.load(ctx, from); err != nil {
			return nil, from, err
		}
	}
	return slices.Clip(c.from(from)), c.next, nil
}
