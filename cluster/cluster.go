package cluster

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/gemello/gemello/internal/rowtable"
)

// Cluster holds the device actors of this process. Its methods may be called from any
// goroutine, also from device actors; a Request of an actor to itself waits for
// itself, until its context ends.
type Cluster struct {
	opts       Options
	log        *slog.Logger
	metrics    *metrics
	system     *actor.ActorSystem
	guardian   actor.SupervisorStrategy
	dispatcher actor.Dispatcher

	quit  chan struct{} // closed when Stop begins: ends the sweep
	swept chan struct{} // closed when the sweep has ended
	ended chan struct{} // closed when Stop is done or has given up: ends requests

	// mu guards the following and the fields of every activation. Messages are
	// posted to mailboxes under it, which never blocks; props, producers and
	// actors never run under it.
	mu       sync.Mutex
	active   map[string]*activation
	lru      *list.List // activations, the one used last in front
	parked   parking
	stopping bool          // no message is taken any more
	drained  chan struct{} // closed when stopping and no activation is left
}

// Start makes the actor system, without any actor. It opens no port. The error says
// which option is wrong, or which metric is registered already.
func Start(o Options) (c *Cluster, err error) {
	o, err = o.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("invalid cluster options: %w", err)
	}
	m, err := newMetrics(o.Registerer, o.Members)
	if err != nil {
		return nil, fmt.Errorf("cannot register the cluster's metrics: %w", err)
	}
	defer func() {
		if r := recover(); r != nil {
			c, err = nil, fmt.Errorf("cannot start the actor system: %v", r)
		}
	}()
	c = &Cluster{
		opts:       o,
		log:        o.Logger,
		metrics:    m,
		system:     newSystem(o.Logger),
		guardian:   actor.NewOneForOneStrategy(0, 0, func(any) actor.Directive { return actor.StopDirective }),
		dispatcher: actor.NewDefaultDispatcher(300),
		quit:       make(chan struct{}),
		swept:      make(chan struct{}),
		ended:      make(chan struct{}),
		active:     map[string]*activation{},
		parked:     parking{byPartition: map[int32]*rowtable.Table[parkedActor]{}},
		lru:        list.New(),
		drained:    make(chan struct{}),
	}
	go c.sweepEvery(max(o.IdleTimeout/4, time.Millisecond))
	return c, nil
}

// Stop takes no more messages, lets the device actors work off what they have
// taken, and waits until they are gone. When ctx ends first it stops them without
// that and returns an error that wraps ctx's; an actor that hangs in its Receive
// is left behind. Further calls wait for the first.
func (c *Cluster) Stop(ctx context.Context) error {
	c.mu.Lock()
	if c.stopping {
		c.mu.Unlock()
		select {
		case <-c.ended:
			return nil
		case <-ctx.Done():
			return fmt.Errorf("the node's device actors (the handlers of device requests) did not shut down in time: %w", ctx.Err())
		}
	}
	c.stopping = true
	for partition := range c.parked.byPartition {
		c.dropParkedLocked(partition)
	}
	for _, a := range c.active {
		if a.state == live {
			c.retireLocked(a)
		}
	}
	c.checkDrainedLocked()
	c.mu.Unlock()

	// The sweep posts to actors, so it ends before the system does.
	close(c.quit)
	<-c.swept

	var err error
	select {
	case <-c.drained:
	case <-ctx.Done():
		c.mu.Lock()
		n := len(c.active)
		for _, a := range c.active {
			if a.pid != nil {
				c.system.Root.Stop(a.pid)
			}
		}
		c.mu.Unlock()
		err = fmt.Errorf("%d device actors (the handlers of device requests) were still busy at shutdown: %w", n, ctx.Err())
	}
	close(c.ended)
	c.system.Shutdown()
	return err
}

// Retire ends the actors of a partition that another process has from now on. They work
// off what they have taken.
func (c *Cluster) Retire(partition int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dropParkedLocked(partition)
	for _, a := range c.active {
		if a.partition != partition {
			continue
		}
		a.moved = true
		if a.state == live {
			c.retireLocked(a)
		}
	}
}

