package edgesim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// meanPause is the average time between two messages of a child.
	meanPause = 40 * time.Millisecond
	// mostUnacknowledged limits the messages of a child that wait for their PUBACK.
	mostUnacknowledged = 8
)

// child is a device behind the gateway. It never repeats a message, so a message that arrives twice
// was doubled by the gateway or the hub.
type child struct {
	id     string
	key    credential.Key
	random *rand.Rand

	mu       sync.Mutex // guards messages
	messages []message  // the index is the sequence number
}

// message has the times between which the gateway accepted it.
type message struct {
	sent  time.Time
	acked time.Time // zero without a PUBACK
}

// send sends messages until ctx ends, and reconnects whenever the gateway is back.
func (c *child) send(ctx context.Context, gateway *simhub.Node, hubName string) {
	for pause.For(ctx, 100*time.Millisecond) {
		info := gateway.Ready()
		if info == nil {
			continue
		}
		if p, err := verify.DialPublisher(ctx, info.Listen["mqtt"][0], hubName, c.id, c.key); err == nil {
			c.sendOn(ctx, p)
			p.Close()
		}
	}
}

func (c *child) sendOn(ctx context.Context, p *verify.Publisher) {
	waiting := make(chan struct{}, mostUnacknowledged)
	for pause.For(ctx, time.Duration(c.random.Int64N(int64(2*meanPause)))) {
		select {
		case waiting <- struct{}{}:
		case <-p.Done():
			return
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		seq := len(c.messages)
		c.messages = append(c.messages, message{sent: time.Now()})
		c.mu.Unlock()
		err := p.Publish(fmt.Appendf(nil, `{"seq":%d}`, seq), func() {
			c.mu.Lock()
			c.messages[seq].acked = time.Now()
			c.mu.Unlock()
			<-waiting
		})
		if err != nil {
			return
		}
	}
}

// next returns the sequence number of the child's next message.
func (c *child) next() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.messages)
}

// lastAcknowledged returns the highest acknowledged sequence number, or -1.
func (c *child) lastAcknowledged() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	seq := len(c.messages) - 1
	for seq >= 0 && c.messages[seq].acked.IsZero() {
		seq--
	}
	return seq
}
