package mqtt

import (
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// gathered holds the messages that have arrived in one read and that the hub and the broker do not have
// yet. Both take several messages at once for little more than the cost of one. The messages have
// consecutive entries in the connection's queue, because the reader submits them before it queues
// anything else.
//
// Each message of a device is telemetry, and may also be shared with subscribers. Each message of a
// user is only shared. So is each message of a shared login, but its sensor rules also get to see them.
type gathered struct {
	telemetry []ingest.Message
	// shared points into the read buffer, so the reader submits before it moves or returns that buffer.
	shared []bus.Message
	// origins has the index in telemetry of each shared message of a device.
	origins []int
	first   uint64        // sequence number of the first message
	start   time.Duration // server's clock when the first message came in
	// If the device has sensor rules, mapped is set, and published has the source of each telemetry
	// message. Like shared, published points into the read buffer.
	mapped    bool
	published []mapping.Publication
}

// gatewayLink is an ingest.Link whose device may speak for sensors.
type gatewayLink interface {
	HasSensors() bool
	// PublishMapped is PublishAll for messages that may belong to sensors. It keeps neither slice.
	PublishMapped(all []mapping.Publication, own []ingest.Message, done func(error))
}

// reserve queues a message for its acknowledgement, and returns the batch to which the caller must add it.
func (c *conn) reserve(p publication) (*gathered, error) {
	e := entry{id: p.id, qos: p.qos, dup: p.dup}
	if c.gathered != nil {
		e.start = c.gathered.start
	}
	seq, err := c.push(e)
	if err != nil {
		return nil, err
	}
	if c.gathered == nil { // also if push had to wait, and submitted the others
		if c.gathered, _ = c.s.gatherPool.Get().(*gathered); c.gathered == nil {
			c.gathered = &gathered{}
		}
		c.gathered.first, c.gathered.start = seq, c.s.now()
		c.gathered.mapped = c.hasSensors()
	}
	return c.gathered, nil
}

// hasSensors reports whether sensor rules apply to the client's messages.
func (c *conn) hasSensors() bool {
	if link, ok := c.link.(gatewayLink); ok {
		return link.HasSensors()
	}
	return c.isLogin() && c.member.gateway.Wants()
}

// share adds a user's message, or adds the latest telemetry in the form that subscribers get.
func (g *gathered) share(m bus.Message) {
	g.shared = append(g.shared, m)
	if len(g.telemetry) > 0 {
		g.origins = append(g.origins, len(g.telemetry)-1)
	}
}

// submit hands the gathered messages over: together if the hub can take them at once, and otherwise one
// by one, so that each is acknowledged as soon as a rate limit has let it pass. The broker gets a
// device's message after the hub, so that the rate limit also protects subscribers.
func (c *conn) submit() {
	g := c.gathered
	if g == nil {
		return
	}
	c.gathered = nil
	switch {
	case len(g.telemetry) == 0 && g.mapped:
		c.submitForSensors(g)
	case len(g.telemetry) == 0:
		c.publishShared(g.shared, c.completer(g.first, len(g.shared), false))
	default:
		done := c.completer(g.first, len(g.telemetry), len(g.shared) > 0)
		if !c.submitTogether(g, done) {
			c.submitEach(g)
		} else if len(g.shared) > 0 {
			c.publishShared(g.shared, done)
		}
	}
	clear(g.telemetry)
	clear(g.shared)
	clear(g.published)
	g.telemetry, g.shared, g.origins, g.published = g.telemetry[:0], g.shared[:0], g.origins[:0], g.published[:0]
	c.s.gatherPool.Put(g)
}

// submitTogether reports false if the hub cannot take all of the telemetry at once. A gateway waits instead.
func (c *conn) submitTogether(g *gathered, done func(error)) bool {
	if g.mapped {
		c.leaveWorker()
		c.link.(gatewayLink).PublishMapped(g.published, g.telemetry, done)
		return true
	}
	quick, ok := c.link.(ingest.TryPublisher)
	return ok && quick.TryPublish(g.telemetry, done)
}

func (c *conn) submitEach(g *gathered) {
	c.leaveWorker()
	next := 0 // in g.shared
	for i, m := range g.telemetry {
		if i > 0 && c.isClosing() { // a rate limit could make the rest take long
			c.complete(g.first+uint64(i), len(g.telemetry)-i, ingest.ErrClosed)
			return
		}
		shared := next < len(g.origins) && g.origins[next] == i
		done := c.completer(g.first+uint64(i), 1, shared)
		c.link.Publish(m, done)
		if shared {
			c.publishShared(g.shared[next:next+1], done)
			next++
		}
	}
}

func (c *conn) publishShared(all []bus.Message, done func(error)) {
	if session := c.member.session; !session.TryPublish(all, done) {
		c.leaveWorker()
		session.Publish(all, done)
	}
}

// completer returns the callback that completes n messages. If both is set, the hub and the broker must
// each call it.
func (c *conn) completer(first uint64, n int, both bool) func(error) {
	done := func(err error) { c.complete(first, n, err) }
	if !both {
		return done
	}
	parts := ingest.NewParts(done)
	_ = parts.Add() // no part can have failed yet
	return parts.Finish
}

func (c *conn) isClosing() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closing
}

// pacer is an ingest.Link with a rate limit.
type pacer interface {
	// Pace counts a message that is not telemetry, and waits until the rate limit lets the message pass.
	Pace()
}

// shareAlone passes m to the broker without any telemetry, and answers p with code when m is durable.
func (c *conn) shareAlone(m bus.Message, p publication, code byte) error {
	c.mayWait()
	if link, ok := c.link.(pacer); ok {
		link.Pace()
	}
	seq, err := c.push(entry{id: p.id, qos: p.qos, dup: p.dup, code: code})
	if err == nil {
		c.publishShared([]bus.Message{m}, c.completer(seq, 1, false))
	}
	return err
}
