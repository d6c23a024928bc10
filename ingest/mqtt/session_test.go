package mqtt

import (
	"bytes"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

const desiredFilter = "$iothub/twin/PATCH/properties/desired/#"

func present(p rawmqtt.Packet) bool { return p.Body[0] == 1 }

// leave ends a connection politely and waits until the server knows.
func leave(f *fixture, c *client, l *fakeLink) {
	f.Helper()
	c.Send([]byte{0xe0, 0})
	if e := take(f, l.ended, "end"); e.reason != ingest.ReasonClient || e.will != nil {
		f.Fatalf("ended %+v", e)
	}
}

func notified(c *client, l *fakeLink, version int64) bool {
	c.T.Helper()
	l.session.DesiredChanged(version, []byte("{}"))
	c.Send([]byte{0xc0, 0})
	p, err := c.Read()
	if err != nil {
		c.T.Fatal(err)
	}
	if p.Type() == typePingresp {
		return false
	}
	c.Expect(typePingresp)
	return true
}

func TestSubscriptionsSurviveDisconnects(t *testing.T) {
	f := start(t, Limits{})
	c, p := f.connect(hello{persist: true})
	l := f.link()
	if present(p) {
		t.Error("a new session is present")
	}
	c.Subscribe(0, desiredFilter)
	for range 2 {
		leave(f, c, l)
		c, p = f.connect(hello{persist: true})
		l = f.link()
		if !present(p) {
			t.Fatal("the session is gone")
		}
		if !notified(c, l, 2) {
			t.Fatal("the subscription is gone")
		}
	}
	// A lost connection is no different.
	c.Conn.Close()
	if e := take(f, l.ended, "end"); e.reason != ingest.ReasonLost {
		t.Errorf("ended %v", e.reason)
	}
	c, p = f.connect(hello{persist: true})
	if l = f.link(); !present(p) || !notified(c, l, 3) {
		t.Error("the session is gone after the connection was lost")
	}
}

func TestCleanSessionForgets(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{persist: true})
	l := f.link()
	c.Subscribe(0, desiredFilter)
	leave(f, c, l)

	c, p := f.connect(hello{})
	l = f.link()
	if present(p) || notified(c, l, 2) {
		t.Error("a clean session has a past")
	}
	c.Subscribe(0, desiredFilter)
	leave(f, c, l)
	if len(l.stored) > 0 {
		t.Errorf("the hub was to keep %q", <-l.stored)
	}

	c, p = f.connect(hello{persist: true})
	l = f.link()
	if present(p) || notified(c, l, 2) {
		t.Error("a clean session has a future")
	}
}

func TestUnsubscribe(t *testing.T) {
	for _, level := range []byte{4, 5} {
		f := start(t, Limits{})
		c, _ := f.connect(hello{level: level})
		l := f.link()
		c.Subscribe(0, desiredFilter)
		if !notified(c, l, 1) {
			t.Fatal("not subscribed")
		}
		req := []byte{0, 3}
		if level == 5 {
			req = append(req, 0)
		}
		c.Send(frame(0xa2, req, str(desiredFilter), str("$iothub/methods/POST/#")))
		want := []byte{0, 3}
		if level == 5 {
			want = append(want, 0, codeSuccess, codeNoSubscription)
		}
		if p := c.Expect(typeUnsuback); !bytes.Equal(p.Body, want) {
			t.Errorf("UNSUBACK %x, want %x", p.Body, want)
		}
		if notified(c, l, 2) {
			t.Error("still subscribed")
		}
	}
}

func TestSubackGrantsWhatIsOwned(t *testing.T) {
	filters := []string{"$iothub/twin/res/#", desiredFilter, "$iothub/methods/POST/#", "devices/d/messages/devicebound/#",
		"devices/e/messages/devicebound/#", "#", "$share/g/a"}
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	if got, want := c.Subscribe(2, filters...), []byte{1, 1, 1, 1, 0x80, 0x80, 0x80}; !bytes.Equal(got, want) {
		t.Errorf("level 4: %x, want %x", got, want)
	}
	c, _ = f.connect(hello{level: 5})
	if got, want := c.Subscribe(0, filters...), []byte{0, 0, 0, 0, codeNotAuthorized, codeTopicFilter, codeShared}; !bytes.Equal(got, want) {
		t.Errorf("level 5: %x, want %x", got, want)
	}
	c, _ = f.connect(hello{id: "d/m"})
	if got, want := c.Subscribe(0, "devices/d/modules/m/#", "devices/d/modules/m/inputs/#", "devices/d/modules/n/#"), []byte{0, 0, 0x80}; !bytes.Equal(got, want) {
		t.Errorf("module: %x, want %x", got, want)
	}
}

