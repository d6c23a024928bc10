package mqtt

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func TestADevicesPubackFollowsTelemetryAndBroker(t *testing.T) {
	f := startBroker(t)
	f.hub.hold.Store(true)
	f.broker.hold.Store(true)
	c, l, s := f.device(hello{level: level5})
	for i, topic := range []string{"d/1", "forbidden/2", "d/+", events, "d/5"} {
		c.publish(2, topic, uint16(i+1), "x")
	}
	for range 4 {
		take(f.fixture, l.published, "telemetry").done(nil)
	}
	last := take(f.fixture, l.published, "telemetry")
	first, fifth := take(f.fixture, s.published, "message"), take(f.fixture, s.published, "message")
	if first.all[0].Topic != "d/1" || fifth.all[0].Topic != "d/5" {
		t.Fatalf("subscribers get %+v and %+v", first.all, fifth.all)
	}
	fifth.done(nil)
	c.Ping() // no PUBACK so far
	first.done(nil)
	for id := range uint16(4) {
		if code := c.Acked(id + 1); code != codeSuccess {
			t.Errorf("PUBACK %d has the code %x", id+1, code)
		}
	}
	c.Ping()
	last.done(nil)
	c.Acked(5)
	f.refused(`"d/+" is stored as telemetry, but reaches no subscriber`)

	c.publish(2, "d/6", 6, "x")
	take(f.fixture, l.published, "telemetry").done(nil)
	take(f.fixture, s.published, "message").done(errors.New("the log is down"))
	if code := c.closed(); code != codeBusy {
		t.Errorf("DISCONNECT %x", code)
	}
}

// The payloads of a batch point into the read buffer, which moves between reads.
func TestBatchesKeepTheirOrderAndBytes(t *testing.T) {
	for _, name := range []string{"user", "device", "device with a full broker"} {
		t.Run(name, func(t *testing.T) {
			f := startBroker(t)
			f.s.hub = ackHub{} // which takes batches
			f.broker.full.Store(strings.Contains(name, "full"))
			h := hello{user: "d", password: testKey}
			if name == "user" {
				h.password = userSecret
			}
			c, _ := f.connect(h)
			var packets [][]byte
			payload := func(i int) string { return strings.Repeat(fmt.Sprint(i), 1+i*i%3000) }
			for i := range 200 {
				packets = append(packets, c.publishPacket(2, fmt.Sprint("d/", i/3), uint16(i+1), nil, payload(i)))
			}
			c.Send(packets...)
			for i, m := range f.shared(f.session(), 200) {
				if c.Acked(uint16(i + 1)); m.Topic != fmt.Sprint("d/", i/3) || string(m.Payload) != payload(i) {
					t.Fatalf("message %d is %.20q on %s", i, m.Payload, m.Topic)
				}
			}
		})
	}
}

func TestPropertiesAreForwardedAndAliasesResolved(t *testing.T) {
	f := startBroker(t)
	c, s := f.user(hello{level: level5})
	alias := []byte{propTopicAlias, 0, maxAliases}
	head := slices.Concat(property(propUser, "b", "1"), []byte{propPayloadFormat, 1}, property(propResponseTopic, "r"))
	tail := slices.Concat(property(propCorrelation, "\xff"), property(propUser, "a", "2"), property(propContentType, "t"))
	c.Send(c.publishPacket(1, "a", 0, slices.Concat(head, alias, []byte{propMessageExpiry, 0, 0, 0, 0}, tail), "1"),
		c.publishPacket(0, "", 0, alias, "2"), c.publishPacket(0, "b", 0, alias, "3"), c.publishPacket(0, "", 0, alias, "4"))
	want := []bus.Message{
		{Topic: "a", Payload: []byte("1"), Properties: slices.Concat(head, tail), Expires: true, Retain: true},
		{Topic: "a", Payload: []byte("2")}, {Topic: "b", Payload: []byte("3")}, {Topic: "b", Payload: []byte("4")},
	}
	if got := f.shared(s, 4); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
	for _, tt := range []struct {
		topic string
		props []byte
		code  byte
	}{
		{"a", []byte{propTopicAlias, 0, 0}, codeTopicAlias},
		{"a", []byte{propTopicAlias, 0, maxAliases + 1}, codeTopicAlias},
		{"", alias, codeProtocol}, // an alias ends with its connection
		{"a", property(propResponseTopic, "r/#"), codeProtocol},
	} {
		c, _ = f.user(hello{level: level5})
		c.Send(c.publishPacket(0, tt.topic, 0, tt.props, "x"))
		if code := c.closed(); code != tt.code {
			t.Errorf("%q: DISCONNECT %x, want %x", tt.props, code, tt.code)
		}
	}
}

func TestAnOversizedGenericMessageKeepsItsConnection(t *testing.T) {
	f := startBroker(t, func(o *Options) { o.Broker, o.Generic = nil, true })
	for _, level := range []byte{level311, level5} {
		c, _ := f.connect(hello{level: level, user: "d", password: testKey})
		l := f.link()
		for qos, kind := range []byte{0, typePuback, typePubrec} {
			for _, size := range []int{ingest.MaxMessage, 2 << 20} {
				c.publish(byte(qos)<<1, "zigbee2mqtt/bridge/definitions", 7, strings.Repeat("x", size))
				if r := f.refused("zigbee2mqtt/bridge/definitions", "the limit is 256 KiB"); r.Client != "d" || !errors.As(r.Err, new(bus.Denial)) {
					t.Errorf("refusal %+v", r)
				}
				if qos > 0 && level == level5 {
					c.expectBytes(appendAck(nil, kind, 7, codeQuota))
				} else if qos > 0 {
					c.expectBytes(appendAck(nil, kind, 7, codeSuccess))
				}
				c.Send(appendPubrel(nil, 7, codeSuccess))
				c.Expect(typePubcomp)
			}
		}
		c.publish(0, "a", 0, "small")
		if m := take(f.fixture, l.published, "telemetry"); string(m.Body) != "small" {
			t.Errorf("%.20q is stored", m.Body)
		}
	}
}

func TestAnOversizedMessageStillDefinesItsAlias(t *testing.T) {
	f := startBroker(t)
	c, s := f.user(hello{level: level5})
	alias := []byte{propTopicAlias, 0, 1}
	c.Send(c.publishPacket(0, "a", 0, alias, strings.Repeat("x", 2*maxPacket)), c.publishPacket(0, "", 0, alias, "small"))
	if m := f.shared(s, 1)[0]; m.Topic != "a" || string(m.Payload) != "small" {
		t.Errorf("subscribers get %.20q on %s", m.Payload, m.Topic)
	}
}

func FuzzForwardedProperties(f *testing.F) {
	f.Add(slices.Concat(property(propUser, "a", "b"), []byte{propTopicAlias, 0, 1, propPayloadFormat | 0x80, 0, 1, propMessageExpiry, 0, 0, 0, 1}, property(propResponseTopic, "r")))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		given, err := (&decoder{b: block(encoded)}).properties(propsOf(typePublish) | propsOfWill())
		if err != nil {
			return
		}
		forwarded := given.appendForwarded(nil)
		got, err := (&decoder{b: block(forwarded)}).properties(setOf(propPayloadFormat, propContentType, propResponseTopic, propCorrelation, propUser))
		given.seen &^= setOf(propMessageExpiry, propWillDelay, propTopicAlias)
		given.encoded, given.messageExpiry, given.willDelay, given.topicAlias = got.encoded, 0, 0, 0
		if err != nil || !reflect.DeepEqual(got, given) {
			t.Fatalf("%x is forwarded as %x: %v", encoded, forwarded, err)
		}
	})
}
