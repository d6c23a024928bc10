package mqtt

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func TestAnOversizedRetainedMessageClearsTheOldValue(t *testing.T) {
	f := startBroker(t)
	user, userSession := f.user(hello{level: level5})
	device, _, deviceSession := f.device(hello{level: level5})
	for c, s := range map[*client]*fakeSession{user: userSession, device: deviceSession} {
		for _, size := range []int{ingest.MaxMessage + 1, maxPacket} {
			body := strings.Repeat("x", size)
			c.publish(0, "not/retained", 0, body)
			c.publish(1, "forbidden/a", 0, body)
			c.publish(2|1, "a", 1, body)
			c.expectBytes(appendAck(nil, typePuback, 1, codeQuota))
			if m := f.shared(s, 1)[0]; m.Topic != "a" || !m.Retain || len(m.Payload) > 0 {
				t.Errorf("the broker got %d bytes for %s", len(m.Payload), m.Topic)
			}
		}
	}
}

func TestARaisedLimitAppliesToSubscribersButNotToTelemetry(t *testing.T) {
	f := startBroker(t, func(o *Options) { o.MaxMessage = bus.MaxMessage })
	c, l, s := f.device(hello{level: level5})
	body := strings.Repeat("x", bus.MaxMessage)
	c.publish(2, "a", 1, body)
	c.Acked(1)
	f.refused("not stored as telemetry")
	c.publish(2, "a", 2, body+"x")
	c.expectBytes(appendAck(nil, typePuback, 2, codeQuota))
	f.refused("the limit is 960 KiB")
	c.publish(2, events, 3, body)
	c.expectBytes(appendAck(nil, typePuback, 3, codeQuota))

	d := bus.Delivery{Message: &f.shared(s, 1)[0]}
	f.eventually("the delivery", func() bool { return s.send(d) == 1 })
	if _, got := c.received(); got != body || len(l.published) > 0 {
		t.Errorf("the subscriber got %d bytes, and %d messages are telemetry", len(got), len(l.published))
	}
}
