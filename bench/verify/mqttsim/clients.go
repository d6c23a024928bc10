package mqttsim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/rawmqtt"
)

const (
	// window limits the messages of a publisher that wait for their PUBACK.
	window = 8
	// tick is the time between two messages of a publisher.
	tick = 10 * time.Millisecond
	// ticksPerDrop is after how many ticks, on average, a client drops its connection during a round.
	ticksPerDrop = 200
	// maxAway limits how long a subscriber stays away after a connection has ended.
	maxAway = 300 * time.Millisecond
)

// client is what publishers and subscribers have in common. One goroutine uses it.
type client struct {
	*run
	login
	random *rand.Rand
}

// connect connects to any node that is ready.
func (c *client) connect(ctx context.Context) (*conn, error) {
	address, err := c.hub.Address("mqtt", c.random.IntN)
	if err != nil {
		return nil, err
	}
	return dial(ctx, address, c.login)
}

// drops decides at each tick whether the client drops its connection.
func (c *client) drops() bool { return c.busy.Load() && c.random.IntN(ticksPerDrop) == 0 }

// publisher publishes one stream.
type publisher struct {
	client
	stream *stream
	acked  int
}

func (p *publisher) work(ctx context.Context) {
	for pause.For(ctx, 5*tick) {
		if c, err := p.connect(ctx); err == nil {
			p.publishOn(c)
			c.drop()
		}
	}
}

// publishOn begins with the oldest message that is not acknowledged, and returns when the connection
// has ended or must be dropped.
func (p *publisher) publishOn(c *conn) {
	packetID := func(n int) uint16 { return uint16(n%60_000 + 1) }
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for next := p.acked; ; {
		select {
		case e, open := <-c.events:
			if !open || e.failed {
				return
			}
			if e.kind != rawmqtt.TypePuback || p.acked == next || e.id != packetID(p.acked) {
				p.ledger.note("the publisher of %s got a packet of type %d with the ID %d instead of the PUBACK of message %d", p.stream.prefix, e.kind, e.id, p.acked)
				return
			}
			p.acked++
			p.ledger.acknowledged(p.stream)
		case <-ticker.C:
			if next-p.acked < window && p.ledger.send(p.stream, next, p.busy.Load) {
				c.publish(packetID(next), p.stream.topic(next), strconv.Itoa(next))
				next++
			}
			if p.drops() {
				return
			}
		}
	}
}

// subscriber has a persistent session. It subscribes once, so a session that loses its subscription
// loses messages.
type subscriber struct {
	client
	filter string
	inbox  *inbox
	sleeps bool // the subscriber is away during the incidents
}

// subscribe creates the session.
func (s *subscriber) subscribe(ctx context.Context) error {
	c, err := s.connect(ctx)
	if err != nil {
		return fmt.Errorf("cannot connect %s: %w", s.clientID, err)
	}
	defer c.drop()
	c.subscribe(s.filter)
	if e := <-c.events; e.kind != rawmqtt.TypeSuback || e.failed {
		return errors.New("the node has not granted the subscription of " + s.clientID)
	}
	return nil
}

func (s *subscriber) asleep() bool { return s.sleeps && s.busy.Load() }

func (s *subscriber) work(ctx context.Context) {
	for pause.For(ctx, tick+time.Duration(s.random.Int64N(int64(maxAway)))) {
		if s.asleep() {
			continue
		}
		if c, err := s.connect(ctx); err == nil {
			s.receiveOn(c)
			c.drop()
		}
	}
}

// receiveOn returns when the connection has ended or must be dropped.
func (s *subscriber) receiveOn(c *conn) {
	if !c.resumed {
		s.ledger.note("the session of subscriber %s is gone", s.clientID)
	}
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for {
		select {
		case e, open := <-c.events:
			if !open {
				return
			}
			s.ledger.arrived(s.inbox, e.topic, e.payload)
			c.acknowledge(e)
		case <-ticker.C:
			if s.drops() || s.asleep() {
				return
			}
		}
	}
}
