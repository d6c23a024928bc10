package peer

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestConnectionsShareTheRoomForLargeMessages(t *testing.T) {
	server := &Server{limits: Limits{Shared: 1000}}
	a, b := &Conn{s: server}, &Conn{s: server}
	if !a.hold(ownRoom+1000) || !b.hold(ownRoom) || b.hold(ownRoom+1) {
		t.Error("a connection must get its own room, and no more while another has all that is shared")
	}
	if !a.hold(0) || !b.hold(ownRoom+1000) || !b.hold(0) || server.shared.Load() != 0 {
		t.Errorf("%d bytes are in use after all were given back", server.shared.Load())
	}
}

func TestAMessageBeyondTheSharedRoomEndsItsLink(t *testing.T) {
	c := open(t, Limits{Shared: 1000, Handshake: 4 << 20})
	for i := range uint32(3) {
		c.send(0, &codec.Attach{Name: fmt.Sprint(i), Handle: i, Target: &codec.Target{Address: "large"}})
		c.want(&codec.Flow{})
	}
	send := func(link uint32, size int) {
		const frame = 60_000
		for ; size > frame; size -= frame {
			c.send(0, &codec.Transfer{Handle: link, DeliveryID: id(link), More: true, Payload: make([]byte, frame)})
		}
		c.send(0, &codec.Transfer{Handle: link, DeliveryID: id(link), Payload: make([]byte, size)})
	}
	send(0, ownRoom+1000)
	c.wantAccepted(0)
	send(1, ownRoom+1001)
	if d := c.want(&codec.Detach{}).(*codec.Detach); d.Handle != 1 || condition(d.Error) != LimitExceeded {
		t.Errorf("%+v", d)
	}
	send(2, ownRoom+1000)
	c.wantAccepted(2)
}
