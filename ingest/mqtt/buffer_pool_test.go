package mqtt

import (
	"net"
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/share"
)

// unbuffered connects a user over a pipe, on which a write lasts until the other end has read it.
func (f *brokerFixture) unbuffered(user string) (*client, *fakeSession) {
	near, far := net.Pipe()
	f.Cleanup(func() { near.Close() })
	f.s.ServeConn(far, "mqttws")
	c := f.clientOn(near, level311)
	c.Send(hello{user: user, password: userSecret}.packet())
	c.Expect(typeConnack)
	s := f.session()
	server := s.out.(*conn)
	f.eventually("the end of the write", func() bool {
		server.mu.Lock()
		defer server.mu.Unlock()
		return !server.writing
	})
	return c, s
}

func TestOneUserCannotTakeAllBuffers(t *testing.T) {
	f := startBroker(t, func(o *Options) { o.Limits.BufferBytes = 2 << 20 })
	large := bus.Delivery{Message: &bus.Message{Topic: "a", Payload: make([]byte, bus.MaxMessage)}}
	stalled, first := f.unbuffered("anna")
	waiting, second := f.unbuffered("anna")
	other, third := f.unbuffered("ben")
	if first.send(large) != 1 || second.send(large) != 0 || third.send(large) != 1 {
		t.Fatal("each user must hold exactly one message")
	}
	other.Expect(typePublish)
	stalled.Conn.Close()
	for again := true; again; again = second.send(large) == 0 {
		take(f.fixture, second.writable, "Writable")
	}
	waiting.Expect(typePublish)
	f.eventually("an empty pool", func() bool { return f.s.buffers.pool.Usage(0).Used == 0 })
}

func TestWhatAUserSendsCountsTowardItsShare(t *testing.T) {
	bothWays(t, func(t *testing.T) {
		f := startBroker(t)
		pool := f.s.buffers.pool
		others := pool.Open(share.User("anna"))
		defer others.Release()
		others.GrowUpTo(f.s.limits.BufferBytes)
		c, _ := f.user(hello{})
		c.publish(2, "a", 1, strings.Repeat("x", pooledBufferSize))
		f.eventually("a waiting packet", func() bool { return pool.Usage(0).Refused > 0 })

		aliases, s := f.user(hello{level: level5})
		for i := range byte(2) {
			aliases.Send(aliases.publishPacket(0, strings.Repeat("a", freeAliases), 0, []byte{propTopicAlias, 0, i + 1}, ""))
		}
		if end := take(f.fixture, s.ended, "farewell"); end.Reason != ingest.ReasonTooLarge {
			t.Errorf("large aliases ended the connection with %s", end.Reason)
		}

		others.Release()
		c.Acked(1)
		f.eventually("an empty pool", func() bool { return pool.Usage(0).Used == 0 })
	})
}
