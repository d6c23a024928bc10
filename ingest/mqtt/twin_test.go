package mqtt

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

const (
	getTopic   = "$iothub/twin/GET/?$rid="
	patchTopic = "$iothub/twin/PATCH/properties/reported/?$rid="
)

func TestTwinIsAnsweredWithoutSubscription(t *testing.T) {
	for _, level := range []byte{4, 5} {
		f := start(t, Limits{})
		c, _ := f.connect(hello{level: level})
		l := f.link()
		const rid = "a%2fB c=1"
		c.publish(0, getTopic+rid, 0, " ")
		take(f, l.twins, "request")([]byte(`{"desired":{}}`), nil)
		if topic, body := c.received(); topic != "$iothub/twin/res/200/?$rid="+rid || body != `{"desired":{}}` {
			t.Errorf("%s: %s", topic, body)
		}
	}
}

func TestTwinGetWithQoS1IsAcknowledgedAtOnce(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	c.Subscribe(1, "$iothub/twin/res/#")
	c.publish(2, getTopic+"1", 7, "")
	c.Acked(7)
	take(f, f.link().twins, "request")([]byte("{}"), nil)
	c.received()
}

func TestReportedPatchIsAnswered204WithItsVersion(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	l := f.link()
	c.publish(2, patchTopic+"5&$version=3", 8, "\ufeff{\"a\":1}\x00") // a byte order mark, the end of a C string
	p := take(f, l.patches, "patch")
	if string(p.patch) != `{"a":1}` || p.ifVersion != 3 {
		t.Errorf("patch %s of version %d", p.patch, p.ifVersion)
	}
	c.Ping() // no PUBACK so far
	p.done(42, nil)
	if topic, body := c.received(); topic != "$iothub/twin/res/204/?$rid=5&$version=42" || body != "" {
		t.Errorf("%s: %q", topic, body)
	}
	c.Acked(8)
}

func TestOversizedReportedPatchGetsAStatus(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	l := f.link()
	for _, flags := range []byte{0, 2} {
		c.publish(flags, patchTopic+"7", 3, strings.Repeat("x", 2*maxPacket))
		if topic, body := c.received(); topic != "$iothub/twin/res/413/?$rid=7" || !strings.Contains(body, "413001") {
			t.Errorf("%s: %s", topic, body)
		}
	}
	c.Acked(3)
	c.Ping()
	if len(l.patches) > 0 {
		t.Error("the patch reached the hub")
	}
}

func TestReportedPatchMayDependOnAVersion(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	l := f.link()
	c.publish(2, patchTopic+"1", 1, "{}")
	if p := take(f, l.patches, "patch"); p.ifVersion != 0 {
		t.Errorf("version %d of a patch that names none", p.ifVersion)
	} else {
		p.done(2, nil)
	}
	c.received()
	c.Acked(1)
	for _, bad := range []string{"", "x", "0", "-1", "9223372036854775808"} {
		c.publish(2, patchTopic+"2&$version="+bad, 2, "{}")
		if topic, body := c.received(); topic != "$iothub/twin/res/400/?$rid=2" || !strings.Contains(body, "400004") {
			t.Errorf("$version=%s: %s %s", bad, topic, body)
		}
		c.Acked(2)
	}
	if len(l.patches) > 0 {
		t.Error("a patch of a bad version reached the hub")
	}
}

func TestTwinErrorsHaveStatusAndCode(t *testing.T) {
	tests := []struct {
		err    error
		status string
		code   int
	}{
		{fmt.Errorf("$x is no name: %w", ingest.ErrInvalid), "400", 400004},
		{ingest.ErrUnauthorized, "401", 401003},
		{ingest.ErrNotFound, "404", 404001},
		{fmt.Errorf("%w: %w", ingest.ErrInvalid, device.ErrFormat), "400", 400006},
		{ingest.ErrPrecondition, "412", 412001},
		{ingest.ErrTooLarge, "413", 413001},
		{device.ErrBusy, "429", 429001},
		{errors.New("secret detail"), "500", 500001},
	}
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	l := f.link()
	for i, tt := range tests {
		rid := fmt.Sprint(i)
		if i%2 == 0 {
			c.publish(0, getTopic+rid, 0, "")
			take(f, l.twins, "request")(nil, tt.err)
		} else {
			c.publish(0, patchTopic+rid, 0, "{}")
			take(f, l.patches, "patch").done(0, tt.err)
		}
		topic, body := c.received()
		var e struct {
			ErrorCode                         int
			TrackingID, Message, TimestampUTC string
		}
		if err := json.Unmarshal([]byte(body), &e); err != nil {
			t.Fatalf("%s: %v", body, err)
		}
		if topic != "$iothub/twin/res/"+tt.status+"/?$rid="+rid || e.ErrorCode != tt.code || e.TrackingID == "" || e.Message == "" {
			t.Errorf("%v: %s %s", tt.err, topic, body)
		}
		if e.TimestampUTC != "2027-01-15T08:00:00.0000000Z" {
			t.Errorf("timestamp %s", e.TimestampUTC)
		}
		if strings.Contains(body, "secret") {
			t.Errorf("inner error shown: %s", body)
		}
	}
}

