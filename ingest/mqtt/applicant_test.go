package mqtt

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

// fakeRegistrar refuses the tokens "bad" and "busy", and answers with what it was asked. The
// operation "hang" blocks until its request is canceled.
type fakeRegistrar struct {
	ingest.Registrar
	hanging chan struct{}
}

func (r *fakeRegistrar) Authenticate(_ context.Context, a *ingest.Applicant) error {
	switch a.Token {
	case "bad":
		return fmt.Errorf("%w: wrong key", ingest.ErrUnauthorized)
	case "busy":
		return device.ErrUnavailable
	}
	return nil
}

func (r *fakeRegistrar) Register(_ context.Context, a *ingest.Applicant, body []byte) ingest.RegistrationResponse {
	return ingest.RegistrationResponse{Status: 202, RetryAfter: time.Second, Body: fmt.Appendf(nil, `"%s %s %s %d"`, a.Scope, a.ID, a.Token, len(body))}
}

func (r *fakeRegistrar) Poll(ctx context.Context, _ *ingest.Applicant, operation string) ingest.RegistrationResponse {
	if operation == "hang" && r.hanging != nil {
		r.hanging <- struct{}{}
		<-ctx.Done()
		return ingest.RegistrationError(503000, "canceled", time.Time{})
	}
	return ingest.RegistrationResponse{Status: 200, Body: fmt.Appendf(nil, "%q", operation)}
}

func startRegistrar(t *testing.T) (*fixture, *fakeRegistrar, chan ingest.Refusal) {
	r, refusals := &fakeRegistrar{hanging: make(chan struct{}, 1)}, make(chan ingest.Refusal, 16)
	return startWith(t, Options{Registrar: r, Generic: true, Refused: func(r ingest.Refusal) { refusals <- r }}), r, refusals
}

func applicantHello(level byte) hello {
	return hello{level: level, id: "d", user: "0ne1/registrations/d/api-version=2019-03-31&ClientVersion=test%2F1", password: "token"}
}

const (
	registerTopic = topicRegister + "/?$rid=1"
	pollTopic     = topicOperationStatus + "/?$rid=2&operationId="
)

// response expects a PUBLISH with QoS 1.
func (c *client) response() (topic, body string) {
	c.T.Helper()
	m := c.Next()
	if m.Flags != rawmqtt.QoS1 || m.ID == 0 || len(m.Properties) > 0 {
		c.T.Fatalf("PUBLISH %+v, want QoS 1, a packet ID and no properties", m)
	}
	return m.Topic, m.Body
}

func TestParseApplicantName(t *testing.T) {
	for _, c := range []struct{ user, client, want string }{
		{"0ne1/registrations/r/api-version=2019-03-31&ClientVersion=azure-iot-provisioning-device%2F1.9.1", "r", "0ne1 r"},
		{"0ne1/registrations/r/api-version=2019-03-31&ClientVersion=com.microsoft.azure.sdk.iot.dps.dps-device-client/2.1.3", "r", "0ne1 r"},
		{"0ne1/registrations/r/api-version=2019-03-31", "r", "0ne1 r"},
		{"0ne1/registrations/R:1/?api-version=2019-03-31", "", "0ne1 R:1"},
		{"0ne1/registrations/R%3A1?api-version=2019-03-31", "other", "0ne1 R:1"},
		{"0ne1/registrations/r", "r", "0ne1 r"},
		{"/registrations/r/", "r", " r"},
		{"0ne1/registrations/registrations/api-version=2019-03-31", "registrations", "0ne1 registrations"},
		{"hub/registrations/?api-version=2021-04-12", "registrations", ""},
		{"hub/registrations/?api-version=2021-04-12", "other", ""},
		{"hub/registrations/api-version=2016-11-14", "registrations", ""},
		{"hub/registrations/DeviceClientType=c", "registrations", ""},
		{"hub/registrations", "registrations", ""},
		{"hub/registrations/m/?api-version=2021-04-12", "registrations/m", ""},
		{"hub/Registrations/m/api-version=2016-11-14", "Registrations/m", ""},
		{"hub/registrations/registrations/?api-version=2021-04-12", "registrations/registrations", ""},
		{"registrations", "any", ""},
		{"hub/d/registrations/?api-version=2021-04-12", "d/registrations", ""},
	} {
		got := ""
		if scope, id, ok := parseApplicantName(c.user, c.client); ok {
			got = scope + " " + id
		}
		if got != c.want {
			t.Errorf("user %q, client %q: got %q, want %q", c.user, c.client, got, c.want)
		}
	}
}

func TestJavaApplicantIsRecognized(t *testing.T) {
	const name = "0ne1/registrations/r/api-version=2019-03-31"
	if !isJavaApplicant(name+"&ClientVersion=2019-03-31") || isJavaApplicant(name) || isJavaApplicant(name+"&ClientVersion=1.10.0") {
		t.Error("only the SDK for Java gives a date as its version")
	}
}

