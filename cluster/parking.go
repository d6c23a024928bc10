package cluster

import (
	"container/list"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/rowtable"
)

// Parker is an actor that can be reduced to a row of a table between two messages.
type Parker interface {
	// Park returns the actor's encoded state, or false if the actor must keep running.
	Park() (state string, ok bool)
	// Wake gives a new actor the state that Park has returned.
	Wake(state string)
}

// parking holds the actors that have state, but no messages to handle.
//
// In protoactor, a running actor needs a context, a mailbox, props and an entry in the process
// registry. They are several times larger than the state of a connected device, and most devices
// get no message for hours. So only the actors that were used last keep running:
//
//  1. When more than Options.MaxRunning actors run, each activation sends a probe to the oldest.
//  2. An actor that gets the probe with nothing behind it in the mailbox is parked. Its encoded
//     state becomes a row here, and the actor is dropped. That happens under the lock that posts
//     messages, so no message can be left in the old mailbox.
//  3. The device's next message starts a new actor, which gets the state before any message.
//
// A parked actor cannot change, so the sweep never asks it again whether it is idle. Only the
// actors that were idle when they were parked are listed for passivation. The row of a connected
// device has no pointer for the garbage collector to follow.
//
// All fields are guarded by Cluster.mu.
type parking struct {
	byPartition map[int32]*rowtable.Table[parkedActor] // the text of a row is the actor's state
	idle        list.List                              // of idleActor, the newest in front
	count       int
}

type parkedActor struct {
	idle *list.Element // nil if the actor must stay
}

type idleActor struct {
	id        string
	partition int32
	since     time.Time
}

func (p *parking) of(partition int32) *rowtable.Table[parkedActor] {
	if p.byPartition[partition] == nil {
		p.byPartition[partition] = new(rowtable.Table[parkedActor])
	}
	return p.byPartition[partition]
}

func (p *parking) put(a *activation, state string, idle bool) {
	var parked parkedActor
	if idle {
		parked.idle = p.idle.PushFront(idleActor{a.id, a.partition, a.used})
	}
	p.of(a.partition).Put(a.id, parked, state)
	p.count++
}

func (p *parking) has(partition int32, id string) bool { return p.of(partition).Get(id) != nil }

// take removes a device's actor and returns its state, or returns nil if the actor is not parked.
func (p *parking) take(partition int32, id string) *string {
	parked, state := p.of(partition).Lookup(id)
	if parked == nil {
		return nil
	}
	if parked.idle != nil {
		p.idle.Remove(parked.idle)
	}
	p.of(partition).Delete(id)
	p.count--
	return new(strings.Clone(state))
}

// passivateParkedLocked removes the oldest parked actor that has been idle since the given time. It
// reports whether there was such an actor.
func (c *Cluster) passivateParkedLocked(since time.Time) bool {
	e := c.parked.idle.Back()
	if e == nil {
		return false
	}
	oldest := e.Value.(idleActor)
	if oldest.since.After(since) {
		return false
	}
	c.parked.take(oldest.partition, oldest.id)
	c.metrics.actors.Dec()
	c.metrics.passivated.Inc()
	return true
}

// dropParkedLocked removes all parked actors of a partition.
func (c *Cluster) dropParkedLocked(partition int32) {
	all := c.parked.of(partition)
	for _, parked := range all.All() {
		if parked.idle != nil {
			c.parked.idle.Remove(parked.idle)
		}
	}
	delete(c.parked.byPartition, partition)
	c.parked.count -= all.Len()
	c.metrics.actors.Sub(float64(all.Len()))
}

// parkOldestLocked asks actors to park while too many are running. It asks two actors for each that
// starts, so that the excess of a burst shrinks again.
func (c *Cluster) parkOldestLocked() {
	for range min(2, len(c.active)-c.opts.MaxRunning) {
		a := c.lru.Back().Value.(*activation)
		c.touchLocked(a)
		// Repeated probes would fill the mailbox of an actor that is blocked.
		if a.state == live && !a.probed && len(a.waiting) == 0 {
			a.probed = true
			c.system.Root.Send(a.pid, idleProbe{posts: a.posts, onlyPark: true})
		}
	}
}

// parkLocked runs on the goroutine of an actor whose mailbox has no messages other than probes.
func (c *Cluster) parkLocked(a *activation, state string, idle bool) {
	c.system.ProcessRegistry.Remove(a.pid)
	c.unlistLocked(a)
	c.parked.put(a, state, idle)
}
