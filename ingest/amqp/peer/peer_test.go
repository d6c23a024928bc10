package peer

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const patience = 10 * time.Second

// taker accepts all links, and each message that comes.
type taker struct{}

func (taker) Plain(context.Context, string, string) error { return nil }
func (taker) Watch(time.Time)                             {}
func (taker) Closed()                                     {}

func (taker) Attach(l *Link) {
	if l.Attach.Receiver {
		l.Give(Outbound{Ready: func() {}})
		return
	}
	size := 1000
	if l.Attach.Target != nil && l.Attach.Target.Address == "large" {
		size = 1 << 20
	}
	l.Take(Inbound{Credit: 2, MaxSize: size, Take: func(d Delivery) { d.Settle(codec.State{Outcome: codec.Accepted}) }})
}

// client sends frames by hand.
type client struct {
	t  testing.TB
	nc net.Conn
	s  *Server
}

func dial(t testing.TB, l Limits) *client { return dialTo(t, taker{}, l) }

func dialTo(t testing.TB, h Handler, l Limits) *client {
	t.Helper()
	s := New("test", Options{Handler: func(*Conn, string) Handler { return h }, Limits: l})
	here, there := net.Pipe()
	s.ServeConn(there, "amqp")
	t.Cleanup(func() {
		here.Close()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Error(err)
		}
	})
	here.SetDeadline(time.Now().Add(patience))
	return &client{t, here, s}
}

// open is dial with the frames that begin a connection and a session on channel 0.
func open(t testing.TB, l Limits) *client { return dial(t, l).open() }

func (c *client) open() *client {
	t := c.t
	t.Helper()
	c.write(headerAMQP)
	var header [8]byte
	if _, err := io.ReadFull(c.nc, header[:]); err != nil {
		t.Fatal(err)
	}
	c.send(0, &codec.Open{ContainerID: "c", MaxFrameSize: 4096})
	c.want(&codec.Open{})
	c.send(0, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100, OutgoingWindow: 100})
	c.want(&codec.Begin{})
	return c
}

func (c *client) write(b []byte) {
	c.t.Helper()
	if _, err := c.nc.Write(b); err != nil {
		c.t.Fatal(err)
	}
}

func (c *client) send(channel uint16, body codec.Body) {
	c.t.Helper()
	b, at := codec.BeginFrame(nil, codec.FrameAMQP, channel)
	c.write(codec.EndFrame(body.Append(b), at))
}

// next reads a frame; nil is the end of the connection.
func (c *client) next() codec.Body {
	c.t.Helper()
	var head [codec.HeaderSize]byte
	if _, err := io.ReadFull(c.nc, head[:]); err != nil {
		return nil
	}
	h, err := codec.ReadHeader(head)
	if err != nil {
		c.t.Fatal(err)
	}
	rest := make([]byte, h.Size-codec.HeaderSize)
	if _, err := io.ReadFull(c.nc, rest); err != nil {
		c.t.Fatal(err)
	}
	if len(rest) == 0 {
		return c.next()
	}
	body, err := codec.ReadBody(rest)
	if err != nil {
		c.t.Fatal(err)
	}
	return body
}

// want reads until a frame of the type of like comes, and returns it.
func (c *client) want(like codec.Body) codec.Body {
	c.t.Helper()
	for {
		got := c.next()
		if got == nil {
			c.t.Fatalf("the connection has ended, want %T", like)
		}
		if sameType(got, like) {
			return got
		}
	}
}

func sameType(a, b codec.Body) bool {
	switch a.(type) {
	case *codec.Open:
		_, ok := b.(*codec.Open)
		return ok
	case *codec.Begin:
		_, ok := b.(*codec.Begin)
		return ok
	case *codec.Attach:
		_, ok := b.(*codec.Attach)
		return ok
	case *codec.Flow:
		_, ok := b.(*codec.Flow)
		return ok
	case *codec.Transfer:
		_, ok := b.(*codec.Transfer)
		return ok
	case *codec.Disposition:
		_, ok := b.(*codec.Disposition)
		return ok
	case *codec.Detach:
		_, ok := b.(*codec.Detach)
		return ok
	case *codec.End:
		_, ok := b.(*codec.End)
		return ok
	case *codec.Close:
		_, ok := b.(*codec.Close)
		return ok
	}
	return false
}

func id(n uint32) *uint32 { return &n }

func condition(e *codec.Error) codec.Symbol {
	if e == nil {
		return ""
	}
	return e.Condition
}

