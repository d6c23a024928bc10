package routing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// WebhookSender posts messages to webhooks.
type WebhookSender interface {
	// Post sends a batch. An error that wraps ErrRefused says that the
	// receiver will never take it; all others are tried again.
	Post(ctx context.Context, w devices.Webhook, batch []Message) error
}

// ErrRefused: the receiver of a webhook will not take a batch.
var ErrRefused = errors.New("the webhook receiver rejected the request")

// Message is a message for a webhook; its headers are those of the
// built-in endpoint (docs/internals/formats/messages.md) and the message's place in the
// device log, which stays the same when it is posted again.
type Message struct {
	Key, Value []byte
	Headers    []partition.Header
	Time       time.Time // when it was copied
}

// WebhookOptions configure the posting of messages to webhooks.
type WebhookOptions struct {
	Sender   WebhookSender // nil: what routes send to webhooks waits
	Attempts int           // to post a batch before its messages are dead letters; 0: 12
	MaxWait  time.Duration // longest pause between two of them; 0: 1 min
}

// Bounds of one post.
const (
	webhookBatch        = 100
	webhookBatchBytes   = 1 << 20
	webhookTimeout      = 30 * time.Second
	webhookMinBackoff   = 200 * time.Millisecond
	webhookSyncInterval = time.Second // between calls of syncPartitions
)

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

// webhook posts the messages of one webhook's topic, in the order of each partition and at
// least once: it commits its offsets to a consumer group of the topic's name, and posts
// what comes after them again after a crash.
type webhook struct {
	router *Router
	name   string
	topic  string
	cancel context.CancelFunc
	done   chan struct{}

	// Owned by run's goroutine.
	position   map[int32]int64 // next offset to post, by assigned partition
	committed  map[int32]int64 // offsets in the consumer group
	topicID    [16]byte        // of the topic that the offsets belong to
	unreadable bool            // the topic can't be read now

	mu     sync.Mutex // guards the following; nothing is called while it is held
	status WebhookStatus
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
		if rt.webhooks[name] != nil {
			continue
		}
		w := &webhook{router: rt, name: name, topic: rt.webhookPrefix() + name, done: make(chan struct{}), position: map[int32]int64{}, committed: map[int32]int64{}}
		w.status = WebhookStatus{Name: name, State: "idle"}
		var ctx context.Context
		ctx, w.cancel = context.WithCancel(rt.ctx)
		rt.webhooks[name] = w
		rt.work.Go(func() error {
			defer close(w.done)
			return w.run(ctx)
		})
	}
	rt.mu.Unlock()
	for _, w := range gone {
		w.cancel()
		<-w.done
	}
}

func (rt *Router) webhookStatus() []WebhookStatus {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	var all []WebhookStatus
	for _, w := range rt.webhooks {
		w.mu.Lock()
		all = append(all, w.status)
		w.mu.Unlock()
	}
	slices.SortFunc(all, func(a, b WebhookStatus) int {
		if a.Name < b.Name {
			return -1
		}
		return 1
	})
	return all
}

// errTopicGone: the topic was deleted, and perhaps created again.
var errTopicGone = errors.New("the webhook's queue topic was deleted; delivery continues when the node has created the topic again")

// run posts until ctx ends. When the log can't be reached it waits.
//
// A reader is bound to the id of its topic, so a topic that was deleted and created again
// needs a new reader. Its offsets start again as well: those of the old topic must not be
// committed or used.
func (w *webhook) run(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := w.consume(ctx); !errors.Is(err, errTopicGone) {
			return err
		}
		w.position, w.committed, w.topicID = map[int32]int64{}, map[int32]int64{}, [16]byte{}
		pause.For(ctx, webhookSyncInterval)
	}
	return nil
}