func TestApplicantRegistersAndPolls(t *testing.T) {
	f, _, _ := startRegistrar(t)
	for _, level := range []byte{level311, level5} {
		c, _ := f.connect(applicantHello(level))
		if got := c.Subscribe(2, "$dps/registrations/res/#", "$iothub/twin/res/#", "#"); got[0] != 1 || got[1] < 0x80 || got[2] < 0x80 {
			t.Errorf("SUBACK %x", got)
		}
		c.publish(2, registerTopic, 7, "{}")
		c.Acked(7)
		if topic, body := c.response(); topic != "$dps/registrations/res/202/?$rid=1&retry-after=1" || body != `"0ne1 d token 2"` {
			t.Errorf("register: %s %s", topic, body)
		}
		c.Send([]byte{0x40, 2, 0, 1})
		c.publish(0, pollTopic+"5.a%3Ab", 0, " ")
		if topic, body := c.response(); topic != "$dps/registrations/res/200/?$rid=2" || body != `"5.a:b"` {
			t.Errorf("poll: %s %s", topic, body)
		}
		c.Ping()
	}
}

func TestApplicantMaySendItsRequestWithConnect(t *testing.T) {
	f, _, _ := startRegistrar(t)
	c := f.dial()
	c.Send(applicantHello(level311).packet(), c.publishPacket(0, registerTopic, 0, nil, strings.Repeat(" ", 2000)))
	c.Expect(typeConnack)
	if _, body := c.received(); body != `"0ne1 d token 2000"` {
		t.Error(body)
	}
}

func TestApplicantIsNoSession(t *testing.T) {
	f, _, _ := startRegistrar(t)
	session, _ := f.connect(hello{id: "d"})
	link := f.link()
	h := applicantHello(level311)
	h.persist, h.will = true, "devices/d/messages/events/"
	first, _ := f.connect(h)
	second, connack := f.connect(h)
	first.Ping()
	if sessions, applicants := f.metric("connections"), f.metric("registration_connections"); sessions != 1 || applicants != 2 || connack.Body[0] != 0 {
		t.Errorf("%v sessions, %v applicants, CONNACK %x", sessions, applicants, connack.Body)
	}
	first.Conn.Close()
	second.Conn.Close()
	f.eventually("the end of the applicants", func() bool { return f.metric("registration_connections") == 0 })
	session.Ping()
	if len(f.hub.links)+len(link.ended)+len(link.published)+len(link.wills) > 0 {
		t.Error("the hub has heard of an applicant")
	}
}

func TestDeviceNamedRegistrationsKeepsItsUserName(t *testing.T) {
	f, _, _ := startRegistrar(t)
	for _, id := range []string{"registrations", "registrations/m"} {
		f.connect(hello{id: id})
		if cred := f.link().cred; strings.TrimSuffix(cred.DeviceID+"/"+cred.ModuleID, "/") != id {
			t.Errorf("%s connected as %+v", id, cred)
		}
	}
}

func TestApplicantIsRefused(t *testing.T) {
	f, _, refusals := startRegistrar(t)
	for _, c := range []struct {
		level byte
		token string
		want  byte
	}{{level311, "bad", connNotAuthorized}, {level5, "bad", codeNotAuthorized}, {level311, "busy", connUnavailable}} {
		h, client := applicantHello(c.level), f.dial()
		h.password = c.token
		client.Send(h.packet())
		if got := client.Expect(typeConnack).Body[1]; got != c.want {
			t.Errorf("%+v: CONNACK %#x", c, got)
		}
	}
	if len(refusals) > 0 {
		t.Errorf("the registrar's refusal was recorded again: %+v", <-refusals)
	}
}

func TestApplicantMayUseOnlyProvisioningTopics(t *testing.T) {
	f, _, refusals := startRegistrar(t)
	for _, topic := range []string{"devices/d/messages/events/", "$iothub/twin/GET/?$rid=1", "generic/topic", "$dps/registrations/res/200/?$rid=1", topicRegister + "/?$rid=#"} {
		c, _ := f.connect(applicantHello(level311))
		c.publish(2, topic, 1, "{}")
		c.closed()
		if r := take(f, refusals, "the refusal"); r.Client != "registrations/d" || !strings.Contains(r.Err.Error(), topic) {
			t.Errorf("%s: %+v", topic, r)
		}
	}
}

func TestLargeRegistrationRequestIsAnswered(t *testing.T) {
	f, _, _ := startRegistrar(t)
	c, connack := f.connect(applicantHello(level5))
	if !bytes.Contains(connack.Body, appendU32([]byte{propMaximumPacket}, maxApplicantPacket)) {
		t.Errorf("CONNACK %x does not allow the largest request", connack.Body)
	}
	c.publish(0, registerTopic, 0, strings.Repeat(" ", ingest.MaxRegistrationBytes))
	if _, body := c.received(); body != fmt.Sprintf(`"0ne1 d token %d"`, ingest.MaxRegistrationBytes) {
		t.Error(body)
	}
	for _, size := range []int{ingest.MaxRegistrationBytes + 1, 1 << 20} {
		c.publish(0, registerTopic, 0, strings.Repeat(" ", size))
		if topic, body := c.received(); topic != "$dps/registrations/res/400/?$rid=1" || !json.Valid([]byte(body)) {
			t.Errorf("%d bytes: %s %s", size, topic, body)
		}
	}
	c.Ping()
}

