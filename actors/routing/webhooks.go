package routing

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/sinks"
)

// WebhookSender posts messages to webhooks.
type WebhookSender interface {
	// Post sends a batch. An error that wraps sinks.ErrRefused says that the
	// receiver will never take it; all others are tried again.
	Post(ctx context.Context, w devices.Webhook, batch []Message) error
}

// Message is a message for a webhook; its headers are those of the
// built-in endpoint (docs/internals/formats/messages.md) and the message's place in the
// device log, which stays the same when it is posted again.
type Message struct {
	Key, Value []byte
	Headers    []partition.Header
	Time       time.Time // when it was copied
	// Fingerprint tells the message from a lost message that had the same place; see [sinks.Partition.Fingerprint].
	Fingerprint string
}

// WebhookOptions configure the posting of messages to webhooks.
type WebhookOptions struct {
	Sender   WebhookSender // nil: what routes send to webhooks waits
	Attempts int           // to post a batch before its messages are dead letters; 0: 12
	MaxWait  time.Duration // longest pause between two of them; 0: 1 min
}

func (o WebhookOptions) orDefaults() WebhookOptions {
	o.Attempts = cmp.Or(o.Attempts, 12)
	o.MaxWait = cmp.Or(o.MaxWait, time.Minute)
	return o
}

// WebhookStatus is the state of a webhook on this node.
type WebhookStatus struct {
	Name        string
	State       string // "idle", "delivering", "retrying"
	Cause       string // why the last attempt failed
	Lag         int64  // messages that are not posted yet
	Delivered   int64
	DeadLetters int64
}

// webhook is a running webhook. Its worker posts the messages of the webhook's topic, and keeps
// its position in a consumer group of the topic's name.
type webhook struct {
	worker *sinks.Worker
	sink   *webhookSink
	cancel context.CancelFunc
	done   chan struct{}
}

// runWebhooks starts and stops webhooks, so that exactly those with the given names run. It
// is called with reconciling held.
func (rt *Router) runWebhooks(names []string) {
	if rt.Webhooks.Sender == nil || rt.stopped {
		return
	}
	rt.mu.Lock()
	var gone []*webhook
	for name, w := range rt.webhooks {
		if !slices.Contains(names, name) {
			gone = append(gone, w)
			delete(rt.webhooks, name)
		}
	}
	for _, name := range names {
		if rt.webhooks[name] == nil {
			rt.webhooks[name] = rt.startWebhook(name)
		}
	}
	rt.mu.Unlock()
	for _, w := range gone {
		w.cancel()
	}
	for _, w := range gone {
		<-w.done
	}
}

func (rt *Router) startWebhook(name string) *webhook {
	topic := rt.webhookPrefix() + name
	ctx, cancel := context.WithCancel(context.Background())
	w := &webhook{sink: &webhookSink{router: rt, name: name}, cancel: cancel, done: make(chan struct{})}
	w.worker = sinks.NewWorker(sinks.WorkerOptions{
		Name: "webhook:" + name, Hub: rt.Hub, Topic: topic, Group: topic, Sink: w.sink,
		// The node that runs a partition's devices posts their messages.
		Mine: func(p int32) bool { return p < rt.Registry.Partitions() && rt.Registry.Runs(p) },
		Log:  rt.Log, Appender: rt.Appender, DeadLetterTopic: rt.topics.DeadLetter,
		DeadLetterRow: func(r *sinks.Record, cause error) []byte {
			return partition.Undelivered(name, cause.Error(), topic, r.Partition, r.Offset, r.Key, r.Value)
		},
		Meters: sinks.Meters{
			Delivered:   rt.metrics.posted.WithLabelValues(name, "ok"),
			DeadLetters: rt.metrics.posted.WithLabelValues(name, "dead_letter"),
		},
		MaxWait: rt.Webhooks.MaxWait, Now: rt.Now, Logger: rt.Logger,
	})
	go func() {
		defer close(w.done)
		w.worker.Run(ctx)
	}()
	return w
}

func (rt *Router) webhookStatus() []WebhookStatus {
	rt.mu.Lock()
	webhooks := maps.Clone(rt.webhooks)
	rt.mu.Unlock()
	var all []WebhookStatus
	for _, name := range slices.Sorted(maps.Keys(webhooks)) {
		w := webhooks[name]
		s := w.worker.LastStatus()
		status := WebhookStatus{Name: name, State: sinks.StateIdle, Cause: s.Cause, Lag: s.Lag, Delivered: s.Delivered, DeadLetters: s.DeadLetters}
		// A failed post is reported until a post succeeds, even if its messages are dead letters.
		if cause := w.sink.lastFailure.Load(); cause != nil && status.Cause == "" {
			status.Cause = *cause
		}
		switch {
		case status.Cause != "":
			status.State = sinks.StateRetrying
		case w.sink.posting.Load():
			status.State = sinks.StateDelivering
		}
		all = append(all, status)
	}
	return all
}
