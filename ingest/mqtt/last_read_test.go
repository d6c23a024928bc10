package mqtt

import (
	"net"
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest"
)

func TestATakeoverKeepsThePacketsThatHaveArrived(t *testing.T) {
	bothWays(t, func(t *testing.T) {
		f := start(t, Limits{InFlight: 1, LastReadTime: patience})
		f.hub.hold.Store(true)
		c, _ := f.connect(hello{will: events})
		l := f.link()
		// The reader waits at the second message, and so leaves the end of the third in the socket.
		third := c.publishPacket(0, events, 0, nil, "3")
		c.Send(slices.Concat(c.publishPacket(0, events, 0, nil, "1"), c.publishPacket(0, events, 0, nil, "2"), third[:3]))
		first := take(f, l.published, "message")
		c.Send(slices.Concat(third[3:], []byte{typeDisconnect << 4, 0}))

		next := f.dial()
		next.Send(hello{}.packet())
		f.link()
		f.hub.hold.Store(false)
		first.done(nil)
		next.Expect(typeConnack)
		if len(l.published) != 2 {
			t.Errorf("%d of 2 messages were stored before the next connection began", len(l.published))
		}
		if e := take(f, l.ended, "end"); e.will != nil || e.reason != ingest.ReasonClient {
			t.Errorf("the connection ended with %+v", e)
		}
	})
}

func TestATakeoverKeepsTheFirstGenericMessageOfAnAzureDevice(t *testing.T) {
	bothWays(t, func(t *testing.T) {
		f := startBroker(t, func(o *Options) { o.Limits.InFlight, o.Limits.LastReadTime = 1, patience })
		f.hub.hold.Store(true)
		c, _ := f.connect(hello{persist: true})
		l := f.link()
		telemetry := c.publishPacket(0, events, 0, nil, "x") // the reader waits at the second of these
		c.Send(slices.Concat(telemetry, telemetry, c.publishPacket(0, "d/a", 0, nil, "x")))
		first := take(f.fixture, l.published, "message")
		l.session.Close(ingest.ReasonTakenOver)
		f.hub.hold.Store(false)
		first.done(nil)
		s := f.session()
		if take(f.fixture, s.published, "generic message"); !s.hello.Leaving {
			t.Error("the old connection may take the session back")
		}
	})
}

func TestATakeoverEndsASilentConnectionWithoutItsTimeout(t *testing.T) {
	bothWays(t, func(t *testing.T) {
		f := startBroker(t, func(o *Options) { o.Limits.LastReadTime = 2 * patience })
		c, s := f.user(hello{level: level5})
		s.out.Close(ingest.ReasonTakenOver)
		if code := c.closed(); code != codeTakenOver {
			t.Errorf("DISCONNECT %#x", code)
		}
	})
}

func TestAFailedWriteKeepsThePacketsThatHaveArrived(t *testing.T) {
	f := start(t, Limits{InFlight: 1, LastReadTime: patience})
	f.hub.hold.Store(true)
	near, far := net.Pipe()
	f.s.ServeConn(far, "mqttws")
	c := f.clientOn(near, level311)
	c.Send(hello{}.packet())
	c.Expect(typeConnack)
	l := f.link()
	message := c.publishPacket(0, events, 0, nil, "x")
	c.Send(slices.Concat([]byte{typePingreq << 4, 0}, message, message))
	near.Close()
	f.eventually("the failed write", func() bool { return l.session.(*conn).lastRead.Load() != nil })
	for range 2 {
		take(f, l.published, "message").done(nil)
	}
}