func TestAHandleThatIsUsedTwiceEndsItsSession(t *testing.T) {
	c := open(t, Limits{})
	for range 2 {
		c.send(0, &codec.Attach{Name: "l", Handle: 1, Target: &codec.Target{Address: "a"}})
	}
	if e := c.want(&codec.End{}).(*codec.End).Error; condition(e) != HandleInUse {
		t.Errorf("%v", e)
	}
	c.send(1, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100})
	c.want(&codec.Begin{})
	// What the peer sent before it knew does no harm, and with its end the channel is free.
	c.send(0, &codec.Flow{Handle: id(1), IncomingWindow: 100, Echo: true})
	c.send(0, &codec.End{})
	c.send(0, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100})
	c.want(&codec.Begin{})
}

func TestAnAttachWaitsForTheDetachThatItHasOvertaken(t *testing.T) {
	c := open(t, Limits{})
	c.send(0, &codec.Attach{Name: "old", Handle: 1, Target: &codec.Target{Address: "a"}})
	c.want(&codec.Flow{})
	c.send(0, &codec.Transfer{Handle: 1, DeliveryID: id(0), DeliveryTag: []byte("0"), Payload: make([]byte, 1001)})
	c.want(&codec.Detach{})
	c.send(0, &codec.Attach{Name: "new", Handle: 1, Target: &codec.Target{Address: "a"}})
	// This message belongs to the old link, so it must not reach the new one.
	c.send(0, &codec.Transfer{Handle: 1, DeliveryID: id(1), DeliveryTag: []byte("1"), Payload: []byte("late")})
	c.send(0, &codec.Detach{Handle: 1, Closed: true})
	if a := c.want(&codec.Attach{}).(*codec.Attach); a.Name != "new" {
		t.Fatalf("the answer is for the link %q", a.Name)
	}
	c.want(&codec.Flow{})
	c.send(0, &codec.Transfer{Handle: 1, DeliveryID: id(2), DeliveryTag: []byte("2"), Payload: []byte("first")})
	if d := c.want(&codec.Disposition{}).(*codec.Disposition); d.First != 2 {
		t.Errorf("the first settled delivery is %d", d.First)
	}
}

func TestMessagesBeyondTheCreditEndTheirLink(t *testing.T) {
	c := open(t, Limits{})
	c.send(0, &codec.Attach{Name: "l", Handle: 1, Target: &codec.Target{Address: "a"}})
	if f := c.want(&codec.Flow{}).(*codec.Flow); f.LinkCredit != 2 {
		t.Fatalf("credit %d", f.LinkCredit)
	}
	// The first of three goes on for ever, so that none is settled.
	c.send(0, &codec.Transfer{Handle: 1, DeliveryID: id(0), DeliveryTag: []byte("0"), Payload: make([]byte, 1001)})
	if e := c.want(&codec.Detach{}).(*codec.Detach).Error; condition(e) != TooLarge {
		t.Errorf("%v", e)
	}
	c.send(0, &codec.Transfer{Handle: 7, DeliveryID: id(1), DeliveryTag: []byte("1")})
	if e := c.want(&codec.End{}).(*codec.End).Error; condition(e) != UnattachedHandle {
		t.Errorf("%v", e)
	}
}

func TestWhatIsNoFrameEndsTheConnection(t *testing.T) {
	for name, c := range map[string]struct {
		bytes []byte
		want  codec.Symbol
	}{
		"too large":          {[]byte{0xff, 0xff, 0xff, 0xff, 2, 0, 0, 0}, Framing},
		"no such descriptor": {[]byte{0, 0, 0, 12, 2, 0, 0, 0, 0, 0x53, 0x99, 0x45}, Decode},
		"a body of nothing":  {[]byte{0, 0, 0, 9, 2, 0, 0, 0, 0}, Decode},
		"no session":         {[]byte{0, 0, 0, 12, 2, 0, 0, 9, 0, 0x53, 0x17, 0x45}, NotAllowed},
	} {
		t.Run(name, func(t *testing.T) {
			cl := open(t, Limits{})
			cl.write(c.bytes)
			if e := cl.want(&codec.Close{}).(*codec.Close).Error; condition(e) != c.want {
				t.Errorf("%v", e)
			}
		})
	}
}

func TestAnotherProtocolIsToldWhatIsSpokenHere(t *testing.T) {
	c := dial(t, Limits{})
	c.write([]byte("GET / HT"))
	var header [8]byte
	if _, err := io.ReadFull(c.nc, header[:]); err != nil || string(header[:]) != string(headerAMQP) {
		t.Errorf("%q, %v", header, err)
	}
	if c.next() != nil {
		t.Error("the connection goes on")
	}
}

func TestStrangersHaveFewLinks(t *testing.T) {
	c := open(t, Limits{Untrusted: 3})
	for i := range uint32(4) {
		c.send(0, &codec.Attach{Name: "l", Handle: i, Target: &codec.Target{Address: "a"}})
	}
	if e := c.want(&codec.Close{}).(*codec.Close).Error; condition(e) != LimitExceeded {
		t.Errorf("%v", e)
	}
}