func TestApplicantsAreBounded(t *testing.T) {
	f, _, _ := startRegistrar(t)
	h := applicantHello(level5)
	h.keep = 10
	silent, _ := f.connect(h)
	f.eventually("the reader's first read", func() (reading bool) {
		f.s.each(func(c *conn) { reading = !c.busy.Load() })
		return reading
	})
	f.clock.advance(16 * time.Second)
	f.eventually("the keep-alive timeout", func() bool {
		f.s.sweep(false)
		return f.metric("registration_connections") == 0
	})
	if code := silent.closed(); code != codeKeepAlive {
		t.Errorf("DISCONNECT %#x", code)
	}

	var all []*client
	for range ingest.MaxApplicantsPerID + 1 {
		c, _ := f.connect(applicantHello(level5))
		all = append(all, c)
	}
	if code := all[0].closed(); code != codeTakenOver {
		t.Errorf("the oldest connection got DISCONNECT %#x", code)
	}
	all[1].Ping()
	f.clock.advance(f.s.limits.RegistrationTime)
	f.s.sweep(false)
	if code := all[1].closed(); code != codeNotAuthorized {
		t.Errorf("at the end of its lifetime a connection got DISCONNECT %#x", code)
	}
}

func TestApplicantsEndWhenTheNodeDrains(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	f, registrar, _ := startRegistrar(t)
	idle, _ := f.connect(applicantHello(level5))
	waiting, _ := f.connect(applicantHello(level5))
	waiting.publish(0, pollTopic+"hang", 0, " ")
	take(f, registrar.hanging, "the poll")
	if err := f.s.Vacate(context.Background(), 0); err != nil {
		t.Fatal(err)
	}
	if topic, _ := waiting.received(); topic != "$dps/registrations/res/503/?$rid=2" {
		t.Error(topic)
	}
	if a, b := idle.closed(), waiting.closed(); a != codeShuttingDown || b != codeShuttingDown {
		t.Errorf("DISCONNECT %#x and %#x", a, b)
	}
}

func FuzzRegistrationTopics(f *testing.F) {
	f.Add("0ne1/registrations/r/api-version=2019-03-31&ClientVersion=a%2F1", "r", registerTopic)
	f.Add("hub/registrations/m/?api-version=2021-04-12", "registrations/m", pollTopic+"5.a%3Ab")
	f.Add("hub/registrations/api-version=2016-11-14", "registrations", topicRegister)
	f.Fuzz(func(t *testing.T, user, client, topic string) {
		if scope, id, ok := parseApplicantName(user, client); ok {
			msg := connect{userName: user, clientID: client, hasUser: true}
			var no *refusal
			if _, err := msg.identify(false, true); !errors.As(err, &no) {
				t.Fatalf("user %q with client %q is a device and an applicant", user, client)
			}
			if id == "" || !strings.HasPrefix(user, scope+"/") {
				t.Fatalf("user %q gives the scope %q and the ID %q", user, scope, id)
			}
		}
		r, ok := parseRegistrationTopic(topic)
		if !ok {
			return
		}
		response := r.responseTopic(ingest.RegistrationResponse{Status: 429, RetryAfter: time.Second})
		if !strings.HasPrefix(topic, "$dps/registrations/") || strings.ContainsAny(response, "+#") || strings.Count(response, "&") != 1 || !strings.Contains(topic, r.rid) {
			t.Fatalf("%q is answered on %q", topic, response)
		}
	})
}

// FuzzApplicantPackets checks that no packet reaches code that needs a link to the hub.
func FuzzApplicantPackets(f *testing.F) {
	for _, level := range []byte{level311, level5} {
		c := client{mqtttest.Client{Level: level}}
		f.Add(level == level5, bytes.Join([][]byte{
			c.publishPacket(2, registerTopic, 1, nil, "{}"), {0x40, 2, 0, 0}, c.publishPacket(0, pollTopic+"a", 0, nil, " "), {0xc0, 0},
			frame(0x82, []byte{0, 1}, str("$dps/#"), []byte{1}), frame(0xa2, []byte{0, 1}, str("$dps/#")), {0xe0, 0},
		}, nil))
	}
	s := New(Options{Hub: newFakeHub(), Registrar: &fakeRegistrar{}})
	f.Fuzz(func(t *testing.T, v5 bool, stream []byte) {
		a := &applicant{conn: newConn(s, &bytesConn{in: stream})}
		a.ctx, a.cancel = context.WithCancel(context.Background())
		defer a.cancel()
		a.applicant, a.level, a.window, a.maxOut = a, level311, 2, 1<<20
		if v5 {
			a.level = level5
		}
		if a.serve() == nil || a.unacked > a.window {
			t.Fatalf("%d responses wait for a PUBACK", a.unacked)
		}
	})
}
