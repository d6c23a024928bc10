package routing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/sinks"
)

// webhookSink is the sinks.Sink of a route's webhook.
type webhookSink struct {
	router      *Router
	name        string
	posting     atomic.Bool
	lastFailure atomic.Pointer[string] // nil if the last post succeeded
}

// Limits allow one post at a time. During an outage only one batch uses up its attempts, while the
// messages of all other partitions wait.
func (s *webhookSink) Limits() sinks.Limits {
	return sinks.Limits{Records: 100, Bytes: 1 << 20, Attempts: s.router.Webhooks.Attempts, Concurrency: 1}
}

func (s *webhookSink) Check(context.Context) error { return nil }
func (s *webhookSink) Close()                      {}

func (s *webhookSink) Open(_ context.Context, p sinks.Partition) (sinks.Writer, error) {
	return &webhookWriter{s, p}, nil
}

type webhookWriter struct {
	*webhookSink
	source sinks.Partition
}

// Write posts a batch once.
func (s *webhookWriter) Write(ctx context.Context, b sinks.Batch) error {
	if len(b.Records) == 0 {
		return nil
	}
	s.posting.Store(true)
	defer s.posting.Store(false)
	err := s.post(ctx, b.Records)
	if err == nil {
		s.lastFailure.Store(nil)
		return nil
	}
	if !errors.Is(ctx.Err(), context.Canceled) { // as when the partition moves to another node
		s.lastFailure.Store(new(err.Error()))
		s.router.metrics.failures.WithLabelValues(s.name).Inc()
	}
	return err
}

func (s *webhookWriter) post(ctx context.Context, records []*sinks.Record) error {
	// The address may have been changed while the batch waited.
	hooks := s.router.plan.Load().Routing.Webhooks
	at := slices.IndexFunc(hooks, func(h devices.Webhook) bool { return h.Name == s.name })
	if at < 0 {
		return fmt.Errorf("webhook '%s' no longer exists, so routed messages cannot be delivered to it", s.name)
	}
	batch := make([]Message, len(records))
	for i, r := range records {
		batch[i] = Message{Key: r.Key, Value: r.Value, Time: r.Timestamp, Fingerprint: s.source.Fingerprint(r), Headers: make([]partition.Header, len(r.Headers))}
		for j, h := range r.Headers {
			batch[i].Headers[j] = partition.Header(h)
		}
	}
	return s.router.Webhooks.Sender.Post(ctx, hooks[at], batch)
}
