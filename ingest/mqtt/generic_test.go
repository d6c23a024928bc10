package mqtt

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

const (
	testKey = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
	jsonBag = "&%24.ct=application%2Fjson&%24.ce=utf-8"
)

func startGeneric(t *testing.T) *fixture {
	t.Helper()
	return startWith(t, Options{Generic: true, Limits: Limits{Failures: 1000}})
}

func (f *fixture) dialTLS(addr string) *tls.Conn {
	f.Helper()
	nc, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true}) //nolint:gosec // the server is this test
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { nc.Close() })
	return nc
}

// signIn sends a CONNECT over TLS and returns the body of the CONNACK.
func (f *fixture) signIn(addr string, h hello) (*client, []byte) {
	f.Helper()
	c := f.clientOn(f.dialTLS(addr), max(h.level, level311))
	c.Send(h.packet())
	return c, c.Expect(typeConnack).Body
}

func TestGenericSignInIgnoresTheClientID(t *testing.T) {
	f := startGeneric(t)
	addr := serveTLS(t, f)
	for _, h := range []hello{
		{id: "DVES_1A2B3C"}, {id: "-"}, {id: "other"}, {id: "mosq/a b"}, {id: "-", level: 5},
		{name: "MQIsdp", level: 3, persist: true}, {name: "MQIsdp", level: 3, persist: true}, // the second one resumes
	} {
		h.user, h.password = "lamp", testKey
		c, connack := f.signIn(addr, h)
		if connack[0] != 0 || connack[1] != 0 {
			t.Fatalf("%+v: CONNACK %x", h, connack)
		}
		if got := f.link().cred; got.DeviceID != "lamp" || got.ModuleID != "" || got.Key != testKey || got.Token != "" {
			t.Errorf("%+v: credentials %+v", h, got)
		}
		c.Ping()
	}
}

func TestGenericSignInIsRejectedWithItsRemedy(t *testing.T) {
	lamp := hello{id: "-", user: "lamp", password: testKey}
	for name, tt := range map[string]struct {
		generic, encrypted bool
		h                  hello
		code               byte
		client, text       string
	}{
		"without the setting":          {false, true, lamp, 4, "lamp", "set mqtt.generic: true"},
		"MQTT 3.1 without the setting": {false, true, hello{name: "MQIsdp", level: 3}, 1, "d", "set mqtt.generic: true"},
		"will without the setting":     {false, true, hello{will: "tele/d/LWT"}, 5, "d", "set mqtt.generic: true"},
		"without TLS":                  {true, false, lamp, 5, "lamp", "only over TLS"},
		"no user name":                 {true, true, hello{noUser: true}, 4, "d", "use the device ID as the user name"},
		"invalid ID":                   {true, true, hello{user: "a b", password: testKey}, 4, "a b", "not a valid device ID"},
		"key as the user name":         {true, true, hello{user: testKey, password: "lamp"}, 5, "…", "looks like a key"},
		"will of another device":       {true, true, hello{user: "lamp", password: testKey, will: events}, 5, "lamp", "devices/lamp/messages/events/"},
	} {
		t.Run(name, func(t *testing.T) {
			refusals := make(chan ingest.Refusal, 1)
			f := startWith(t, Options{Generic: tt.generic, Refused: func(r ingest.Refusal) { refusals <- r }})
			f.hub.connect = func(_ context.Context, c ingest.Credentials, _ ingest.Session) error {
				if c.DeviceID == testKey {
					return fmt.Errorf("device %s: %w", c.DeviceID, ingest.ErrNotFound)
				}
				return nil
			}
			c := f.dial()
			if tt.encrypted {
				c.Conn.Close()
				c.Conn = f.dialTLS(serveTLS(t, f))
			}
			c.Send(tt.h.packet())
			if p := c.Expect(typeConnack); p.Body[1] != tt.code {
				t.Errorf("CONNACK %x, want code %d", p.Body, tt.code)
			}
			c.Conn.Close()
			if r := take(f, refusals, "refusal"); r.Client != tt.client || !strings.Contains(r.Err.Error(), tt.text) {
				t.Errorf("refusal of %q: %v", r.Client, r.Err)
			}
			if lines := f.log.lines(testKey[:20]); len(lines) > 0 {
				t.Errorf("the key is in the log: %s", lines)
			}
		})
	}
}

