package mqtt

import (
	"bytes"
	"net"
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

const firstID = bus.FirstPacketID

func ackOf(kind byte, id uint16) []byte { return appendAck(nil, kind, id, codeSuccess) }

func TestDeliveriesAreEncodedForEachVersion(t *testing.T) {
	f := startBroker(t)
	m := &bus.Message{Topic: "a", Payload: []byte("x"), Properties: property(propContentType, "t"), Expires: true, Expiry: 60}
	full := bus.Delivery{Message: m, IDs: []uint32{1, 300}, Expiry: 9, PacketID: firstID, QoS: 2, Retain: true, Dup: true}
	c, s := f.user(hello{})
	s.send(full, bus.Delivery{PacketID: firstID})
	c.expectBytes(c.publishPacket(8|4|1, "a", firstID, nil, "x"))
	c.expectBytes([]byte{0x62, 2, 0x80, 0})

	c, s = f.user(hello{level: level5, props: []byte{propTopicAliasMax, 0, 1, propMaximumPacket, 0, 0, 0, 64}})
	other := bus.Delivery{Message: &bus.Message{Topic: "b"}}
	all := []bus.Delivery{{Message: &bus.Message{Topic: "large", Payload: make([]byte, 55)}}, full, other, {Message: &bus.Message{Topic: "a"}}}
	if n := s.send(all...); n != 4 || !all[0].TooLarge || all[1].TooLarge {
		t.Fatalf("%d deliveries were taken: %+v", n, all)
	}
	alias := []byte{propTopicAlias, 0, 1}
	c.expectBytes(c.publishPacket(8|4|1, "a", firstID, slices.Concat([]byte{propMessageExpiry, 0, 0, 0, 9}, alias, []byte{propSubscriptionID, 1, propSubscriptionID, 0xac, 2}, m.Properties), "x"))
	c.expectBytes(c.publishPacket(0, "b", 0, nil, ""))
	c.expectBytes(c.publishPacket(0, "", 0, alias, ""))
	s.send(bus.Delivery{Message: &bus.Message{Topic: "a"}, QoS: 2, PacketID: firstID + 1})
	c.expectBytes(c.publishPacket(4, "a", firstID+1, alias, ""))
}

func TestASubscribersAnswersReachTheBroker(t *testing.T) {
	f := startBroker(t)
	c, s := f.user(hello{level: level5})
	for i := range uint16(3) {
		s.held.Store(firstID+i, true)
	}
	c.Send(ackOf(typePuback, firstID), ackOf(typePubrec, firstID+1), ackOf(typePubcomp, firstID+1), appendAck(nil, typePubrec, firstID+2, codeQuota),
		ackOf(typePuback, 1), ackOf(typePubrec, firstID+9))
	for _, want := range []answer{{firstID, bus.Complete}, {firstID + 1, bus.Received}, {firstID + 1, bus.Complete}, {firstID + 2, bus.Complete}} {
		if got := take(f.fixture, s.answers, "answer"); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	c.expectBytes([]byte{0x62, 3, 0x80, 9, codeUnknownPacketID})
}

func TestASubscriberThatStopsReadingHoldsBoundedMemory(t *testing.T) {
	f := startBroker(t)
	near, far := net.Pipe() // has no buffer
	t.Cleanup(func() { near.Close() })
	f.s.ServeConn(far, "mqttws")
	c := f.clientOn(near, level311)
	c.Send(hello{user: "anna", password: userSecret}.packet())
	c.Expect(typeConnack)
	s := f.session()
	for _, size := range []int{0, 1000, ingest.MaxMessage} {
		d := bus.Delivery{Message: &bus.Message{Topic: "a", Payload: make([]byte, size)}}
		for s.send(d) == 0 { // the last write may not have returned yet
			take(f.fixture, s.writable, "Writable")
		}
		taken := 1
		for s.send(d) == 1 {
			if taken++; taken*(size+5) > f.s.limits.OutboundBytes/2 {
				t.Fatalf("the connection has taken %d messages of %d bytes", taken, size)
			}
		}
		for range taken {
			c.Expect(typePublish)
		}
		c.Ping()
	}
}

func TestCommandsAndDeliveriesSharePacketIDsAndWindow(t *testing.T) {
	f := startBroker(t)
	c, l, s := f.device(hello{level: level5, props: []byte{propReceiveMaximum, 0, 2}})
	c.Subscribe(1, "devices/d/messages/devicebound/#")
	delivery := func(id uint16) bus.Delivery {
		return bus.Delivery{Message: &bus.Message{Topic: "a"}, QoS: 1, PacketID: id}
	}
	command := func(id uint16) bool { return l.session.Command(ingest.Command{Lock: "lock", Packet: id}) }
	if s.hello.Window != 1 || !command(firstID) || s.send(delivery(firstID)) != 0 {
		t.Fatalf("the window is %d, or a delivery has taken the ID of a command", s.hello.Window)
	}
	c.Expect(typePublish)
	c.Send(ackOf(typePuback, firstID))
	take(f.fixture, l.settled, "completion of the command")
	take(f.fixture, s.writable, "Writable")
	if len(s.answers) > 0 || s.send(delivery(firstID)) != 1 || command(firstID) {
		t.Fatal("the PUBACK has completed the delivery, or a command has taken the ID of a delivery")
	}
	if !command(1) || command(2) || s.send(delivery(firstID+1)) != 0 {
		t.Fatal("the client does not get exactly 2 messages")
	}
	c.Send(ackOf(typePuback, firstID))
	if take(f.fixture, s.answers, "answer"); s.send(delivery(firstID+1)) != 1 {
		t.Error("the PUBACK has made no room")
	}
}

func TestSubscriptionsGoToTheBroker(t *testing.T) {
	f := startBroker(t)
	c, s := f.user(hello{level: level5})
	take(f.fixture, s.resumes, "Resume")
	c.Send(frame(0x82, []byte{0, 1}, block([]byte{propSubscriptionID, 5}), str("a/#"), []byte{2 | 4 | 8 | 2<<4}, str("$share/g/b"), []byte{1},
		str("$iothub/#"), []byte{0}, str("devices/+/messages/events/#"), []byte{0}, str(string(bytes.Repeat([]byte("+/"), 5000))), []byte{0}, str("one/too/many"), []byte{0}))
	c.expectBytes(frame(0x90, []byte{0, 1, 0, 2, 1, codeNotAuthorized, codeNotAuthorized, codeTopicFilter, codeQuota}))
	want := []bus.Subscription{{Filter: "a/#", ID: 5, QoS: 2, NoLocal: true, RetainAsPublished: true, RetainHandling: 2}, {Filter: "$share/g/b", ID: 5, QoS: 1}, {Filter: "one/too/many", ID: 5}}
	if got := take(f.fixture, s.subscribed, "subscriptions"); !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
	take(f.fixture, s.resumes, "Resume")
	f.refused("$iothub/#", "users cannot subscribe")

	c.Send(frame(0xa2, []byte{0, 2, 0}, str("a/#"), str("b"), str("$iothub/#")))
	c.expectBytes(frame(0xb0, []byte{0, 2, 0, codeSuccess, codeNoSubscription, codeNoSubscription}))
	c.Send(frame(0x82, []byte{0, 3, 0}, str("$share/g/b"), []byte{4}))
	if code := c.closed(); code != codeProtocol {
		t.Errorf("a shared subscription with No Local: DISCONNECT %x", code)
	}
}

func TestADevicesWildcardBringsItsCommandsButNothingOfAzure(t *testing.T) {
	f := startBroker(t)
	c, l, s := f.device(hello{})
	if codes := c.Subscribe(2, "#", "a#", "devices/other/messages/devicebound/#"); !bytes.Equal(codes, []byte{2, 0x80, 0x80}) {
		t.Errorf("SUBACK %x", codes)
	}
	if got := take(f.fixture, s.subscribed, "subscriptions"); len(got) != 1 {
		t.Errorf("the broker has %+v", got)
	}
	l.session.DesiredChanged(2, []byte("{}"))
	if l.session.Command(ingest.Command{Lock: "a", Packet: 1}) || l.session.Method("1", "reboot", nil) {
		t.Error("# has subscribed to Azure's topics")
	}
	if !l.session.Command(ingest.Command{Lock: "b", Packet: 2, Topic: "cmnd/d/POWER", Body: []byte("ON")}) {
		t.Fatal("the command was not sent")
	}
	c.expectBytes(c.publishPacket(2, "cmnd/d/POWER", 2, nil, "ON"))
}
