package mqtt

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// A client that has its answer may have somebody call a method at once, and the
// hub must not say then that the device is not online.
func TestHubKnowsSubscriptionsBeforeTheClient(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{persist: true})
	l := f.link()
	answered := func(what string, kind byte) {
		t.Helper()
		take(f, l.ready, "readiness")
		s := l.session.(*conn)
		waits := false
		f.eventually("the flusher's rest", func() bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			waits = len(s.out) > 0
			return !s.writing
		})
		if !waits {
			t.Errorf("%s was written before the hub knew", what)
		}
		if !l.session.Method("r1", "m", nil) {
			t.Errorf("%s: the method was not sent", what)
		}
		f.hub.slow.Unlock()
		c.Expect(kind)
		if topic, _ := c.received(); topic != "$iothub/methods/POST/m/?$rid=r1" {
			t.Errorf("%s is followed by %s", what, topic)
		}
	}
	f.hub.slow.Lock()
	c.Send(frame(typeSubscribe<<4|2, []byte{0, 9}, str(methodFilter), []byte{0}))
	answered("SUBACK", typeSuback)
	leave(f, c, l)

	f.hub.slow.Lock()
	c = f.dial()
	c.Send(hello{persist: true}.packet())
	l = f.link()
	answered("CONNACK", typeConnack)
}

// TestAMethodMayBeSubscribedToByItself: the client gets its calls and no others.
func TestAMethodMayBeSubscribedToByItself(t *testing.T) {
	const reboot, update = "$iothub/methods/POST/reboot/#", "$iothub/methods/POST/up%64ate now/#"
	f := start(t, Limits{})
	c, _ := f.connect(hello{persist: true})
	l := f.link()
	calls := func(name, topic string) {
		t.Helper()
		if sent := l.session.Method("r1", name, nil); sent != (topic != "") {
			t.Errorf("%s: sent %t", name, sent)
		}
		if topic == "" {
			return
		}
		if got, _ := c.received(); got != "$iothub/methods/POST/"+topic+"/?$rid=r1" {
			t.Errorf("%s came by %s", name, got)
		}
	}
	if codes := c.Subscribe(0, reboot, update, reboot); !bytes.Equal(codes, []byte{0, 0, 0}) {
		t.Fatalf("SUBACK %x", codes)
	}
	if r := take(f, l.ready, "readiness"); r.feature != ingest.FeatureMethods || !r.on {
		t.Errorf("ready %+v", r)
	}
	leave(f, c, l)
	c, _ = f.connect(hello{persist: true})
	l = f.link()
	calls("reboot", "reboot")
	calls("update now", "up%64ate now") // as the client spells it
	calls("boot", "")
	c.Send(frame(0xa2, []byte{0, 3}, str(reboot), str("$iothub/methods/POST/other/#")))
	c.Expect(typeUnsuback)
	calls("reboot", "")
	calls("update now", "up%64ate now")
	c.Subscribe(0, "$iothub/methods/POST/#")
	calls("reboot", "reboot")
	c.Send(frame(0xa2, []byte{0, 3}, str(update), str("$iothub/methods/POST/#")))
	c.Expect(typeUnsuback)
	calls("update now", "")
}

// TestEveryFilterOfALongSubscribeIsAnswered: a limit on their number would cost the client
// its connection for asking.
func TestEveryFilterOfALongSubscribeIsAnswered(t *testing.T) {
	filters := make([]string, 5000)
	for i := range filters {
		filters[i] = "$iothub/methods/POST/method-" + strconv.Itoa(i) + "/#"
	}
	filters[len(filters)-1] = desiredFilter
	for _, level := range []byte{4, 5} {
		f := start(t, Limits{})
		c, _ := f.connect(hello{level: level, persist: true, props: []byte{propSessionExpiry, 0, 0, 1, 0}})
		codes := c.Subscribe(0, filters...)
		if len(codes) != len(filters) || codes[0] != 0 || codes[len(codes)-1] != 0 {
			t.Fatalf("level %d: %d codes for %d filters: %x…", level, len(codes), len(filters), codes[:2])
		}
		full := map[byte]byte{4: codeUnspecified, 5: codeQuota}[level]
		if codes[len(codes)-2] != full {
			t.Errorf("level %d: code %#x of a method for which there is no room", level, codes[len(codes)-2])
		}
		text := take(f, f.link().stored, "subscriptions")
		if len(text) > device.MaxSubscriptions {
			t.Errorf("the hub is to keep %d bytes", len(text))
		}
		if lines := f.log.lines("mqtt subscription rejected"); len(lines) != 1 {
			t.Errorf("%d lines in the log: %s", len(lines), lines)
		}
		c.Ping()
	}
}

func TestARefusedFilterIsInTheLog(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	c.Subscribe(0, desiredFilter, "devices/e/messages/devicebound/#", "b")
	if lines := f.log.lines("mqtt subscription rejected", "client=d", "foreign_filter", "devices/e/messages/devicebound/#", "filters=2"); len(lines) != 1 {
		t.Errorf("the log has %s", f.log.lines("refused"))
	}
}
