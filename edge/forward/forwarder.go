package forward

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"reflect"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/internal/edgebatch"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Options configure a [Forwarder].
type Options struct {
	Log   *eventlog.Log
	Hub   string // the name of the gateway's node, which begins the names of its topics
	Dir   string // for the forwarder's files
	Clock *Clock
	// Await waits until the gateway is connected to its hub. An error ends all sending.
	Await func(context.Context) (Link, error)

	StoreBytes int64 // the limit of the backlog; 0: 1 GiB
	// DeployedBytes returns the deployment's limit, or 0. It may be nil. Call [Forwarder.Wake] when
	// its result changes.
	DeployedBytes func() int64

	Linger     time.Duration // the least time between batches that are not full; 0: 200 ms
	RetryAfter time.Duration // the first delay before a repeat on the same connection; 0: 1 s
	SweepAfter time.Duration // the least time between two searches for expired messages; 0: 1 s
	TidyAfter  time.Duration // how long a few delivered messages stay on disk; 0: 3 s

	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// Forwarder sends the upstream topics to the hub, and keeps them within their limits.
//
// One goroutine owns the state and repeats these steps whenever something happens:
//
//  1. Count the new records of each topic. Offsets cannot serve as counts, because transaction
//     markers have offsets too.
//  2. Drop expired messages from the front of each topic.
//  3. If the hub is connected and no batch is pending, take a batch from the highest priority, save
//     its ID and offsets, and hand it to a second goroutine. A pending batch is repeated instead.
//  4. Drop messages while the backlog is over its limit. The pending batch has left its queue, so it
//     is never dropped: the hub may have it already.
//  5. From time to time, save the state and then delete the records that the state has passed.
//
// The state in memory may be ahead of the disk by whatever a restart would find out again: counts,
// and the answer to a batch. So a steady stream costs one small write for each batch.
type Forwarder struct {
	o       Options
	metrics *metrics
	encoder edgebatch.Encoder
	wake    chan struct{}

	goroutines sync.WaitGroup
	links      chan Link
	attempts   chan *attempt

	// The following belong to the goroutine of Run.
	file     *stateFile
	state    state
	queues   [Priorities + 1]queue
	attached bool
	unsaved  bool  // the state differs from the file
	mustSave bool  // the difference must be saved before it is published
	counted  int64 // bytes of the records counted since the last save
	garbage  int64 // bytes of the records that wait for their deletion

	link, sending Link // sending carries the current attempt
	pacer         pacer
	turns         turns
	failures      int // of attempts in a row

	lastSend, retryAt     time.Time
	sweepAt, tidyAt       time.Time // zero: not planned
	warned, warnedFull    time.Time
	storeError, sendError string

	mu      sync.Mutex // guards the following
	status  Status
	changed chan struct{}
}

// maxGarbage is how many bytes of delivered and dropped messages are deleted without delay.
const maxGarbage = 2 << 20

// Open reads the forwarder's state and creates the upstream topics. It must be called before the
// gateway accepts messages, so that new records cannot hide that the log is older than the state.
func Open(ctx context.Context, o Options) (*Forwarder, error) {
	o.StoreBytes = cmp.Or(o.StoreBytes, 1<<30)
	o.Linger, o.RetryAfter = cmp.Or(o.Linger, 200*time.Millisecond), cmp.Or(o.RetryAfter, time.Second)
	o.SweepAfter, o.TidyAfter = cmp.Or(o.SweepAfter, time.Second), cmp.Or(o.TidyAfter, 3*time.Second)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	f := &Forwarder{
		o: o, metrics: newMetrics(o.Registerer), pacer: newPacer(), changed: make(chan struct{}),
		wake: make(chan struct{}, 1), links: make(chan Link), attempts: make(chan *attempt, 1),
		state: state{Dropped: map[string]int64{ReasonExpired: 0, ReasonStoreFull: 0, ReasonNoRoute: 0, ReasonRefused: 0}},
	}
	var err error
	if f.file, err = openStateFile(filepath.Join(o.Dir, "state"), &f.state); errors.Is(err, errDamaged) {
		o.Logger.Warn("the record of forwarded messages is lost; all stored messages are sent, and the hub may get some twice", "err", err)
	} else if err != nil {
		return nil, fmt.Errorf("cannot open the gateway's message store: %w", err)
	}
	for i := range f.queues {
		f.queues[i] = queue{position: &f.state.Queues[i], topic: UpstreamTopic(o.Hub, i)}
	}
	f.queues[Priorities].topic = DroppedTopic(o.Hub)
	if err = f.attach(ctx); err == nil {
		err = f.count(ctx)
	}
	if err != nil {
		f.detach()
		return nil, fmt.Errorf("cannot open the gateway's message store: %w", err)
	}
	f.mustSave = false // counts alone may be published
	f.planSweep()
	f.publish()
	return f, nil
}

// Wake makes the forwarder apply a new limit.
func (f *Forwarder) Wake() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Run forwards messages until ctx ends, and then saves the state. It outlasts failures of the disk
// and the link, and always returns nil.
func (f *Forwarder) Run(ctx context.Context) error {
	defer f.detach()
	f.goroutines.Go(func() { f.watchLink(ctx) })
	timer := time.NewTimer(0)
	defer timer.Stop()
	for ctx.Err() == nil {
		f.storeError = ""
		err := f.step(ctx)
		if err != nil && ctx.Err() == nil {
			f.storeError = err.Error()
			f.warn("cannot forward messages; check the gateway's disk", err)
			f.detach()
		}
		f.publish()
		if err != nil {
			pause.For(ctx, f.o.RetryAfter)
		} else {
			f.wait(ctx, timer)
		}
	}
	f.goroutines.Wait()
	if f.sending != nil {
		if a := <-f.attempts; a.err == nil {
			f.ended(a)
		}
	}
	if err := f.save(); err != nil {
		f.o.Logger.Warn("cannot save which messages the gateway has forwarded to the hub; the gateway recovers this information at its next start", "err", err)
	}
	f.o.Clock.Save()
	f.publish()
	return nil
}

func (f *Forwarder) step(ctx context.Context) error {
	if !f.attached {
		if err := f.attach(ctx); err != nil {
			return err
		}
		f.planSweep()
	}
	if err := f.count(ctx); err != nil {
		return err
	}
	if due(f.sweepAt) {
		if err := f.sweep(ctx); err != nil {
			return err
		}
	}
	if err := f.send(ctx); err != nil {
		return err
	}
	if err := f.makeRoom(ctx); err != nil {
		return err
	}
	if due(f.tidyAt) || f.garbage >= maxGarbage {
		f.tidy(ctx)
	}
	if f.mustSave {
		return f.save()
	}
	return nil
}

func due(at time.Time) bool { return !at.IsZero() && !time.Now().Before(at) }

// wait returns when there may be something to do.
func (f *Forwarder) wait(ctx context.Context, timer *time.Timer) {
	next, planned := f.sendAt()
	for _, at := range [...]time.Time{f.sweepAt, f.tidyAt} {
		if !at.IsZero() && (!planned || at.Before(next)) {
			next, planned = at, true
		}
	}
	if timer.Stop(); planned {
		timer.Reset(max(0, time.Until(next)))
	}
	cases := make([]reflect.SelectCase, 0, 5+len(f.queues))
	receive := func(channel any) {
		cases = append(cases, reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(channel)})
	}
	for _, channel := range [...]any{f.links, f.attempts, ctx.Done(), f.wake, timer.C} {
		receive(channel)
	}
	for i := range f.queues {
		receive(f.queues[i].tail.Moved())
	}
	_, value, _ := reflect.Select(cases)
	switch event := value.Interface().(type) {
	case Link:
		f.connected(event)
	case *attempt:
		f.ended(event)
	}
}

// warn logs a problem, but at most once a minute.
func (f *Forwarder) warn(message string, err error) {
	if time.Since(f.warned) >= time.Minute {
		f.warned = time.Now()
		f.o.Logger.Warn(message, "err", err)
	}
}
