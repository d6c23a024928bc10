package routing

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// postBatch posts what was read of one partition.
func (w *webhook) postBatch(ctx context.Context, reader *eventlog.Reader, b eventlog.Batch) error {
	if b.Err != nil {
		return b.Err
	}
	next, ok := w.position[b.Partition]
	if !ok {
		return nil // the partition was unassigned meanwhile
	}
	recs := b.Records
	for len(recs) > 0 && recs[0].Offset < next {
		recs = recs[1:]
	}
	for len(recs) > 0 {
		n, bytes := 0, 0
		for n < len(recs) && n < webhookBatch && (n == 0 || bytes+len(recs[n].Value) <= webhookBatchBytes) {
			bytes += len(recs[n].Value)
			n++
		}
		if err := w.deliver(ctx, recs[:n]); err != nil {
			return err
		}
		w.position[b.Partition] = recs[n-1].Offset + 1
		recs = recs[n:]
	}
	if b.Next > w.position[b.Partition] {
		w.position[b.Partition] = b.Next
	}
	return nil
}

// deliver posts records until they are accepted or dead letters. When a batch is refused,
// each of its messages is posted alone, so that one bad message does not affect the others.
func (w *webhook) deliver(ctx context.Context, recs []*eventlog.Record) error {
	err := w.post(ctx, recs)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, ErrRefused) && len(recs) > 1:
		for i := range recs {
			if err := w.deliver(ctx, recs[i:i+1]); err != nil {
				return err
			}
		}
		return nil
	}
	for _, r := range recs {
		if err := w.deadLetter(ctx, r, err); err != nil {
			return err
		}
	}
	return nil
}

// post posts records until they are accepted or refused, or there is no attempt left.
func (w *webhook) post(ctx context.Context, recs []*eventlog.Record) error {
	batch := make([]Message, len(recs))
	for i, r := range recs {
		batch[i] = Message{Key: r.Key, Value: r.Value, Time: r.Timestamp, Headers: make([]partition.Header, len(r.Headers))}
		for j, h := range r.Headers {
			batch[i].Headers[j] = partition.Header(h)
		}
	}
	o := &w.router.Webhooks
	wait := webhookMinBackoff
	w.setState("delivering", nil)
	for attempt := 1; ; attempt++ {
		err := w.attempt(ctx, batch)
		if err == nil {
			w.mu.Lock()
			w.status.Delivered += int64(len(recs))
			w.mu.Unlock()
			w.setState("idle", nil)
			w.router.metrics.posted.WithLabelValues(w.name, "ok").Add(float64(len(recs)))
			return nil
		}
		w.router.metrics.failures.WithLabelValues(w.name).Inc()
		w.setState("retrying", err)
		if errors.Is(err, ErrRefused) || ctx.Err() != nil || attempt >= o.Attempts {
			return err
		}
		if !pause.For(ctx, wait/2+rand.N(wait)) {
			return ctx.Err()
		}
		if attempt == 1 {
			// The receiver may be down for long. What it accepted before must not be
			// posted again when the node ends meanwhile.
			if err := w.commit(ctx); err != nil {
				w.router.Logger.Warn("cannot save a webhook's delivery position", "webhook", w.name, "err", err)
			}
		}
		wait = min(2*wait, o.MaxWait)
	}
}

func (w *webhook) attempt(ctx context.Context, batch []Message) error {
	// The address may have been changed while the batch waited.
	hooks := w.router.plan.Load().Routing.Webhooks
	i := slices.IndexFunc(hooks, func(h devices.Webhook) bool { return h.Name == w.name })
	if i < 0 {
		return fmt.Errorf("webhook %s no longer exists", w.name)
	}
	ctx, cancel := context.WithTimeout(ctx, webhookTimeout)
	defer cancel()
	return w.router.Webhooks.Sender.Post(ctx, hooks[i], batch)
}

// setState updates the status. The cause stays until the webhook is idle again.
func (w *webhook) setState(state string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.State = state
	if err != nil {
		w.status.Cause = err.Error()
	} else if state == "idle" {
		w.status.Cause = ""
	}
}

// deadLetter appends a message that the receiver does not accept to the dead letters, and
// returns when it is durable.
func (w *webhook) deadLetter(ctx context.Context, r *eventlog.Record, cause error) error {
	row := partition.Undelivered(w.name, cause.Error(), w.topic, r.Partition, r.Offset, r.Key, r.Value)
	done := make(chan error, 1)
	w.router.Appender.Append(ctx, &eventlog.Record{Topic: w.router.topics.DeadLetter, Partition: -1, Key: r.Key, Value: row}, func(_ *eventlog.Record, err error) { done <- err })
	select {
	case err := <-done:
		if err != nil {
			return fmt.Errorf("cannot write to the dead-letter topic: %w", err)
		}
	case <-ctx.Done():
		return ctx.Err()
	}
	w.mu.Lock()
	w.status.DeadLetters++
	w.mu.Unlock()
	w.router.metrics.posted.WithLabelValues(w.name, "dead_letter").Inc()
	return nil
}
