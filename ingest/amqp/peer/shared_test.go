package peer

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/internal/share"
)

func TestConnectionsShareTheRoomForLargeMessages(t *testing.T) {
	server := New("hub", Options{Limits: Limits{Shared: 16 << 20}})
	a, again, b := &Conn{s: server, device: "a"}, &Conn{s: server, device: "a"}, &Conn{s: server, device: "b"}
	if a.holdMoreLocked(ownRoom+14<<20) != nil || again.holdMoreLocked(ownRoom) != nil || again.holdMoreLocked(ownRoom+1) == nil {
		t.Error("a connection must get its own room, and no more while its device has used its share")
	}
	if err := b.holdMoreLocked(ownRoom + 1<<20); err != nil {
		t.Errorf("another device: %v", err)
	}
	a.holdLess(0)
	b.holdLess(ownRoom)
	if used := server.pools.messages.Usage(0).Used; used != 0 {
		t.Errorf("%d bytes are in use after all were given back", used)
	}
}

func TestOneDeviceCannotTakeAllRoomForTwins(t *testing.T) {
	const poolBytes, twinBytes = 8 << 20, 64 << 10
	server := New("hub", Options{Limits: Limits{Shared: 2 * poolBytes}})
	a, again, b := &Conn{s: server, device: "a"}, &Conn{s: server, device: "a"}, &Conn{s: server, device: "b"}
	for range poolBytes / twinBytes {
		a.countQueued(twinBytes)
	}
	if !again.countQueued(ownQueued) || again.countQueued(twinBytes) {
		t.Error("a connection must get its own room, and no more while its device has used its share")
	}
	if !b.countQueued(4 * twinBytes) {
		t.Errorf("one device holds %d of %d bytes, and another device is refused", a.queued, poolBytes)
	}
}

func TestOneDeviceCannotTakeAllConnections(t *testing.T) {
	for connections, want := range map[int]int{16: 14, 100_000: maxDeviceConnections} {
		server := New("hub", Options{Limits: Limits{Connections: connections}})
		var trusted []*Conn
		for range 2 * want {
			if c := (&Conn{s: server}); c.TrustDevice("a") == nil {
				trusted = append(trusted, c)
			}
		}
		if err := (&Conn{s: server}).TrustDevice("b"); err != nil || len(trusted) != want {
			t.Errorf("one device has %d of %d connections, and another gets the error %v", len(trusted), connections, err)
		}
		for _, c := range trusted {
			server.remove(c)
		}
		if held := server.pools.connections.Held(share.Device("a")); held != 0 {
			t.Errorf("%d closed connections still count", held)
		}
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