// TestManyTwinRequestsAtOnceAreAllAnswered: SDKs send reported properties without waiting
// for the answers, so the bound is felt by the connection and by no request.
func TestManyTwinRequestsAtOnceAreAllAnswered(t *testing.T) {
	const bound, all = 2, 40
	for what, topic := range map[string]string{"patches": patchTopic, "reads": getTopic} {
		f := start(t, Limits{TwinRequests: bound})
		c, _ := f.connect(hello{})
		l := f.link()
		var packets []byte
		for i := range all {
			packets = append(packets, c.publishPacket(2, fmt.Sprint(topic, i), uint16(i+1), nil, "{}")...)
		}
		c.Send(packets)
		wait := func() int { return len(l.patches) + len(l.twins) }
		f.eventually("as many requests as may wait", func() bool { return wait() == bound })
		for range all {
			if n := wait(); n > bound {
				t.Fatalf("%d %s wait for the hub", n, what)
			}
			if topic == patchTopic {
				take(f, l.patches, "patch").done(1, nil)
			} else {
				take(f, l.twins, "request")([]byte("{}"), nil)
			}
		}
		for answers, acks := 0, 0; answers < all || acks < all; {
			p, err := c.Read()
			if err != nil {
				t.Fatal(err)
			}
			if p.Type() == typePuback {
				acks++
				continue
			}
			answers++
			if status := string(p.Body[2+len("$iothub/twin/res/"):][:3]); status != "200" && status != "204" {
				t.Fatalf("%s: %s", what, p.Body)
			}
		}
	}
}

// TestLargeTwinsAskedForAtOnceAreAllAnswered: their answers come one after the other when
// they don't fit side by side.
func TestLargeTwinsAskedForAtOnceAreAllAnswered(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	l := f.link()
	large := make([]byte, device.MaxDesiredSize+device.MaxReportedSize)
	const all = 40
	var packets []byte
	for i := range all {
		packets = append(packets, c.publishPacket(0, fmt.Sprint(getTopic, i), 0, nil, "")...)
	}
	c.Send(packets)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for range all {
			select {
			case answer := <-l.twins:
				answer(large, nil)
			case <-t.Context().Done():
				return
			}
		}
	}()
	for range all {
		if topic, body := c.received(); !strings.HasPrefix(topic, "$iothub/twin/res/200/") || len(body) != len(large) {
			t.Fatalf("%s with %d bytes", topic, len(body))
		}
	}
	<-done
}

func TestAConnectionThatEndsWaitsForNoTwin(t *testing.T) {
	f := start(t, Limits{LastReadTime: 1, TwinRequests: 1})
	c, _ := f.connect(hello{})
	l := f.link()
	c.publish(0, patchTopic+"1", 0, "{}")
	c.publish(0, patchTopic+"2", 0, "{}")
	answer := take(f, l.patches, "patch")
	l.session.Close(ingest.ReasonTakenOver)
	if e := take(f, l.ended, "end"); e.reason != ingest.ReasonTakenOver {
		t.Errorf("ended %v", e.reason)
	}
	answer.done(1, nil)
}

func TestTwinThatDoesNotFitIsTriedAgain(t *testing.T) {
	f := start(t, Limits{OutboundBytes: 10_000})
	c, _ := f.connect(hello{})
	l := f.link()
	c.publish(0, getTopic+"1", 0, "")
	take(f, l.twins, "request")(make([]byte, 10_000), nil)
	if topic, _ := c.received(); topic != "$iothub/twin/res/429/?$rid=1" {
		t.Errorf("%s", topic)
	}
	c.Ping()
}

func TestDesiredPatchReachesSubscribersOnly(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	l := f.link()
	if notified(c, l, 1) {
		t.Fatal("notified without a subscription")
	}
	c.Subscribe(1, desiredFilter)
	l.session.DesiredChanged(7, []byte(`{"a":null,"$version":7}`))
	if topic, body := c.received(); topic != "$iothub/twin/PATCH/properties/desired/?$version=7" || body != `{"a":null,"$version":7}` {
		t.Errorf("%s: %s", topic, body)
	}
	if sent, dropped := f.metric("desired_notifications_total", "sent"), f.metric("desired_notifications_total", "dropped"); sent != 1 || dropped != 1 {
		t.Errorf("%v sent, %v dropped", sent, dropped)
	}
}

func TestDesiredPatchDuringConnectFollowsConnack(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{persist: true})
	c.Subscribe(0, desiredFilter)
	leave(f, c, f.link())
	f.hub.connect = changeDuringConnect
	c, _ = f.connect(hello{persist: true})
	if topic, _ := c.received(); !strings.HasSuffix(topic, "?$version=9") {
		t.Errorf("%s", topic)
	}
}

func TestPacketsOverTheClientsMaximumAreDropped(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{level: 5, props: []byte{propMaximumPacket, 0, 0, 0, 100}})
	l := f.link()
	c.publish(0, getTopic+"1", 0, "")
	take(f, l.twins, "request")(make([]byte, 100), nil)
	c.publish(0, getTopic+"2", 0, "")
	take(f, l.twins, "request")(make([]byte, 10), nil)
	if topic, _ := c.received(); topic != "$iothub/twin/res/200/?$rid=2" {
		t.Errorf("%s", topic)
	}
}
