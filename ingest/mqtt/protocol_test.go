package mqtt

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

// Each violation ends its connection, with its reason, and no other connection.
func TestBreachesEndTheConnection(t *testing.T) {
	pub := func(level, flags byte, topic string, id uint16, props []byte) []byte {
		return (&client{mqtttest.Client{Level: level}}).publishPacket(flags, topic, id, props, "x")
	}
	tests := []struct {
		rule   string
		b      []byte
		level  byte
		reason ingest.Reason
		label  string
		code   byte // at level 5
	}{
		{"second CONNECT", hello{}.packet(), 4, ingest.ReasonProtocol, "second_connect", 0},
		{"CONNACK from a client", []byte{0x20, 2, 0, 0}, 4, ingest.ReasonProtocol, "protocol_error", 0},
		{"type 0", []byte{0, 0}, 4, ingest.ReasonProtocol, "protocol_error", 0},
		{"AUTH", []byte{0xf0, 0}, 5, ingest.ReasonProtocol, "protocol_error", codeProtocol},
		{"QoS 2", pub(4, 4, events, 1, nil), 4, ingest.ReasonProtocol, "qos_2", 0},
		{"QoS 2 at level 5", pub(5, 4, events, 1, nil), 5, ingest.ReasonProtocol, "qos_2", codeQoS},
		{"QoS 3", pub(4, 6, events, 1, nil), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"DUP with QoS 0", pub(4, 8, events, 1, nil), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"packet id 0", pub(4, 2, events, 0, nil), 4, ingest.ReasonProtocol, "packet_id_zero", 0},
		{"PUBACK of packet id 0", []byte{0x40, 2, 0, 0}, 4, ingest.ReasonProtocol, "packet_id_zero", 0},
		{"PUBREL", []byte{0x62, 2, 0, 1}, 4, ingest.ReasonProtocol, "protocol_error", 0},
		{"foreign topic", pub(4, 2, "devices/e/messages/events/", 1, nil), 4, ingest.ReasonForbidden, "foreign_topic", 0},
		{"foreign topic at level 5", pub(5, 2, "devices/e/messages/events/", 1, nil), 5, ingest.ReasonForbidden, "foreign_topic", codeNotAuthorized},
		{"foreign topic with QoS 0", pub(4, 0, "devices/d/modules/m/messages/events/", 0, nil), 4, ingest.ReasonForbidden, "foreign_topic", 0},
		{"unknown topic", pub(4, 2, "a/b", 1, nil), 4, ingest.ReasonProtocol, "unknown_topic", 0},
		{"twin request without id", pub(4, 0, "$iothub/twin/GET/", 0, nil), 4, ingest.ReasonProtocol, "unknown_topic", 0},
		{"empty topic", pub(4, 2, "", 1, nil), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"topic alias", pub(5, 2, "", 1, []byte{propTopicAlias, 0, 1}), 5, ingest.ReasonProtocol, "topic_alias", codeTopicAlias},
		{"topic is not UTF-8", pub(4, 2, events+"a=\xff", 1, nil), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"topic with U+0000", pub(4, 2, events+"a=\x00", 1, nil), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"topic longer than the packet", []byte{0x32, 4, 0xff, 0xff, 'a', 'b'}, 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"PUBLISH without packet id", []byte{0x32, 3, 0, 1, 'a'}, 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"properties longer than the packet", []byte{0x30, 5, 0, 1, 'a', 0x7f, 0}, 5, ingest.ReasonProtocol, "malformed_packet", codeMalformed},
		{"remaining length of five bytes", []byte{0x30, 0xff, 0xff, 0xff, 0xff, 0x7f}, 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"QoS 0 that is too large", []byte{0x30, 0xff, 0xff, 0xff, 0x7f}, 4, ingest.ReasonTooLarge, "packet_too_large", 0},
		{"enormous SUBSCRIBE", []byte{0x82, 0x80, 0x80, 0x20}, 4, ingest.ReasonTooLarge, "packet_too_large", 0},
		{"SUBSCRIBE with bad flags", frame(0x80, []byte{0, 1}, str("#"), []byte{0}), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"SUBSCRIBE to nothing", frame(0x82, []byte{0, 1}), 4, ingest.ReasonProtocol, "protocol_error", 0},
		{"SUBSCRIBE with packet id 0", frame(0x82, []byte{0, 0}, str("#"), []byte{0}), 4, ingest.ReasonProtocol, "packet_id_zero", 0},
		{"SUBSCRIBE with QoS 3", frame(0x82, []byte{0, 1}, str("#"), []byte{3}), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"SUBSCRIBE with options of level 5", frame(0x82, []byte{0, 1}, str("#"), []byte{4}), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"SUBSCRIBE without options", frame(0x82, []byte{0, 1}, str("#")), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"SUBSCRIBE with an empty filter", frame(0x82, []byte{0, 1}, str(""), []byte{0}), 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"subscription identifier", frame(0x82, []byte{0, 1, 2, propSubscriptionID, 1}, str("#"), []byte{0}), 5, ingest.ReasonProtocol, "subscription_identifier", codeSubscriptionID},
		{"PINGREQ with a body", []byte{0xc0, 1, 0}, 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"DISCONNECT with a body", []byte{0xe0, 1, 0}, 4, ingest.ReasonProtocol, "malformed_packet", 0},
		{"session expiry that was none", frame(0xe0, []byte{0}, block([]byte{propSessionExpiry, 0, 0, 0, 9})), 5, ingest.ReasonProtocol, "protocol_error", codeProtocol},
	}
	f := start(t, Limits{})
	other, _ := f.connect(hello{id: "other"})
	f.link()
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			f.T = t
			before := f.metric("refused_total", tt.label)
			c, _ := f.connect(hello{level: tt.level})
			l := f.link()
			c.Send(tt.b)
			if code := c.closed(); code != tt.code {
				t.Errorf("DISCONNECT %#x, want %#x", code, tt.code)
			}
			if e := take(f, l.ended, "end"); e.reason != tt.reason {
				t.Errorf("reason %v, want %v", e.reason, tt.reason)
			}
			if got := f.metric("refused_total", tt.label); got != before+1 {
				t.Errorf("refused_total{%s} rose by %v", tt.label, got-before)
			}
			if len(l.published) > 0 {
				t.Error("the hub got a message")
			}
			other.Ping()
		})
	}
}