func TestGenericTopicBecomesAProperty(t *testing.T) {
	user := func(key, value string) []byte { return bytes.Join([][]byte{{propUser}, str(key), str(value)}, nil) }
	contentType := func(s string) []byte { return append([]byte{propContentType}, str(s)...) }
	f := startGeneric(t)
	c, _ := f.connect(hello{level: 5})
	l := f.link()
	for _, tt := range []struct {
		topic, body string
		flags       byte
		props       []byte
		bag         string
	}{
		{topic: "tele/d/SENSOR", body: ` {"t":1}`, bag: "topic=tele%2Fd%2FSENSOR" + jsonBag},
		{topic: "a", body: "[1]\x00", bag: "topic=a" + jsonBag},
		{topic: "a", body: "21.5", bag: "topic=a"},
		{topic: "a", body: `{"t":`, bag: "topic=a"},
		{topic: "a", body: "{\"t\":\"\xff\"}", bag: "topic=a"},
		{topic: "a", body: "1", flags: 1, bag: "topic=a&mqtt-retain=true"},
		{topic: "/Büro/a&$.cdid=e/", bag: "topic=%2FB%C3%BCro%2Fa%26%24.cdid%3De%2F"},
		{topic: "devices/kitchen/temperature", bag: "topic=devices%2Fkitchen%2Ftemperature"},
		{topic: "a", props: append(user("Topic", "b"), user("k", "v")...), bag: "topic=a&k=v"},
		{topic: "a", body: "{}", props: contentType("application/json"), bag: "topic=a" + jsonBag},
		{topic: "a", body: "{}", props: contentType("text/plain"), bag: "topic=a&%24.ct=text%2Fplain"},
		{topic: events + "k=v", body: "{}", bag: "k=v"},
	} {
		c.Send(c.publishPacket(2|tt.flags, tt.topic, 1, tt.props, tt.body))
		if code := c.Acked(1); code != 0 {
			t.Fatalf("%s: PUBACK %#x", tt.topic, code)
		}
		if m := take(f, l.published, "message"); m.Bag != tt.bag || string(m.Body) != tt.body {
			t.Errorf("%s %q: bag %s, body %q; want %s", tt.topic, tt.body, m.Bag, m.Body, tt.bag)
		}
	}
}

func TestAzureTopicsAreNeverGeneric(t *testing.T) {
	f := startGeneric(t)
	for topic, want := range map[string]ingest.Reason{
		"devices/e/messages/events/":           ingest.ReasonForbidden,
		"devices/e/messages/events?a=b":        ingest.ReasonForbidden,
		"devices/e/messages/devicebound/a=b":   ingest.ReasonForbidden,
		"devices/d/modules/m/messages/events/": ingest.ReasonForbidden,
		"devices/d/modules/m/inputs/in":        ingest.ReasonForbidden,
		"devices/d/messages/devicebound/":      ingest.ReasonProtocol,
		"$iothub/twin/GET/":                    ingest.ReasonProtocol,
		"$dps/registrations/PUT/":              ingest.ReasonProtocol,
	} {
		c, _ := f.connect(hello{})
		l := f.link()
		c.publish(2, topic, 1, "{}")
		if e := take(f, l.ended, "end"); e.reason != want || len(l.published) > 0 {
			t.Errorf("%s: ended as %s with %d messages", topic, e.reason, len(l.published))
		}
	}
}

func TestUnknownTopicNamesTheSettingOnlyIfItHelps(t *testing.T) {
	refusals := make(chan ingest.Refusal, 1)
	f := startWith(t, Options{Refused: func(r ingest.Refusal) { refusals <- r }})
	for topic, helps := range map[string]bool{"sensors/temp": true, "devices/kitchen/temp": true, "$iothub/twin/GET/": false, "devices/e/messages/events/": false} {
		c, _ := f.connect(hello{})
		c.publish(0, topic, 0, "1")
		if text := take(f, refusals, "refusal").Err.Error(); !strings.Contains(text, topic) || strings.Contains(text, "mqtt.generic: true") != helps {
			t.Errorf("%s: %s", topic, text)
		}
	}
}

func TestGenericWillIsTelemetry(t *testing.T) {
	f := startGeneric(t)
	c, _ := f.connect(hello{will: "tele/d/LWT", willBody: "Offline", flags: 0x20 | 1<<3})
	l := f.link()
	c.Conn.Close()
	will := take(f, l.ended, "end").will
	if will == nil || string(will.Body) != "Offline" || will.Bag != "topic=tele%2Fd%2FLWT&mqtt-retain=true&iothub-MessageType=Will" {
		t.Errorf("will %+v", will)
	}
}

func TestGenericFiltersAreGrantedAndStaySilent(t *testing.T) {
	f := startGeneric(t)
	c, _ := f.connect(hello{})
	l := f.link()
	codes := c.Subscribe(2, "cmnd/d/#", "#", "devices/kitchen/set", "devices/e/messages/devicebound/#", "$iothub/other", "$share/g/a")
	if want := []byte{1, 1, 1, 0x80, 0x80, 0x80}; !bytes.Equal(codes, want) {
		t.Errorf("SUBACK %x, want %x", codes, want)
	}
	if l.session.Command(ingest.Command{Lock: "a", Packet: 1}) || l.session.Method("1", "reboot", nil) {
		t.Error("a generic filter subscribed to commands or methods")
	}
}

