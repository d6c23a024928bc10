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

// load returns a chunk that has an applied offset. If retention has removed the offset, gone is true, and
// the chunk is empty and ends where the log now begins.
func (r *Router) load(ctx context.Context, offset int64) (c chunk, gone bool, err error) {
	select {
	case r.loaders <- struct{}{}:
		defer func() { <-r.loaders }()
	case <-ctx.Done():
		return c, false, ctx.Err()
	}
	if c, ok := r.cache.get(offset); ok { // another subscriber may have waited for the same chunk
		return c, false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	r.metrics.loads.Inc()
	tail := r.o.Log.NewTail(r.o.Topic, 0, offset)
	defer tail.Close()
	// The chunk must end before records that are not applied, because a will among them may turn out void.
	b, err := tail.Read(ctx, int(max(1, min(chunkRecords, r.position()-offset))), chunkBytes)
	if errors.Is(err, eventlog.ErrOffsetOutOfRange) {
		if bounds, boundsErr := r.o.Log.PartitionOffsets(ctx, r.o.Topic.Name, 0); boundsErr == nil && bounds.Start > offset {
			return chunk{first: offset, next: bounds.Start}, true, nil
		}
	}
	if err == nil && b.Next <= offset {
		err = fmt.Errorf("topic %s has no record at offset %d yet", r.o.Topic.Name, offset)
	}
	if err != nil {
		return c, false, err
	}
	c.first = offset
	c.add(b.Next, r.messagesOf(b.Records))
	r.cache.addLoaded(c)
	return c, false, nil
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
	c, gone, err := r.load(s.ctx, offset)
	if err != nil && s.ctx.Err() == nil {
		r.warn("cannot read queued mqtt messages from the log; trying again", "client", s.ref.Who().String(), "err", err)
		pause.For(s.ctx, retryAfter)
	}
	s.mu.Lock()
	s.loading = false
	lost := int64(0)
	if gone {
		lost = s.skipToLocked(c.next)
	}
	s.mu.Unlock()
	if lost > 0 {
		r.metrics.lost.Add(float64(lost))
		r.warn("the log's retention removed mqtt messages before their subscriber got them; raise mqtt.retention and mqtt.retention_bytes, or let the client connect more often",
			"client", s.ref.Who().String(), "client_id", s.ref.ClientID, "at_most", lost)
	}
	s.deliver(&batch{}, c)
}

// skipToLocked gives up the messages before an offset, and returns an upper bound for their number.
func (s *session) skipToLocked(offset int64) int64 {
	before := s.backlog.Len() + int64(len(s.resend))
	s.backlog = s.backlog.From(offset)
	s.resend = slices.DeleteFunc(s.resend, func(f state.Inflight) bool { return f.Offset < offset && !f.Retained && !f.Received })
	s.moveOn()
	return before - s.backlog.Len() - int64(len(s.resend))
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
		if c, _, err = r.load(ctx, from); err != nil {
			return nil, from, err
		}
	}
	return slices.Clip(c.from(from)), c.next, nil
}
