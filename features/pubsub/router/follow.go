package router

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// fetchBytes bounds one read of the log.
	fetchBytes = 1 << 20
	// maxApply bounds the records that are applied without letting go of the lock.
	maxApply = 1024
	// retryAfter is the pause after the log has failed.
	retryAfter = 500 * time.Millisecond
)

// follow applies the log's records until ctx ends.
func (r *Router) follow(ctx context.Context) error {
	reader, err := r.o.Log.NewReader(eventlog.ReaderOptions{MaxBytes: fetchBytes, MaxPartitionBytes: fetchBytes, MaxWait: 10 * time.Second})
	if err != nil {
		return err
	}
	defer reader.Close()
	reader.Assign(r.o.Topic.Name, 0, r.position())
	for ctx.Err() == nil {
		batches, err := reader.Poll(ctx)
		for i := range batches {
			b := &batches[i]
			if b.TopicID != [16]byte{} && r.o.Topic.ID != [16]byte{} && b.TopicID != r.o.Topic.ID {
				b.Err = fmt.Errorf("the topic was created again: %w", eventlog.ErrNoTopic)
			}
			if b.Err != nil {
				err = b.Err
				reader.Assign(r.o.Topic.Name, 0, r.position())
				break
			}
			for part := range slices.Chunk(b.Records, maxApply) {
				r.applyAll(part, part[len(part)-1].Offset+1)
			}
			if b.Next > r.position() {
				r.applyAll(nil, b.Next)
			}
		}
		switch {
		case err == nil || ctx.Err() != nil:
		case errors.Is(err, eventlog.ErrOffsetOutOfRange), errors.Is(err, eventlog.ErrNoTopic), errors.Is(err, eventlog.ErrClosed):
			return fmt.Errorf("cannot read topic %s at offset %d: %w", r.o.Topic.Name, r.position(), err)
		default:
			r.warn("cannot read the mqtt broker's log; trying again", "err", err)
			pause.For(ctx, retryAfter)
		}
	}
	return nil
}

func (r *Router) position() int64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.state.Position()
}

// decode returns nil for a record that cannot be read. All nodes skip such a record alike.
func (r *Router) decode(record *eventlog.Record) state.Record {
	decoded, err := state.Decode(record.Value)
	if err != nil {
		r.warn("skipping a record of the mqtt broker's log", "topic", r.o.Topic.Name, "offset", record.Offset, "err", err)
	}
	return decoded
}

// applyAll applies records, after which the log goes on at next.
func (r *Router) applyAll(records []*eventlog.Record, next int64) {
	decoded := make([]state.Record, len(records))
	for i, record := range records {
		decoded[i] = r.decode(record)
	}
	messages := make([]*bus.Message, 0, len(records))
	var notRetained *bus.Message

	r.mu.Lock()
	first := r.state.Position()
	for i, record := range records {
		r.count(record, decoded[i])
		effect := r.state.Apply(record.Offset, record.Timestamp.UnixMilli(), decoded[i])
		if m, ok := decoded[i].(*state.Message); !ok {
			r.react(decoded[i], &effect)
		} else if !effect.Void {
			messages = append(messages, &m.Message)
			r.match(&m.Message)
			if effect.NotRetained {
				r.metrics.notRetained.Inc()
				notRetained = &m.Message
			}
		}
	}
	if r.state.Position() < next {
		r.state.Apply(next-1, 0, nil)
	}
	r.cache.addRecent(first, next, messages) // before any subscriber looks for them
	for _, s := range r.matched {
		s.takeMatches()
	}
	clear(r.matched)
	r.matched = r.matched[:0]
	usage := r.state.Usage()
	close(r.moved)
	r.moved = make(chan struct{})
	r.mu.Unlock()

	r.metrics.sessions.Set(float64(usage.Sessions))
	r.metrics.sessionBytes.Set(float64(usage.SessionBytes))
	r.metrics.retained.Set(float64(usage.Retained))
	r.metrics.retainedBytes.Set(float64(usage.RetainedBytes))
	if notRetained != nil && (r.o.Leader == nil || r.o.Leader()) {
		r.tellNotRetained(notRetained, usage.RetainedBytes)
	}
}

// maxSpans bounds the queue of a connected subscriber.
const maxSpans = 256

// match notes a message with the subscribers on this node. It leaves their locks alone, so that a
// subscriber costs one lock for each batch rather than for each message.
func (r *Router) match(m *bus.Message) {
	for to := range r.filters.Match(m.Topic) {
		if s := to.session; to.sub.Takes(m, &s.ref.Key) {
			if len(s.matches) == 0 {
				r.matched = append(r.matched, s)
			}
			s.matches = s.matches.Add(state.Span{From: m.Offset, To: m.Offset + 1}, maxSpans)
		}
	}
}

// react brings this node's connections in line with a record that is not a message.
func (r *Router) react(record state.Record, effect *state.Effect) {
	for _, ref := range effect.Ended {
		if s := r.local[ref.Conn]; s != nil {
			s.out.Close(endReason(record))
		}
	}
	switch record := record.(type) {
	case *state.Connect:
		s := r.local[record.Conn]
		if s != nil && !record.Clean {
			s.lease.Release() // what store has reserved; adopt takes the bytes for good
		}
		if s != nil && effect.Resumed {
			s.adopt(r.state.Session(record.Key))
		}
	case *state.End:
		if record.Conn != 0 {
			break
		}
		for _, s := range r.local { // the connections that have no record
			if s.ref.Key == record.Key && !s.stored.Load() {
				s.out.Close(endReason(record))
			}
		}
	case *state.Saved:
		if record.AsksForSave() && r.o.SaveWanted != nil {
			r.o.SaveWanted()
		}
	case *state.Copy:
		if c := r.round.Load(); c != nil && c.id == record.Round {
			c.written = append(c.written, r.state.Position()-1)
		}
	case *state.Subscribe:
		if s := r.local[record.Conn]; s != nil {
			for _, filter := range record.Remove {
				s.removeSubscription(filter)
			}
		}
	}
	for _, ref := range effect.Heirs {
		if s, stored := r.local[ref.Conn], r.state.Session(ref.Key); s != nil && stored != nil {
			s.inherit(stored)
			s.wake()
		}
	}
	for _, changed := range effect.Subscribed {
		if s := r.local[changed.Conn]; s != nil {
			s.putSubscription(changed.Subscription)
		}
	}
}

func endReason(record state.Record) ingest.Reason {
	switch record.(type) {
	case *state.Gone: // the other nodes took this node for dead
		return ingest.ReasonBusy
	case *state.End:
		return ingest.ReasonDisabled
	}
	return ingest.ReasonTakenOver
}

// tellNotRetained lists and logs that the limits left no room to retain a message.
func (r *Router) tellNotRetained(m *bus.Message, retainedBytes int64) {
	err := fmt.Errorf(
		`%w: a message to the topic %.200q reached its subscribers but was not retained, because retained messages take %d bytes and %s has its share of them; delete some with "gemello mqtt clear", or raise mqtt.retained_memory`,
		bus.ErrQuota, m.Topic, retainedBytes, m.From)
	r.warn("a limit of the mqtt broker is reached", "client", m.From.String(), "err", err)
	if r.o.Refused == nil {
		return
	}
	refusal := ingest.Refusal{Client: m.From.Name, Cause: "retained_limit", Err: bus.Denial{Action: "publish", Err: err}}
	if m.From.Kind == bus.User || m.From.Kind == bus.Login {
		refusal.Client = m.From.String() // a bare name would be taken for a device
	}
	r.o.Refused(refusal)
}
