package mqtt

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func TestAnAzureDeviceJoinsOnlyWhenItNeedsTheBroker(t *testing.T) {
	for name, use := range map[string]func(*client){
		"publish":   func(c *client) { c.publish(0, "d/a", 0, "x") },
		"subscribe": func(c *client) { c.Subscribe(0, "d/#") },
	} {
		t.Run(name, func(t *testing.T) {
			f := startBroker(t)
			c, _ := f.connect(hello{persist: true, will: events})
			c.Subscribe(0, "$iothub/twin/res/#", "devices/d/messages/devicebound/#", "devices/d/#")
			c.publish(2, events, 1, "x")
			if c.Acked(1); len(f.broker.sessions) > 0 {
				t.Fatal("Azure's topics have made the device join")
			}
			use(c)
			s := f.session()
			if h := s.hello; h.Who != (bus.Principal{Kind: bus.Device, Name: "d"}) || !h.CleanStart || h.ClientID != "" || h.Will != nil {
				t.Errorf("hello %+v", h)
			}
			take(f.fixture, s.resumes, "Resume")
			c.Conn.Close()
			take(f.fixture, s.ended, "farewell")

			if _, connack := f.connect(hello{persist: true}); connack.Body[0] != 1 || f.session().hello.CleanStart {
				t.Error("the device has not resumed its session in the broker")
			}
		})
	}
}

func TestAGenericDeviceHasASessionOnlyIfHubAndBrokerHaveOne(t *testing.T) {
	f := startBroker(t)
	present := func() bool {
		c, connack := f.connect(hello{user: "d", password: testKey, persist: true})
		c.Conn.Close()
		take(f.fixture, f.session().ended, "farewell")
		take(f.fixture, f.link().ended, "end of the link")
		return connack.Body[0] == 1
	}
	got := []bool{present(), present()}
	clear(f.broker.stored)
	got = append(got, present(), present())
	clear(f.hub.sessions)
	if got = append(got, present()); !slices.Equal(got, []bool{false, true, false, true, false}) {
		t.Errorf("session present: %v", got)
	}
}

func TestAnAzureDeviceWithGenericFiltersWaitsForTheBroker(t *testing.T) {
	f := startBroker(t)
	leave := func(c *client) {
		c.Conn.Close()
		take(f.fixture, f.link().ended, "end of the link")
	}
	c, _ := f.connect(hello{persist: true})
	c.Subscribe(0, "$iothub/twin/res/#", "devices/d/#")
	leave(c)
	f.broker.down.Store(true)
	c, _ = f.connect(hello{persist: true}) // Azure's filters do not need the broker
	f.broker.down.Store(false)
	c.Subscribe(0, "d/#")
	leave(c)
	take(f.fixture, f.session().ended, "farewell")

	f.broker.down.Store(true)
	c = f.dial()
	c.Send(hello{persist: true}.packet())
	c.expectBytes([]byte{typeConnack << 4, 2, 0, connUnavailable})
	leave(c)

	f.broker.down.Store(false)
	for _, present := range []byte{1, 0} {
		c, connack := f.connect(hello{persist: true})
		if connack.Body[0] != present {
			t.Errorf("session present: %d, want %d", connack.Body[0], present)
		}
		leave(c)
		take(f.fixture, f.session().ended, "farewell")
		clear(f.broker.stored) // as if the device had subscribed before the hub had a broker
	}
}

func TestTheBrokerGetsTheSubscriptionsThatWereMadeWithoutIt(t *testing.T) {
	f := startBroker(t)
	device := hello{user: "d", password: testKey, persist: true}
	c, _ := f.connect(device)
	c.Subscribe(1, "d/a", "d/b")
	c.Conn.Close()
	take(f.fixture, f.session().ended, "farewell")
	take(f.fixture, f.link().ended, "end of the link")
	f.broker.filters[bus.Principal{Kind: bus.Device, Name: "d"}] = []string{"d/a"}

	_, connack := f.connect(device)
	got := take(f.fixture, f.session().subscribed, "subscriptions")
	if want := []bus.Subscription{{Filter: "d/b", QoS: 1, RetainHandling: 2}}; connack.Body[0] != 1 || !slices.Equal(got, want) {
		t.Errorf("session present: %d; the broker gets %+v", connack.Body[0], got)
	}
}

func TestADeviceRetriesWhileTheBrokerIsDown(t *testing.T) {
	f := startBroker(t)
	f.broker.down.Store(true)
	c := f.dial()
	c.Send(hello{user: "d", password: testKey, will: "d/LWT"}.packet())
	c.expectBytes([]byte{typeConnack << 4, 2, 0, connUnavailable})
	f.refused("the broker is starting")
	if end := take(f.fixture, f.link().ended, "end of the link"); end.will != nil {
		t.Error("a refused connection has left a will")
	}

	c, _ = f.connect(hello{level: level5})
	c.publish(2, "d/a", 1, "x")
	if code := c.closed(); code != codeBusy || len(f.link().published) > 0 {
		t.Errorf("DISCONNECT %x, or the message that will come again is stored", code)
	}
}