// Request sends msg to the actor of the device, activates it if need be, and
// waits for its answer. An answer that is an error is returned as the error, and
// ErrBusy in place of a busy one. Other errors: ErrBusy, ErrFailed, ErrStopped,
// ErrNoPartition, or ctx's. Unless the error is ErrFailed or ctx's
// the message had no effect but that of the actor's own error.
func (c *Cluster) Request(ctx context.Context, deviceID string, msg any) (any, error) {
	if err := c.check(deviceID); err != nil {
		return nil, err
	}
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.opts.RequestTimeout)
		defer cancel()
	}
	answer, err := c.ask(ctx, deviceID, msg)
	if errors.Is(err, errUndelivered) {
		// It met an actor on its way out; the next one is a fresh one.
		answer, err = c.ask(ctx, deviceID, msg)
	}
	if errors.Is(err, errUndelivered) {
		err = fmt.Errorf("%w: %w", ErrFailed, err)
	}
	if err != nil {
		return nil, fmt.Errorf("the request to device %q failed: %w", deviceID, err)
	}
	return answer, nil
}

// Send is Request without an answer: nil means that the message is in the
// actor's mailbox or held for its activation, not that it has been seen.
func (c *Cluster) Send(deviceID string, msg any) error {
	if err := c.check(deviceID); err != nil {
		return err
	}
	// A full mailbox answers the sender while the message is being posted, so a
	// reply that lives for that moment learns of it.
	r := newReply()
	pid, remove := c.register(r)
	defer remove()
	err := c.post(deviceID, heldMessage{envelope: &actor.MessageEnvelope{Message: msg, Sender: pid}})
	if err == nil {
		select {
		case answer := <-r.answer:
			if e, ok := answer.(error); ok && isBusy(e) {
				c.metrics.refused.WithLabelValues(refusedMailbox).Inc()
				err = ErrBusy
			}
		default:
		}
	}
	if err != nil {
		return fmt.Errorf("cannot deliver a message to the actor of device %q: %w", deviceID, err)
	}
	return nil
}

// Notify is Send to an actor that is there; without one nothing happens. It is for
// what only an actor that holds something has to know: an activation for each
// device of a bulk change would cost more than the change.
func (c *Cluster) Notify(deviceID string, msg any) error {
	partition := c.opts.Partitions(deviceID)
	c.mu.Lock()
	here := c.active[deviceID] != nil || c.parked.has(partition, deviceID)
	c.mu.Unlock()
	if !here {
		return nil
	}
	return c.Send(deviceID, msg)
}

func (c *Cluster) check(deviceID string) error {
	if c.opts.Partitions(deviceID) < 0 {
		return fmt.Errorf("cannot route a message to device %q: %w", deviceID, ErrNoPartition)
	}
	return nil
}

func (c *Cluster) register(r *reply) (pid *actor.PID, remove func()) {
	pid, _ = c.system.ProcessRegistry.Add(r, "reply"+c.system.ProcessRegistry.NextId())
	return pid, func() { c.system.ProcessRegistry.Remove(pid) }
}

func (c *Cluster) ask(ctx context.Context, deviceID string, msg any) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	r := newReply()
	pid, remove := c.register(r)
	defer remove()
	err := c.post(deviceID, heldMessage{&actor.MessageEnvelope{Message: msg, Sender: pid}, r})
	if err != nil {
		return nil, err
	}
	defer c.forget(r)
	var answer any
	select {
	case answer = <-r.answer:
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-c.ended:
		select { // the last answers come before the end
		case answer = <-r.answer:
		default:
			return nil, ErrStopped
		}
	}
	switch a := answer.(type) {
	case failure:
		return nil, a.err
	case *actor.DeadLetterResponse:
		return nil, errUndelivered
	case error:
		if isBusy(a) {
			c.metrics.refused.WithLabelValues(refusedMailbox).Inc()
			return nil, ErrBusy
		}
		return nil, a
	}
	return answer, nil
}