func TestUnknownPubackIsCountedOnly(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	c.Send([]byte{0x40, 2, 0, 7})
	c.Ping()
	if got := f.metric("refused_total", "unknown_puback"); got != 1 {
		t.Errorf("counted %v", got)
	}
}

func TestPacketsMayComeInAnyPieces(t *testing.T) { bothWays(t, packetsMayComeInAnyPieces) }

func packetsMayComeInAnyPieces(t *testing.T) {
	f := start(t, Limits{})
	c := f.dial()
	all := hello{}.packet()
	all = append(all, c.publishPacket(2, events+"a=b", 1, nil, "body")...)
	all = append(all, 0xc0, 0)
	all = append(all, c.publishPacket(2, events, 2, nil, "")...)
	for i := range all {
		c.Send(all[i : i+1])
	}
	c.Expect(typeConnack)
	c.Acked(1)
	c.Expect(typePingresp)
	c.Acked(2)
	l := f.link()
	if m := take(f, l.published, "message"); string(m.Body) != "body" || m.Bag != "a=b" {
		t.Errorf("message %q %q", m.Body, m.Bag)
	}
	if m := take(f, l.published, "message"); len(m.Body) != 0 || m.Bag != "" {
		t.Errorf("message %q %q", m.Body, m.Bag)
	}
}

func TestPacketsBehindConnectNeedNotWait(t *testing.T) { bothWays(t, packetsBehindConnectNeedNotWait) }

func packetsBehindConnectNeedNotWait(t *testing.T) {
	f := start(t, Limits{})
	c := f.dial()
	c.Send(hello{}.packet(), c.publishPacket(2, events, 1, nil, "early"), []byte{0xe0, 0})
	c.Expect(typeConnack)
	if m := take(f, f.link().published, "message"); string(m.Body) != "early" {
		t.Errorf("body %q", m.Body)
	}
}

