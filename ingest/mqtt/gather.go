package mqtt

import (
	"time"

	"github.com/gemello/gemello/ingest"
)

// gathered is telemetry that has arrived in one read and that the hub does not have yet. The hub takes
// several messages at once for little more than the cost of one. The messages have consecutive
// entries in the connection's queue, because the reader submits them before it queues anything else.
type gathered struct {
	messages []ingest.Message
	first    uint64        // sequence number of the first message
	start    time.Duration // server's clock when the first message came in
}

// gather queues a message for its acknowledgement, and keeps it for submit.
func (c *conn) gather(e entry, m ingest.Message) error {
	if c.gathered != nil {
		e.start = c.gathered.start
	}
	seq, err := c.push(e)
	if err != nil {
		return err
	}
	if c.gathered == nil { // also if push had to wait, and submitted the others
		if c.gathered, _ = c.s.gatherPool.Get().(*gathered); c.gathered == nil {
			c.gathered = &gathered{}
		}
		c.gathered.first, c.gathered.start = seq, c.s.now()
	}
	c.gathered.messages = append(c.gathered.messages, m)
	return nil
}

// submit hands the gathered messages to the hub: together if the hub can take them at once, and
// otherwise one by one, so that each is acknowledged as soon as a rate limit has let it pass.
func (c *conn) submit() {
	g := c.gathered
	if g == nil {
		return
	}
	c.gathered = nil
	first, n := g.first, len(g.messages)
	quick, ok := c.link.(ingest.TryPublisher)
	if !ok || !quick.TryPublish(g.messages, func(err error) { c.complete(first, n, err) }) {
		c.leaveWorker()
		for i, m := range g.messages {
			if i > 0 && c.isClosing() { // a rate limit could make the rest take long
				break
			}
			c.link.Publish(m, func(err error) { c.complete(first+uint64(i), 1, err) })
		}
	}
	clear(g.messages)
	g.messages = g.messages[:0]
	c.s.gatherPool.Put(g)
}

func (c *conn) isClosing() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closing
}
