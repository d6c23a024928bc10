package peer

import (
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestTheQueuesOfAClientThatDoesNotReadShareOneLimit(t *testing.T) {
	const poolBytes, messageBytes = 1 << 20, 4 << 10
	h := asker{links: make(chan *Link, 1)}
	c := dialTo(t, h, Limits{Shared: 2 * poolBytes}).open()
	closed, waiting := make(chan struct{}, 3), 0
	var conn *Conn
	for handle := range uint32(3) {
		c.send(0, &codec.Attach{Name: "l", Handle: handle, Receiver: true, Source: &codec.Source{Address: "a"}})
		q := &Queue{Link: <-h.links, Most: poolBytes / 2, Pooled: true}
		q.Give(OnClosed(func() { closed <- struct{}{} }))
		c.want(&codec.Attach{})
		for range poolBytes / messageBytes {
			if q.Send(Message{Payload: make([]byte, messageBytes)}) {
				waiting += messageBytes
			}
		}
		conn = q.Link.Conn()
	}
	if waiting <= poolBytes/2 || waiting > poolBytes {
		t.Errorf("%d bytes wait, want more than one queue takes, and at most the pool's %d", waiting, poolBytes)
	}
	c.send(0, &codec.Attach{Name: "commands", Handle: 3, Receiver: true, Source: &codec.Source{Address: "a"}})
	commands := &Queue{Link: <-h.links, Most: poolBytes}
	commands.Give(OnClosed(func() {}))
	c.want(&codec.Attach{})
	if !commands.Send(Message{Payload: make([]byte, poolBytes/2)}) {
		t.Error("a full pool has refused a message for a queue that is not pooled")
	}
	c.send(0, &codec.Flow{Handle: id(0), IncomingWindow: 100, LinkCredit: 1})
	c.want(&codec.Transfer{})
	conn.Close(nil)
	for range cap(closed) {
		<-closed
	}
	if left := conn.s.pools.queued.Usage(0).Used; left != 0 {
		t.Errorf("the closed connection still holds %d bytes of the pool", left)
	}
}
