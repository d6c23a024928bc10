package mqtt

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest"
)

func TestCommandsOnGenericTopics(t *testing.T) {
	f := startWith(t, Options{Generic: true})
	c, _ := f.connect(hello{persist: true})
	l := f.link()
	c.Subscribe(0, "cmnd/#")
	c.Subscribe(1, "cmnd/d/+")
	send := func(topic, settled string) {
		t.Helper()
		l.session.Command(ingest.Command{Lock: "l", Topic: topic, Bag: "a=b", Packet: 7, Body: []byte("ON")})
		if settled == "" {
			return
		}
		if got := take(f, l.settled, "the outcome"); got != settled {
			t.Errorf("%s: %s, want %s", topic, got, settled)
		}
	}
	send("other", "abandon l")
	send("cmnd/all", "complete l")
	if topic, body := c.received(); topic != "cmnd/all" || body != "ON" {
		t.Errorf("received %q on %s", body, topic)
	}

	// A resumed session does not subscribe again, and the highest matching QoS counts.
	leave(f, c, l)
	c, _ = f.connect(hello{persist: true})
	l = f.link()
	send("cmnd/d/POWER", "")
	if p := c.Expect(typePublish); p.First != 0x32 || string(p.Body) != "\x00\x0ccmnd/d/POWER\x00\x07ON" || len(l.settled) > 0 {
		t.Errorf("received %x %q", p.First, p.Body)
	}
	c.Send([]byte{0x40, 2, 0, 7})
	if got := take(f, l.settled, "the outcome"); got != "complete l" {
		t.Errorf("after PUBACK: %s", got)
	}
	c.Send(frame(0xa2, []byte{0, 1}, str("cmnd/#")))
	c.Expect(typeUnsuback)
	send("cmnd/all", "abandon l")
	if l.session.Command(ingest.Command{Lock: "l", Body: []byte("x")}) {
		t.Error("a generic filter received a command without a topic")
	}
}

func TestAnMQTT5DeviceGetsThePropertiesOfACommand(t *testing.T) {
	f := startWith(t, Options{Generic: true})
	c, _ := f.connect(hello{level: level5, props: []byte{propMaximumPacket, 0, 0, 0, 100}})
	l := f.link()
	c.Subscribe(0, "c")
	l.session.Command(ingest.Command{Lock: "large", Topic: "c", Body: make([]byte, 100)})
	if got := take(f, l.settled, "the outcome"); got != "reject large" {
		t.Errorf("a command above the maximum packet size: %s", got)
	}
	l.session.Command(ingest.Command{Topic: "c", Bag: "%24.mid=m&%24.cid=c1&%24.ct=text%2Fplain&iothub-ack=full&k=v&bad=%00", Body: []byte("x")})
	props := block([]byte{propCorrelation}, str("c1"), []byte{propContentType}, str("text/plain"), []byte{propUser}, str("k"), str("v"))
	if p, want := c.Expect(typePublish), slices.Concat(str("c"), props, []byte("x")); !slices.Equal(p.Body, want) {
		t.Errorf("received %q, want %q", p.Body, want)
	}
}

func TestTheNextMessageOnTheResponseTopicAnswersARequest(t *testing.T) {
	f := startWith(t, Options{Generic: true})
	c, _ := f.connect(hello{level: level5})
	l := f.link()
	request := func() bool {
		return l.session.(ingest.TopicSession).Request(ingest.TopicRequest{RID: "r1", Topic: "c", ResponseTopic: "r", Body: []byte("x")})
	}
	if request() {
		t.Error("sent without a subscription")
	}
	c.Subscribe(1, "c")
	if !request() {
		t.Fatal("not sent")
	}
	props := block([]byte{propResponseTopic}, str("r"), []byte{propCorrelation}, str("r1"))
	if p, want := c.Expect(typePublish), slices.Concat(str("c"), props, []byte("x")); p.First != 0x30 || !slices.Equal(p.Body, want) {
		t.Errorf("received %x %q, want %q", p.First, p.Body, want)
	}
	c.publish(0, "other", 0, "1")
	c.Send(c.publishPacket(0, "r", 0, append([]byte{propCorrelation}, str("r0")...), "2"))
	c.publish(0, "r", 0, "3")
	c.publish(0, "r", 0, "4")
	for _, want := range []string{"1", "2", "3", "4"} {
		if got := take(f, l.published, "telemetry"); string(got.Body) != want {
			t.Errorf("stored %q, want %q", got.Body, want)
		}
	}
	if got := take(f, l.replies, "the response"); got != (methodReply{"r1", 200, "3"}) || len(l.replies) > 0 {
		t.Errorf("the response is %v, and %d follow", got, len(l.replies))
	}
}

func TestOnlyGenericFiltersAreStoredAsSuch(t *testing.T) {
	c := &conn{s: &Server{generic: true}, id: identity{"d", "m"}}
	var s subscriptions
	for _, filter := range []string{"$iothub/twin/res/#", "devices/d/modules/m/#", "devices/d/modules/m/inputs/#", "a/#/b"} {
		if c.noteFilter(&s, filter, 1, 0); s.granted != 0 {
			t.Fatalf("%s counts as generic", filter)
		}
	}
	c.noteFilter(&s, "a/b/#", 1, 0)
	c.noteFilter(&s, "a/c", 0, 3)
	const want = "\x01\x13\x01\x00a/b/#\x00\x06\x02c\x00"
	if read, ok := decodeSubscriptions(want); s.encode() != want || !ok || !read.equal(&s) {
		t.Errorf("stored as %q, and read as %v", s.encode(), read)
	}
	for filter, topic := range map[string]string{"devices/d/#": "devices/d/set", "$share/g/x/+": "x/y"} {
		if c.noteFilter(&s, filter, 0, 0); len(s.filters().Match(topic)) != 1 {
			t.Errorf("%s does not receive %s", filter, topic)
		}
	}
}