func TestBareValuesAreWrappedOnlyForTelemetry(t *testing.T) {
	f := startBroker(t, func(o *Options) { o.WrapValues = true })
	c, _ := f.connect(hello{level: level5, will: "tele/d/LWT", willBody: "Offline"}) // a generic will makes it join
	l, s := f.link(), f.session()
	quotes := strings.Repeat(`"`, 200<<10)
	for _, tt := range []struct{ topic, payload, body, bag string }{
		{"power/d", "21.5", `{"power":21.5}`, "topic=power%2Fd" + jsonBag},
		{"d", "ON", `{"value":"ON"}`, "topic=d" + jsonBag},
		{"d/sensor/power/state", "1", `{"power":1}`, "topic=d%2Fsensor%2Fpower%2Fstate" + jsonBag},
		{"a", "cpu idle=1", "cpu idle=1", "topic=a&%24.ct=text%2Fplain"},
		{"a", "[1]", "[1]", "topic=a&%24.ct=text%2Fplain"},
		{"a", quotes, quotes, "topic=a&%24.ct=text%2Fplain"}, // too large when wrapped
	} {
		c.Send(c.publishPacket(0, tt.topic, 0, property(propContentType, "text/plain"), tt.payload))
		if m := take(f.fixture, l.published, "telemetry"); string(m.Body) != tt.body || m.Bag != tt.bag {
			t.Errorf("%.20s is stored as %.20s with %s", tt.payload, m.Body, m.Bag)
		}
		if m := f.shared(s, 1)[0]; string(m.Payload) != tt.payload {
			t.Errorf("subscribers get %.20s for %.20s", m.Payload, tt.payload)
		}
	}
	c.Conn.Close()
	stored, will := take(f.fixture, l.ended, "end of the link").will, s.hello.Will
	if string(stored.Body) != `{"LWT":"Offline"}` || string(will.Message.Payload) != "Offline" || !bytes.Equal(will.Telemetry, stored.Body) || will.Bag != stored.Bag {
		t.Errorf("the will is stored as %+v, and published as %+v", stored, will)
	}
}

func TestUnreleasedMessagesAreRecognizedAfterAReconnect(t *testing.T) {
	f := startBroker(t)
	c, s := f.user(hello{persist: true})
	for id := range byte(2) {
		c.publish(4, "a", uint16(id+1), "x")
		c.expectBytes([]byte{typePubrec << 4, 2, 0, id + 1})
	}
	c.Send([]byte{0x62, 2, 0, 1})
	c.Expect(typePubcomp)
	f.shared(s, 2)
	f.broker.hold.Store(true)
	c.publish(4, "a", 3, "stored while the connection ends")
	stored := take(f.fixture, s.published, "message")
	c.publish(4, "a", 4, "not stored")
	take(f.fixture, s.published, "message").done(ingest.ErrClosed)
	c.closed()
	stored.done(nil)
	// A very slow machine may give up waiting for the message 3.
	if got := take(f.fixture, s.ended, "farewell").Unreleased; !slices.Equal(got, []uint16{2, 3}) && !slices.Equal(got, []uint16{2}) {
		t.Fatalf("unreleased: %v", got)
	}

	f.broker.hold.Store(false)
	c, s = f.user(hello{persist: true})
	c.Send(c.publishPacket(8|4, "a", 2, nil, "repeat"), c.publishPacket(8|4, "a", 4, nil, "new"))
	c.expectBytes([]byte{typePubrec << 4, 2, 0, 2})
	c.expectBytes([]byte{typePubrec << 4, 2, 0, 4})
	if got := f.shared(s, 1); len(got) != 1 || string(got[0].Payload) != "new" {
		t.Errorf("subscribers get %+v", got)
	}
}

func TestUnreleasedMessagesCountTowardTheReceiveMaximum(t *testing.T) {
	f := startBroker(t, func(o *Options) { o.Limits.ReceiveMaximum = 2 })
	c, _ := f.user(hello{level: level5})
	for i, topic := range []string{"forbidden/a", "forbidden/b", "forbidden/c", "a"} { // a refusal ends the exchange
		c.publish(4, topic, uint16(i+1), "x")
		c.Expect(typePubrec)
	}
	c.Send(slices.Concat(c.publishPacket(4, "b", 8, nil, "x"), c.publishPacket(4, "c", 9, nil, "x")))
	c.expectBytes(ackOf(typePubrec, 8))
	c.expectBytes([]byte{typeDisconnect << 4, 2, codeReceiveMaximum, 0})
}

func TestPropertiesMarkAPrintablePayloadAsBytes(t *testing.T) {
	for _, props := range []*properties{
		{user: []ingest.Property{{Key: "fport", Value: "2"}}},
		{contentType: []byte("application/octet-stream")},
	} {
		m, _, err := identity{device: "d"}.genericTelemetry("d/up", publication{body: []byte("A1"), props: props}, true, nil)
		if err != nil || string(m.Body) != "A1" {
			t.Errorf("the body is %s (%v), want it unchanged", m.Body, err)
		}
	}
}

func TestABurstOfQoS2MessagesIsCompleted(t *testing.T) {
	f := startBroker(t, func(o *Options) { o.Limits.OutboundPackets = 8 })
	c, _ := f.user(hello{level: level5})
	const n = 300
	var messages, releases []byte
	for id := range uint16(n) {
		messages, releases = append(messages, c.publishPacket(4, "a", id+1, nil, "x")...), appendPubrel(releases, id+1, codeSuccess)
	}
	for i, burst := range [][]byte{messages, releases} {
		c.Send(burst)
		for id := range uint16(n) {
			c.expectBytes(ackOf([]byte{typePubrec, typePubcomp}[i], id+1))
		}
	}
}