// Whatever bytes come, the server answers or closes and does not panic.
func FuzzPackets(f *testing.F) {
	for _, level := range []byte{4, 5} {
		c := &client{mqtttest.Client{Level: level}}
		connect := hello{level: level, password: "t", will: events}.packet()
		f.Add(connect)
		f.Add(append(connect, c.publishPacket(2, events+"a=b", 1, nil, "x")...))
		f.Add(append(connect, c.publishPacket(2, "$iothub/twin/GET/?$rid=1", 1, nil, "x")...))
		f.Add(append(connect, frame(0x82, []byte{0, 1}, str("$iothub/twin/res/#"), []byte{0})...))
		generic := hello{level: level, id: "-", user: "d", password: "key", will: "tele/d/LWT"}.packet()
		f.Add(slices.Concat(generic, c.publishPacket(5, "tele/d/SENSOR", 1, nil, `{"t":1}`), []byte{0x62, 2, 0, 1}))
		user := hello{level: level, user: "anna", password: userSecret, persist: true, will: "a"}.packet()
		alias := []byte{propTopicAlias, 0, 1}
		f.Add(slices.Concat(user, c.publishPacket(4, "a", 1, alias, "x"), c.publishPacket(2, "$iothub/twin/GET/?$rid=1", 2, nil, ""), ackOf(typePubrec, firstID), ackOf(typePuback, 1)))
		for _, first := range [][]byte{connect, generic, user} {
			head := []byte{0, 1, 0}[:level-2]
			f.Add(slices.Concat(first, frame(0x82, head, str("$share/g/+/#"), []byte{2}, str("devices/d/#"), []byte{1}), frame(0xa2, head, str("a"))))
		}
		f.Add(append(connect, frame(0xe0, []byte{0}, block([]byte{propSessionExpiry, 0, 0, 0, 9}))...))
	}
	f.Add(hello{name: "MQIsdp", level: 3, user: "d", password: "key"}.packet())
	azure, generic := New(Options{Hub: ackHub{}}), New(Options{Hub: ackHub{}, Generic: true})
	broker := New(Options{Hub: ackHub{}, Broker: newFakeBroker(), WrapValues: true})
	f.Fuzz(func(t *testing.T, b []byte) {
		serveBytes(t, azure, b)
		serveBytes(t, generic, b)
		serveBytes(t, broker, b)
	})
}

func serveBytes(t *testing.T, s *Server, b []byte) {
	c := newConn(s, &bytesConn{in: b})
	packet, err := c.firstPacket(c.nc)
	if err != nil {
		return
	}
	msg, err := decodeConnect(packet, s.generic)
	if err != nil {
		return
	}
	c.level, c.mqtt31 = msg.level, msg.mqtt31
	c.negotiate(&msg)
	if msg.broker = s.broker != nil; msg.broker {
		c.member = newMember(&msg)
	}
	if msg.broker && msg.password == userSecret {
		c.member.user = "anna" // has no link, so a packet that reaches the code for devices panics
		will, _ := msg.busWill()
		if _, err := c.join(t.Context(), bus.Hello{Secret: userSecret, Will: will}); err != nil {
			t.Fatal(err)
		}
	} else if !admitBytes(t, c, &msg) {
		return
	}
	msg.connack(nil, false, s.generic, s)
	if b := c.serve(); b == nil {
		t.Fatal("the end of the stream had no reason")
	}
}

// admitBytes prepares the connection of a device, and reports whether its CONNECT is acceptable.
func admitBytes(t *testing.T, c *conn, msg *connect) bool {
	cred, err := msg.identify(c.s.generic, true)
	if err != nil {
		return false
	}
	if cred.Key != "" && !c.s.generic {
		t.Fatal("a key was accepted without Options.Generic")
	}
	c.clientID, c.id, c.link = msg.client(), identity{cred.DeviceID, cred.ModuleID}, ackLink{}
	if c.will, err = msg.will(c.id, c.s.generic, c.s.wrapValues); err != nil {
		return false
	}
	if _, err := c.joinAtConnect(t.Context(), msg); err != nil {
		t.Fatal(err)
	}
	return true
}
