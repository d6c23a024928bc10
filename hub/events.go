package hub

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/feed"
)

// eventsAdapter gives clients of Event Hubs the topic <hub>.events.
type eventsAdapter struct {
	node  *actors.Node
	log   *eventlog.Log
	hub   string
	topic string
	feed  *feed.Feed

	mu      sync.Mutex // guards created; held while it is read from the log, which takes a client
	created time.Time  // zero: not read yet
}

var _ amqp.Events = (*eventsAdapter)(nil)

func newEventsAdapter(node *actors.Node, log *eventlog.Log, hub string, logger *slog.Logger) *eventsAdapter {
	topics := eventlog.NamesOf(hub)
	return &eventsAdapter{node: node, log: log, hub: hub, topic: topics.Events, feed: feed.New(log, topics, node.CoreName, logger)}
}

func (e *eventsAdapter) Hub(ctx context.Context) (amqp.EventHub, error) {
	info, err := e.log.Topic(ctx, e.topic)
	if err != nil {
		return amqp.EventHub{}, err
	}
	created, err := e.hubCreated(ctx)
	return amqp.EventHub{Name: e.hub, Created: created, Partitions: int(info.Partitions)}, err
}

// hubCreated is when the hub got its id, by the record of the setting, which is written once.
func (e *eventsAdapter) hubCreated(ctx context.Context) (time.Time, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.created.IsZero() {
		return e.created, nil
	}
	r, _, found, err := e.log.LastCommitted(ctx, eventlog.NamesOf(e.hub).Settings, 0, []byte(settings.Hub))
	if err != nil || !found {
		return time.Time{}, err
	}
	e.created = r.Timestamp
	return e.created, nil
}

func (e *eventsAdapter) Partition(ctx context.Context, partition int32) (amqp.EventPartition, error) {
	p, err := e.feed.Partition(ctx, partition)
	if errors.Is(err, eventlog.ErrNoTopic) {
		err = fmt.Errorf("%w: partition %d does not exist in the hub's events endpoint", ingest.ErrNotFound, partition)
	}
	return amqp.EventPartition{Start: p.Start, End: p.End, First: p.First, Newest: amqp.NewestEvent(p.Newest)}, err
}

func (e *eventsAdapter) OffsetOf(ctx context.Context, partition int32, number int64) (int64, bool, error) {
	offset, err := e.feed.Seek(ctx, partition, number)
	if errors.Is(err, feed.ErrPastEnd) {
		return 0, false, nil
	}
	return offset, err == nil, err
}

func (e *eventsAdapter) Since(ctx context.Context, partition int32, t time.Time) (int64, error) {
	offsets, err := e.log.OffsetsSince(ctx, e.topic, t)
	if err != nil {
		return 0, err
	}
	return offsets[partition], nil
}

func (e *eventsAdapter) Read(ctx context.Context, partition int32, from int64, offer func(*amqp.Event, amqp.NewestEvent) bool, ready <-chan struct{}) error {
	var one amqp.Event // for all
	return e.feed.Read(ctx, partition, from, func(r *eventlog.Record, number int64, newest feed.Newest) bool {
		one = amqp.Event{Offset: r.Offset, Number: number, Enqueued: r.Timestamp, Key: r.Key, Body: r.Value, Headers: one.Headers}
		for _, h := range r.Headers {
			if h.Key != eventlog.HeaderSequenceNumber {
				one.Headers = append(one.Headers, amqp.EventHeader(h))
			}
		}
		taken := offer(&one, amqp.NewestEvent(newest))
		// A reader that waits must not keep the record in memory.
		clear(one.Headers)
		one = amqp.Event{Headers: one.Headers[:0]}
		return taken
	}, ready)
}

func (e *eventsAdapter) ShowReaders(ctx context.Context, readers []ingest.EventReader) []ingest.EventReader {
	return e.node.ShowReaders(ctx, readers)
}
