package mqtt

import (
	"crypto/tls"
	"fmt"
	"net"
	"runtime"
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
)

func TestIdlePolledConnectionsHaveNoGoroutineOrBuffer(t *testing.T) {
	const conns = 40
	f := start(t, Limits{})
	secure := serveTLS(t, f)
	before := runtime.NumGoroutine()
	for i := range conns {
		id := fmt.Sprint("d", i)
		var c *client
		if i%2 == 0 {
			c, _ = f.connect(hello{id: id})
		} else {
			c, _ = f.signIn(secure, hello{id: id})
		}
		c.Subscribe(0, desiredFilter)
		c.publish(2, "devices/"+id+"/messages/events/", 1, strings.Repeat("x", 3*pooledBufferSize))
		c.Acked(1)
	}
	f.eventually("return of the buffers", func() bool {
		held := false
		f.s.each(func(c *conn) { held = held || c.pooledBuf.Load() })
		return !held
	})
	f.eventually("end of the goroutines", func() bool { return runtime.NumGoroutine() < before+conns/4 })
}

// choppedConn sends what is written in pieces of a few bytes, or holds it back to send it together.
type choppedConn struct {
	net.Conn
	piece int // 0: hold back
	held  []byte
}

func (c *choppedConn) Write(p []byte) (int, error) {
	c.held = append(c.held, p...)
	for c.piece > 0 && len(c.held) > 0 {
		n, err := c.Conn.Write(c.held[:min(c.piece, len(c.held))])
		if err != nil {
			return 0, err
		}
		c.held = c.held[n:]
	}
	return len(p), nil
}

func TestTLSRecordsMayComeInPiecesOrTogether(t *testing.T) {
	bothWays(t, func(t *testing.T) {
		f := start(t, Limits{})
		nc, err := net.Dial("tcp", serveTLS(t, f))
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		under := &choppedConn{Conn: nc, piece: 1 << 20}
		c := f.clientOn(tls.Client(under, &tls.Config{InsecureSkipVerify: true}), level311)
		c.Send(hello{}.packet())
		c.Expect(typeConnack)
		l := f.link()

		under.piece = 3
		c.publish(2, events, 1, "in pieces")
		c.Acked(1)
		take(f, l.published, "message")

		// More than one read buffer, so that some records stay inside crypto/tls when the socket is empty.
		const together = 100
		body := func(id uint16) string { return fmt.Sprint(id, strings.Repeat("x", 300)) }
		under.piece = 0
		for id := uint16(1); id <= together; id++ {
			c.publish(2, events, id, body(id))
		}
		under.piece = 1 << 20
		c.Send([]byte{0xe0, 0})
		_ = nc.(*net.TCPConn).CloseWrite() // the server may have closed already
		for id := uint16(1); id <= together; id++ {
			if m := take(f, l.published, "message"); string(m.Body) != body(id) {
				t.Fatalf("message %d is %.10q", id, m.Body)
			}
		}
		if e := take(f, l.ended, "end"); e.reason != ingest.ReasonClient {
			t.Errorf("ended %v", e.reason)
		}
	})
}

func TestConnectionsThatWaitHoldUpNoOther(t *testing.T) {
	f := start(t, Limits{InFlight: 1, ReceiveMaximum: 1, OutboundBytes: 1 << 28})
	other, _ := f.connect(hello{id: "other"})
	f.link()

	deaf, _ := f.connect(hello{id: "deaf"})
	deaf.Subscribe(0, desiredFilter)
	const patches = 200 // more than any socket buffer holds
	session, patch := f.link().session, make([]byte, 64<<10)
	for range patches {
		session.DesiredChanged(1, patch)
	}
	other.Ping()

	f.hub.hold.Store(true)
	full, _ := f.connect(hello{})
	l := f.link()
	full.Send(full.publishPacket(2, events, 1, nil, "x"), full.publishPacket(2, events, 2, nil, "y"))
	first := take(f, l.published, "message")
	other.Ping()

	f.hub.slow.Lock()
	subscriber, _ := f.connect(hello{id: "subscriber"})
	subscriber.Send(frame(0x82, []byte{0, 1}, str("$iothub/methods/POST/#"), []byte{0}))
	take(f, f.link().ready, "subscription")
	other.Ping()
	f.hub.slow.Unlock()

	subscriber.Expect(typeSuback)
	first.done(nil)
	take(f, l.published, "message").done(nil)
	full.Acked(1)
	full.Acked(2)
	for range patches {
		if _, body := deaf.received(); len(body) != len(patch) {
			t.Fatalf("patch of %d bytes", len(body))
		}
	}
}