func TestNewestConnectionTakesOver(t *testing.T) {
	f := start(t, Limits{})
	first, _ := f.connect(hello{persist: true})
	l1 := f.link()
	first.Subscribe(0, desiredFilter)
	second, p := f.connect(hello{persist: true, level: 5, props: []byte{propSessionExpiry, 0, 0, 1, 0}})
	l2 := f.link()
	first.closed()
	if e := take(f, l1.ended, "end"); e.reason != ingest.ReasonTakenOver {
		t.Errorf("ended %v", e.reason)
	}
	if !present(p) || !notified(second, l2, 2) {
		t.Error("the subscription did not move")
	}
	third, _ := f.connect(hello{level: 5})
	if code := second.closed(); code != codeTakenOver {
		t.Errorf("DISCONNECT %#x", code)
	}
	third.Ping()
	f.eventually("two take-overs", func() bool { return f.metric("session_takeovers_total") == 2 })
}

func TestStrangersTakeNothingOver(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	thief := f.dial()
	thief.Send(hello{password: "bad"}.packet())
	thief.Expect(typeConnack)
	c.Ping()
}

func TestFlappingIsCountedOnceAMinute(t *testing.T) {
	f := start(t, Limits{})
	for range flapLimit + 5 {
		f.connect(hello{})
	}
	f.eventually("the take-overs", func() bool { return f.metric("session_takeovers_total") == flapLimit+4 })
	f.eventually("one count of flapping", func() bool { return f.metric("session_flapping_total") == 1 })
	f.clock.advance(time.Minute)
	for range flapLimit {
		f.connect(hello{})
	}
	f.eventually("more take-overs", func() bool { return f.metric("session_takeovers_total") == 2*flapLimit+4 })
	f.eventually("a second count after a minute", func() bool { return f.metric("session_flapping_total") == 2 })
}

func TestSessionsOfLevel5Expire(t *testing.T) {
	f := start(t, Limits{})
	again := func(wait time.Duration) bool {
		c, p := f.connect(hello{level: 5, persist: true, props: []byte{propSessionExpiry, 0, 0, 0, 60}})
		l := f.link()
		leave(f, c, l)
		f.clock.advance(wait)
		return present(p)
	}
	again(59 * time.Second)
	if !again(60 * time.Second) {
		t.Error("gone before its time")
	}
	if again(60 * time.Second) {
		t.Error("there after its time")
	}
}

func TestDisconnectMayChangeTheExpiry(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{level: 5, props: []byte{propSessionExpiry, 0, 0, 0, 60}})
	l := f.link()
	c.Send(frame(0xe0, []byte{0}, block([]byte{propSessionExpiry, 0, 0, 0, 0})))
	take(f, l.ended, "end")
	if _, p := f.connect(hello{level: 5, persist: true}); present(p) {
		t.Error("the session is still there")
	}
}

// SUBACK says that the subscription outlives the process: it waits for the hub.
func TestSubackWaitsForTheHub(t *testing.T) {
	f := start(t, Limits{})
	waiting := make(chan func(error), 1)
	f.hub.keep = func(_ string, done func(error)) { waiting <- done }
	c, _ := f.connect(hello{persist: true})
	l := f.link()
	c.Send(frame(0x82, []byte{0, 9}, str(desiredFilter), []byte{1}))
	done := take(f, waiting, "what to keep")
	if notified := f.metric("desired_notifications_total", "sent"); notified != 0 {
		t.Error("it has subscribed already")
	}
	l.session.DesiredChanged(1, []byte("{}")) // before it has
	done(nil)
	if p := c.Expect(typeSuback); p.Body[2] != 1 {
		t.Errorf("SUBACK %x", p.Body)
	}
	if !notified(c, l, 2) {
		t.Error("it has not subscribed")
	}
	// The same again, with nobody to wait for, and a clean session likewise.
	c.Subscribe(1, desiredFilter)
	clean, _ := f.connect(hello{id: "e"})
	clean.Subscribe(0, desiredFilter)
	// Less is a change, too.
	c.Send(frame(0xa2, []byte{0, 3}, str(desiredFilter)))
	take(f, waiting, "what to keep")(device.ErrBusy)
	c.closed()
	if e := take(f, l.ended, "end"); e.reason != ingest.ReasonBusy {
		t.Errorf("ended %v", e.reason)
	}
	if len(l.stored) != 2 {
		t.Errorf("%d changes were to be kept", len(l.stored))
	}
}

func TestAConnectionThatEndsWaitsForNoHub(t *testing.T) {
	f := start(t, Limits{LastReadTime: 1})
	waiting := make(chan func(error), 1)
	f.hub.keep = func(_ string, done func(error)) { waiting <- done }
	c, _ := f.connect(hello{persist: true})
	l := f.link()
	c.Send(frame(0x82, []byte{0, 9}, str(desiredFilter), []byte{1}))
	done := take(f, waiting, "what to keep")
	l.session.Close(ingest.ReasonTakenOver)
	if e := take(f, l.ended, "end"); e.reason != ingest.ReasonTakenOver {
		t.Errorf("ended %v", e.reason)
	}
	done(nil)
}