func TestQoS2IsStoredOnceAndConfirmedWhenDurable(t *testing.T) {
	f := startGeneric(t)
	f.hub.hold.Store(true)
	c, _ := f.connect(hello{})
	l := f.link()
	expect := func(kind, id byte) {
		t.Helper()
		if p := c.Expect(kind); !bytes.Equal(p.Body, []byte{0, id}) {
			t.Fatalf("packet %x %x, want ID %d", p.First, p.Body, id)
		}
	}
	c.publish(4, "a", 1, "first")
	c.publish(8|4, "a", 1, "first")
	c.publish(4, "a", 1, "first") // without DUP
	c.Ping()                      // no PUBREC so far
	take(f, l.published, "message").done(nil)
	for range 3 {
		expect(typePubrec, 1)
	}
	if len(l.published) > 0 {
		t.Fatal("the repeat was stored")
	}
	c.Send([]byte{0x62, 2, 0, 1}, []byte{0x62, 2, 0, 9}) // 9 is from an earlier connection
	expect(typePubcomp, 1)
	expect(typePubcomp, 9)

	f.hub.hold.Store(false)
	c.publish(8|4, "a", 1, "second")
	expect(typePubrec, 1)
	if m := take(f, l.published, "message"); string(m.Body) != "second" {
		t.Errorf("body %q", m.Body)
	}
	c.publish(8|4, "a", 2, strings.Repeat("x", 2*maxPacket)) // or the client would resend it for ever
	expect(typePubrec, 2)
	if got := f.metric("messages_received_total", "2"); got != 2 {
		t.Errorf("%v messages were counted", got)
	}
}

func TestUnreleasedIDsAreBounded(t *testing.T) {
	var u unreleased
	for id := range uint16(1<<16 - 1) {
		if u.repeats(id+1) || !u.repeats(id+1) {
			t.Fatalf("the message %d or its repeat is not recognized", id+1)
		}
	}
	u.remove(1)
	if ids := u.sorted(); len(ids) != maxUnreleased || ids[0] != 2 || len(u.bits) != 1024 {
		t.Errorf("%d IDs from %d on are stored, and the set has %d words", len(ids), ids[0], len(u.bits))
	}
}

func TestPahoSignsInWithAKeyAndUsesQoS2(t *testing.T) {
	f := startGeneric(t)
	c := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(f.dialTLS(serveTLS(t, f)))})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	ack, err := c.Connect(ctx, &paho.Connect{KeepAlive: 30, CleanStart: true, UsernameFlag: true, Username: "lamp", PasswordFlag: true, Password: []byte(testKey)})
	if err != nil || ack.Properties.AssignedClientID != "lamp" {
		t.Fatalf("CONNACK %+v, %v", ack, err)
	}
	l := f.link()
	for i := range 200 { // more than the receive maximum
		if _, err := c.Publish(ctx, &paho.Publish{Topic: "a", QoS: 2, Payload: fmt.Append(nil, i)}); err != nil {
			t.Fatal(err)
		}
		if m := take(f, l.published, "message"); string(m.Body) != fmt.Sprint(i) {
			t.Fatalf("message %d is %q", i, m.Body)
		}
	}
	if err := c.Disconnect(&paho.Disconnect{}); err != nil {
		t.Error(err)
	}
}

// Whatever a client sends, the first property is its topic and no other property has that name.
func FuzzGenericBag(f *testing.F) {
	f.Add("tele/d/SENSOR", []byte(`{"t":1}`), "k")
	f.Add("a&topic=b/", []byte("\ufeff[1]\x00"), "TOPIC")
	f.Add("devices/d/modules/m/messages/events?", []byte("1"), "$.ct")
	f.Fuzz(func(t *testing.T, topic string, body []byte, key string) {
		if !isText([]byte(topic)) || !isText([]byte(key)) {
			return
		}
		if kind := (identity{device: "d"}).parseTopic([]byte(topic)).kind; kind != topicUnknown && kind != topicForeign && !mqtttopic.IsAzure(topic) {
			t.Fatalf("%q is one of the device's Azure topics, but counts as generic", topic)
		}
		p := publication{body: body, props: &properties{user: []ingest.Property{{Key: key, Value: "v"}}}}
		m, size, err := identity{}.genericTelemetry(topic, p, false, nil)
		bag := m.Bag
		if err != nil {
			return
		}
		props, err := ingest.ParseBag(bag)
		if err != nil || props[0] != (ingest.Property{Key: "topic", Value: topic}) || size != ingest.MessageSize(0, props) {
			t.Fatalf("bag %q of size %d: %v", bag, size, err)
		}
		for _, p := range props[1:] {
			if strings.EqualFold(p.Key, "topic") {
				t.Fatalf("bag %q has a second topic", bag)
			}
		}
	})
}

func BenchmarkGenericBag(b *testing.B) {
	body := []byte(`{"ts":"2026-01-02T03:04:05.678Z","temperature":21.53,"humidity":48.2,"battery":97,"status":"running"}`)
	for b.Loop() {
		if _, _, err := (identity{}).genericTelemetry("tele/plug-17/SENSOR", publication{body: body}, false, nil); err != nil {
			b.Fatal(err)
		}
	}
}