// Who is sent away for no fault of his is told so in the words after which clients come again: for
// each session, and then for the connection.
func TestWhoIsSentAwayMayComeAgain(t *testing.T) {
	for name, away := range map[string]struct {
		limits Limits
		do     func(*Server)
	}{
		"nobody signs in":           {Limits{HandshakeTime: time.Second}, func(*Server) {}},
		"the node is shutting down": {Limits{}, func(s *Server) { s.each(func(c *Conn) { c.Close(errStops) }) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := open(t, away.limits)
				c.send(3, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100})
				c.want(&codec.Begin{})
				away.do(c.s)
				for range 2 {
					if e, ok := c.next().(*codec.End); !ok || condition(e.Error) != DetachForced {
						t.Fatalf("%+v, want the end of a session", e)
					}
				}
				if e, ok := c.next().(*codec.Close); !ok || condition(e.Error) != ConnectionForced {
					t.Errorf("%+v, want the end of the connection", e)
				}
			})
		})
	}
}

// asker leaves it to the test when a link is accepted.
type asker struct {
	taker
	links chan *Link
}

func (a asker) Attach(l *Link) { a.links <- l }

// Clients may give credit together with their attach, long before it is answered.
func TestCreditThatComesEarlyCounts(t *testing.T) {
	h := asker{links: make(chan *Link, 1)}
	c := dialTo(t, h, Limits{}).open()
	c.send(0, &codec.Attach{Name: "l", Handle: 1, Receiver: true, Source: &codec.Source{Address: "a"}})
	c.send(0, &codec.Flow{Handle: id(1), IncomingWindow: 100, LinkCredit: 5})
	c.send(1, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100})
	c.want(&codec.Begin{}) // the credit was read
	l, ready := <-h.links, make(chan bool, 1)
	go l.Give(Outbound{Ready: func() { ready <- l.Send(Message{Payload: []byte("x")}) }})
	c.want(&codec.Attach{})
	c.want(&codec.Transfer{})
	if !<-ready || l.Credit() != 4 {
		t.Errorf("%d messages may follow", l.Credit())
	}
}

// A token may run out before the handler has answered. A client waits for the answer before it looks
// at how the link ended.
func TestALinkWithoutAnAnswerIsRefusedWhenItEnds(t *testing.T) {
	h := asker{links: make(chan *Link, 1)}
	c := dialTo(t, h, Limits{}).open()
	c.send(0, &codec.Attach{Name: "l", Handle: 1, Receiver: true, Source: &codec.Source{Address: "a"}})
	l := <-h.links
	go l.End(Errorf(Unauthorized, "too late"))
	if a, ok := c.next().(*codec.Attach); !ok || a.Source != nil {
		t.Fatalf("%+v, want an attach without the end that is ours", a)
	}
	if d, ok := c.next().(*codec.Detach); !ok || condition(d.Error) != Unauthorized {
		t.Errorf("%+v, want the reason", d)
	}
	if l.Give(Outbound{}) {
		t.Error("the link was accepted afterwards")
	}
}

// Azure's SDK for Java begins the sessions of all its devices before one of them signs in.
func TestStrangersMayHaveASessionForEachDevice(t *testing.T) {
	c := open(t, Limits{})
	for channel := range uint16(1001) {
		c.send(channel+1, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100})
		c.want(&codec.Begin{})
	}
	for channel := range uint16(100) {
		c.send(channel+1002, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100})
		if e, ok := c.next().(*codec.End); ok {
			if condition(e.Error) != LimitExceeded {
				t.Errorf("%v", e.Error)
			}
			return
		}
	}
	t.Error("there is no limit")
}

// Whatever a peer sends, the server goes on and holds nothing of it afterwards.
func FuzzConnection(f *testing.F) {
	frame := func(b codec.Body) []byte {
		out, at := codec.BeginFrame(nil, codec.FrameAMQP, 0)
		return codec.EndFrame(b.Append(out), at)
	}
	f.Add(frame(&codec.Attach{Name: "l", Target: &codec.Target{Address: "a"}}))
	f.Add(append(frame(&codec.Attach{Name: "l", Target: &codec.Target{Address: "a"}}), frame(&codec.Transfer{DeliveryID: id(0), DeliveryTag: []byte("0"), Payload: []byte("x")})...))
	f.Add(append(frame(&codec.Attach{Name: "l", Receiver: true, Source: &codec.Source{Address: "a"}}), frame(&codec.Flow{Handle: id(0), LinkCredit: 1, Drain: true})...))
	f.Add(frame(&codec.Disposition{Receiver: true, Last: 1<<32 - 1, Settled: true}))
	f.Fuzz(func(t *testing.T, b []byte) {
		c := open(t, Limits{})
		read := make(chan struct{})
		go func() {
			defer close(read)
			_, _ = io.Copy(io.Discard, c.nc)
		}()
		_, _ = c.nc.Write(b)
		c.nc.Close()
		<-read
	})
}