func TestSubscriptionsAreKeptAsTheyAre(t *testing.T) {
	const own = "devices/%64/modules/m/"
	f := start(t, Limits{})
	c, _ := f.connect(hello{id: "d/m", persist: true})
	l := f.link()
	c.Subscribe(1, "$iothub/methods/POST/#", own+"#")
	c.Subscribe(0, "$iothub/twin/res/#", own+"inputs/#")
	take(f, l.stored, "subscriptions")
	text := take(f, l.stored, "subscriptions")
	want := "\x01\x02\x00\x07\x00\x0a\x1d" + own + "inputs/\x0d\x16" + own
	if text != want {
		t.Errorf("kept %q, want %q", text, want)
	}
	leave(f, c, l)
	c, p := f.connect(hello{id: "d/m", persist: true})
	l = f.link()
	if !present(p) || !l.session.Command(ingest.Command{Lock: "l1", Packet: 7, Body: []byte("x")}) {
		t.Fatal("the subscriptions are gone")
	}
	if p := c.Expect(typePublish); p.First != 0x32 || !bytes.HasPrefix(p.Body[2:], []byte(own)) {
		t.Errorf("PUBLISH %x %q", p.First, p.Body)
	}
	for _, bad := range []string{"\x02\x02\x00", "\x01", "\x01\x02", "\x01\x00\x00", "\x01\x10\x00", "\x01\x10\x01a", "\x01\x10\x03a//", "\x01\x12\x00", "\x01\x04\x00\x02\x00", "\x01\x02\x05abc", "\x01\x02\x80\x00"} {
		if s, ok := decodeSubscriptions(bad); ok {
			t.Errorf("%q is read as %+v", bad, s)
		}
	}
}

// Subscriptions that can't be read are none: the client is told that it begins anew.
func TestSubscriptionsOfAnotherProtocolAreNone(t *testing.T) {
	f := start(t, Limits{})
	f.hub.sessions["d/"] = &fakeKept{expiry: device.NeverExpires, subscriptions: "amqp"}
	if _, p := f.connect(hello{persist: true}); present(p) {
		t.Error("the session is present")
	}
}

func FuzzSubscriptions(f *testing.F) {
	f.Add("")
	f.Add("\x01\x02\x00\x07\x02ab")
	f.Add("\x01\x10\x04a/b/")
	f.Fuzz(func(t *testing.T, text string) {
		s, ok := decodeSubscriptions(text)
		if again := s.encode(); ok && again != text {
			t.Errorf("%q became %+v and %q", text, s, again)
		}
	})
}

func TestWill(t *testing.T) {
	const own = "devices/d/messages/events/a=b"
	tests := []struct {
		rule string
		h    hello
		end  func(*fixture, *client)
		want bool
	}{
		{"lost", hello{will: own, willBody: "bye"}, func(_ *fixture, c *client) { c.Conn.Close() }, true},
		{"protocol error", hello{will: own, willBody: "bye"}, func(_ *fixture, c *client) { c.Send([]byte{0, 0}) }, true},
		{"taken over", hello{will: own, willBody: "bye"}, func(f *fixture, _ *client) { f.connect(hello{}) }, true},
		{"goodbye", hello{will: own, willBody: "bye"}, func(_ *fixture, c *client) { c.Send([]byte{0xe0, 0}) }, false},
		{"goodbye with will", hello{level: 5, will: own, willBody: "bye"}, func(_ *fixture, c *client) { c.Send([]byte{0xe0, 1, 4}) }, true},
		{"with QoS 2", hello{will: own, willBody: "bye", flags: 2 << 3}, func(_ *fixture, c *client) { c.Conn.Close() }, true},
		{"with QoS 2 at level 5", hello{level: 5, will: own, willBody: "bye", flags: 2 << 3}, func(_ *fixture, c *client) { c.Conn.Close() }, true},
		{"no will", hello{}, func(_ *fixture, c *client) { c.Conn.Close() }, false},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			f := start(t, Limits{})
			c, _ := f.connect(tt.h)
			l := f.link()
			tt.end(f, c)
			e := take(f, l.ended, "end")
			if (e.will != nil) != tt.want {
				t.Fatalf("will %+v", e.will)
			}
			if tt.want && (string(e.will.Body) != "bye" || e.will.Bag != "a=b&iothub-MessageType=Will") {
				t.Errorf("will %q %q", e.will.Body, e.will.Bag)
			}
		})
	}
}