// consume posts the messages of the topic until ctx ends or the topic is deleted.
func (w *webhook) consume(ctx context.Context) error {
	reader, err := w.router.Log.NewReader(eventlog.ReaderOptions{Budgeted: true, MaxBytes: webhookBatchBytes / 2})
	if err != nil {
		return err
	}
	defer reader.Close()
	defer func() {
		if ctx.Err() != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
			defer cancel()
			_ = w.commit(ctx)
		}
	}()
	synced := time.Time{}
	for ctx.Err() == nil {
		if now := w.router.Now(); now.Sub(synced) >= webhookSyncInterval {
			synced = now
			err := w.syncPartitions(ctx, reader)
			if ctx.Err() != nil {
				return nil
			}
			w.setReadError(err)
			if errors.Is(err, errTopicGone) {
				return err
			}
		}
		polled, cancel := context.WithTimeout(ctx, webhookSyncInterval)
		batches, err := reader.Poll(polled)
		cancel()
		if err != nil && polled.Err() == nil {
			pause.For(ctx, webhookSyncInterval)
		}
		for _, b := range batches {
			err := w.postBatch(ctx, reader, b)
			if ctx.Err() != nil {
				return nil // the offsets are committed at the end
			}
			if err != nil {
				w.setReadError(err)
				if errors.Is(err, eventlog.ErrNoTopic) {
					return errTopicGone
				}
				reader.Unassign(b.Topic, b.Partition)
				delete(w.position, b.Partition)
			}
		}
	}
	return nil
}

// setReadError sets the result of a request to the log. An error is the cause in the status
// until a request succeeds.
func (w *webhook) setReadError(err error) {
	switch {
	case err != nil:
		if !w.unreadable {
			w.router.Logger.Warn("cannot read a webhook's queue topic", "webhook", w.name, "topic", w.topic, "err", err)
		}
		w.setState("retrying", err)
	case w.unreadable:
		w.setState("idle", nil)
	}
	w.unreadable = err != nil
}

// syncPartitions commits the offsets, assigns the partitions whose core of devices runs
// here, and measures the lag. So one of several nodes posts each message.
func (w *webhook) syncPartitions(ctx context.Context, reader *eventlog.Reader) error {
	info, err := w.router.Log.Topic(ctx, w.topic)
	if errors.Is(err, eventlog.ErrNoTopic) || err == nil && len(w.position) > 0 && info.ID != w.topicID {
		return errTopicGone
	}
	if err != nil {
		return err
	}
	w.topicID = info.ID
	if err := w.commit(ctx); err != nil {
		return err
	}
	var missing []int32
	for p := range w.router.Registry.Partitions() {
		_, reads := w.position[p]
		switch runs := w.router.Registry.Runs(p); {
		case runs && !reads:
			missing = append(missing, p)
		case !runs && reads:
			reader.Unassign(w.topic, p)
			delete(w.position, p)
		}
	}
	if len(missing) > 0 {
		committed, err := w.router.Log.GroupOffsets(ctx, w.topic, w.topic)
		if err != nil {
			return err
		}
		ranges, err := w.router.Log.Offsets(ctx, w.topic)
		if err != nil {
			return err
		}
		for _, p := range missing {
			r, ok := ranges[p]
			if !ok {
				continue
			}
			at, ok := committed[p]
			if !ok || at < r.Start || at > r.High {
				at = r.Start
			}
			w.position[p], w.committed[p] = at, at
			reader.Assign(w.topic, p, at)
			reader.Resume(w.topic, p)
		}
	}
	stable, err := w.router.Log.Stable(ctx, w.topic)
	if err != nil {
		return err
	}
	lag := int64(0)
	for p, at := range w.position {
		lag += max(0, stable[p]-at)
	}
	w.mu.Lock()
	w.status.Lag = lag
	w.mu.Unlock()
	return nil
}

// commit writes the offsets that have changed to the consumer group.
func (w *webhook) commit(ctx context.Context) error {
	moved := map[int32]int64{}
	for p, at := range w.position {
		if w.committed[p] != at {
			moved[p] = at
		}
	}
	if len(moved) == 0 {
		return nil
	}
	if err := w.router.Log.CommitGroupOffsets(ctx, w.topic, map[string]map[int32]int64{w.topic: moved}); err != nil {
		return err
	}
	for p, at := range moved {
		w.committed[p] = at
	}
	return nil
}
