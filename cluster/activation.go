package cluster

import (
	"container/list"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// state of an activation.
type state uint8

const (
	starting state = iota // its actor is being made; messages are held
	live                  // messages go to its mailbox
	stopping              // its actor works off its mailbox; messages are held for the next
	removed               // no longer in the table
)

// activation is the life of one device actor, from the message that called for
// it until the actor ends or is parked. All fields but id and partition are guarded by Cluster.mu.
type activation struct {
	id         string
	partition  int32
	state      state
	probed     bool // an idleProbe is in its mailbox
	moved      bool // its partition was retired
	failed     bool // its actor panicked
	pid        *actor.PID
	held       []heldMessage // bounded by Options.MaxHeld
	waiting    map[*reply]struct{}
	posts      uint64    // messages ever posted
	used       time.Time // of the last post, or of the last time it was asked to go
	lruElement *list.Element
}

// heldMessage is a message with the reply that waits for its answer, nil for Send.
type heldMessage struct {
	envelope *actor.MessageEnvelope
	reply    *reply
}

// post hands a message to the device's actor.
func (c *Cluster) post(id string, m heldMessage) error {
	partition := c.opts.Partitions(id)
	c.mu.Lock()
	if c.stopping {
		c.mu.Unlock()
		return ErrStopped
	}
	if a := c.active[id]; a != nil {
		defer c.mu.Unlock()
		a.posts++
		c.touchLocked(a)
		if a.state == live {
			c.deliverLocked(a, m)
			return nil
		}
		if len(a.held) >= c.opts.MaxHeld {
			c.metrics.refused.WithLabelValues(refusedHeld).Inc()
			return ErrBusy
		}
		a.held = append(a.held, m)
		return nil
	}
	parked := c.parked.take(partition, id)
	if parked == nil {
		if !c.makeRoomLocked() && m.reply != nil {
			c.evictLocked()
			c.mu.Unlock()
			c.metrics.refused.WithLabelValues(refusedActivations).Inc()
			return ErrFull
		}
		c.metrics.actors.Inc()
	}
	a := c.addLocked(id, partition, []heldMessage{m})
	c.parkOldestLocked()
	c.mu.Unlock()
	c.activate(a, parked)
	return nil
}

// makeRoomLocked reports whether another actor fits, if necessary in place of an idle parked actor.
func (c *Cluster) makeRoomLocked() bool {
	return len(c.active)+c.parked.count < c.opts.MaxActivations || c.passivateParkedLocked(c.opts.Now())
}

func (c *Cluster) addLocked(id string, partition int32, messages []heldMessage) *activation {
	a := &activation{id: id, partition: partition, held: messages, posts: 1, used: c.opts.Now()}
	a.lruElement = c.lru.PushFront(a)
	c.active[id] = a
	return a
}

func (c *Cluster) unlistLocked(a *activation) {
	a.state = removed
	delete(c.active, a.id)
	c.lru.Remove(a.lruElement)
}

func (c *Cluster) touchLocked(a *activation) {
	a.used = c.opts.Now()
	c.lru.MoveToFront(a.lruElement)
}

// deliverLocked posts to the mailbox; under the lock, so that nothing can come
// behind the message that stops the actor.
func (c *Cluster) deliverLocked(a *activation, m heldMessage) {
	if m.reply != nil {
		if a.waiting == nil {
			a.waiting = map[*reply]struct{}{}
		}
		a.waiting[m.reply] = struct{}{}
		m.reply.activation = a
	}
	c.system.Root.Send(a.pid, m.envelope)
}

// forget drops a reply that nobody waits for any more.
func (c *Cluster) forget(r *reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a := r.activation; a != nil {
		if delete(a.waiting, r); len(a.waiting) == 0 {
			a.waiting = nil // an empty map keeps its storage, and most actors are idle
		}
	}
}

// activate starts an actor, with the state of a parked actor unless parked is nil, and gives
// it the messages held meanwhile.
func (c *Cluster) activate(a *activation, parked *string) {
	pid, err := c.spawn(a, parked)
	if err != nil {
		c.metrics.failed.Inc()
		c.log.Error("cannot create a device actor", "device", a.id, "err", err)
		c.mu.Lock()
		a.failed = true
		c.mu.Unlock()
		c.remove(a)
		return
	}
	if parked == nil {
		c.metrics.started.Inc()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	a.pid = pid
	if a.state != starting {
		return // it has failed already, and lifecycle deals with what is held
	}
	a.state = live
	for _, m := range a.held {
		c.deliverLocked(a, m)
	}
	a.held = nil
	if c.stopping || a.moved {
		c.retireLocked(a)
	}
}

// spawn turns a panic of the caller's props or producer into an error.
func (c *Cluster) spawn(a *activation, parked *string) (pid *actor.PID, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("cannot create the actor that handles the device, because its constructor panicked: %v", r)
		}
	}()
	props := c.opts.DeviceProps(a.id).Clone(
		actor.WithReceiverMiddleware(c.lifecycle(a, parked)),
		actor.WithGuardian(c.guardian),
		actor.WithDispatcher(c.dispatcher),
	)
	return c.system.Root.SpawnNamed(props, "device/"+a.id)
}

// retireLocked lets the actor end after the messages it already has.
func (c *Cluster) retireLocked(a *activation) {
	a.state = stopping
	c.system.Root.Poison(a.pid)
}

// remove ends an activation whose actor is gone: who still waits for its answer
// learns of it, and what was held for the next one activates that.
func (c *Cluster) remove(a *activation) {
	c.mu.Lock()
	c.unlistLocked(a)
	c.metrics.actors.Dec()
	for r := range a.waiting {
		r.fail(ErrFailed)
	}
	a.waiting = nil
	messages := a.held
	a.held = nil
	var next *activation
	// After a failure nothing is tried again by itself: an actor that can't start
	// would be made anew for ever.
	if len(messages) > 0 && !a.failed && !c.stopping {
		next = c.addLocked(a.id, a.partition, messages)
		c.metrics.actors.Inc()
		messages = nil
	}
	refusal := ErrFailed
	if c.stopping {
		refusal = ErrStopped
	}
	c.checkDrainedLocked()
	c.mu.Unlock()

	for _, m := range messages {
		if m.reply == nil {
			c.metrics.dropped.Inc()
			continue
		}
		m.reply.fail(refusal)
	}
	if next != nil {
		c.activate(next, nil)
	}
}

func (c *Cluster) checkDrainedLocked() {
	if !c.stopping || len(c.active) > 0 {
		return
	}
	select {
	case <-c.drained:
	default:
		close(c.drained)
	}
}
