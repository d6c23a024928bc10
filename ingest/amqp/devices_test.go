package amqp

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

func TestATokenSignsADeviceInOrNot(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	if got := r.signIn(s, "good", "hub.example%2Fdevices%2Fd1"); got[0] != 200 {
		t.Fatalf("status %d", got[0])
	}
	_, err := s.NewSender(r.ctx, "/devices/d1/messages/events", &amqp.SenderOptions{Properties: map[string]any{"com.microsoft:model-id": "dtmi:a;1"}})
	r.must(err)
	if l := r.link(); l.cred.DeviceID != "d1" || l.cred.Token != "good" || l.cred.Protocol != "amqp" || l.cred.ModelID != "dtmi:a;1" {
		t.Errorf("%+v", l.cred)
	}
}

func TestAWrongTokenIsRefusedAndOthersGoOn(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	if got := r.signIn(s, "bad", "hub/devices/d1"); got[0] != 401 {
		t.Fatalf("status %d", got[0])
	}
	_, err := s.NewSender(r.ctx, "/devices/d1/messages/events", nil)
	var e *amqp.Error
	if !errors.As(err, &e) || e.Condition != amqp.ErrCondUnauthorizedAccess {
		t.Errorf("a device that has not signed in: %v", err)
	}
	if got := r.signIn(r.session(), "good", "hub/devices/d2"); got[0] != 200 {
		t.Errorf("status %d", got[0])
	}
}

// A message is accepted when the log has it, and not before.
func TestTelemetryIsAcceptedByTheLog(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d 1")
	out, err := s.NewSender(r.ctx, "/devices/d%201/messages/events", nil)
	r.must(err)
	l := r.link()
	kind, content := "application/json", "utf-8"
	receipt, err := out.SendWithReceipt(r.ctx, &amqp.Message{
		Data:                  [][]byte{[]byte(`{"t":`), []byte(`1}`)},
		Properties:            &amqp.MessageProperties{MessageID: amqp.UUID{1}, CorrelationID: uint64(5), ContentType: &kind, ContentEncoding: &content},
		ApplicationProperties: map[string]any{"level": int32(3)},
		Annotations:           amqp.Annotations{"dt-subject": "thermostat"},
	}, nil)
	r.must(err)
	p := next(t, l.published)
	if want := "%24.mid=01000000-0000-0000-0000-000000000000&%24.cid=5&%24.ct=application%2Fjson&%24.ce=utf-8&%24.sub=thermostat&level=3"; string(p.Body) != `{"t":1}` || p.Bag != want {
		t.Errorf("%s with %s", p.Body, p.Bag)
	}
	p.done(nil)
	if state, err := receipt.Wait(r.ctx); err != nil || fmt.Sprintf("%T", state) != "*encoding.StateAccepted" {
		t.Errorf("%T, %v", state, err)
	}
	go func() { next(t, l.published).done(ingest.ErrTooLarge) }()
	err = out.Send(r.ctx, amqp.NewMessage([]byte("x")), nil)
	var no *amqp.Error
	if !errors.As(err, &no) || no.Condition != amqp.ErrCondMessageSizeExceeded {
		t.Errorf("%v", err)
	}
}

// Messages go over many small frames, and no two are mixed up.
func TestLargeMessagesComeInFrames(t *testing.T) {
	r := newRig(t, &amqp.ConnOptions{MaxFrameSize: 4096})
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	out, err := s.NewSender(r.ctx, "/devices/d1/messages/events", nil)
	r.must(err)
	l := r.link()
	body := bytes.Repeat([]byte("0123456789"), 20_000)
	go func() { next(t, l.published).done(nil) }()
	r.must(out.Send(r.ctx, amqp.NewMessage(body), nil))

	in, err := s.NewReceiver(r.ctx, "/devices/d1/messages/deviceBound", nil)
	r.must(err)
	if !next(t, l.ready) {
		t.Fatal("not ready for commands")
	}
	if !l.session.Command(ingest.Command{Lock: "a", Body: body[:60_000], Bag: "%24.mid=m1&k=v"}) {
		t.Fatal("the command was not sent")
	}
	m, err := in.Receive(r.ctx, nil)
	r.must(err)
	if !bytes.Equal(m.GetData(), body[:60_000]) || m.Properties.MessageID != "m1" || m.ApplicationProperties["k"] != "v" || *m.Properties.To != "/devices/d1/messages/deviceBound" {
		t.Errorf("%d bytes, %+v, %v", len(m.GetData()), m.Properties, m.ApplicationProperties)
	}
	r.must(in.AcceptMessage(r.ctx, m))
	if got := next(t, l.settled); got != (settled{"a", device.OutcomeComplete}) {
		t.Errorf("%+v", got)
	}
}

func TestOutcomesSettleCommands(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	in, err := s.NewReceiver(r.ctx, "/devices/d1/messages/devicebound", &amqp.ReceiverOptions{Credit: 2})
	r.must(err)
	l := r.link()
	next(t, l.ready)
	for lock, c := range map[string]struct {
		answer func(*amqp.Message) error
		want   device.Outcome
	}{
		"reject":  {func(m *amqp.Message) error { return in.RejectMessage(r.ctx, m, nil) }, device.OutcomeReject},
		"release": {func(m *amqp.Message) error { return in.ReleaseMessage(r.ctx, m) }, device.OutcomeAbandon},
	} {
		if !l.session.Command(ingest.Command{Lock: lock}) {
			t.Fatal("not sent")
		}
		m, err := in.Receive(r.ctx, nil)
		r.must(err)
		r.must(c.answer(m))
		if got := next(t, l.settled); got != (settled{lock, c.want}) {
			t.Errorf("%+v", got)
		}
	}
	// What nobody answered comes again.
	if !l.session.Command(ingest.Command{Lock: "left"}) {
		t.Fatal("not sent")
	}
	r.must(in.Close(r.ctx))
	if got := next(t, l.settled); got != (settled{"left", device.OutcomeAbandon}) {
		t.Errorf("%+v", got)
	}
}

func TestTwinsAndMethods(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	ask, err := s.NewSender(r.ctx, "/devices/d1/twin", &amqp.SenderOptions{SettlementMode: amqp.SenderSettleModeSettled.Ptr()})
	r.must(err)
	l := r.link()
	l.twin = `{"desired":{}}`
	answers, err := s.NewReceiver(r.ctx, "/devices/d1/twin", nil)
	r.must(err)
	for _, c := range []struct {
		operation, resource, body string
		status                    int32
		version                   any
		answer                    string
	}{
		{"GET", "", " ", 200, nil, l.twin},
		{"PATCH", "/properties/reported", `{"a":1}`, 204, int64(7), ""},
		{"PUT", "/notifications/twin/properties/desired", " ", 200, nil, ""},
		{"BURN", "", " ", 400, nil, "{"},
	} {
		m := &amqp.Message{Data: [][]byte{[]byte(c.body)}, Annotations: amqp.Annotations{"operation": c.operation}, Properties: &amqp.MessageProperties{CorrelationID: c.operation}}
		if c.resource != "" {
			m.Annotations["resource"] = c.resource
		}
		r.must(ask.Send(r.ctx, m, nil))
		a, err := answers.Receive(r.ctx, nil)
		r.must(err)
		if a.Annotations["status"] != c.status || a.Annotations["version"] != c.version || a.Properties.CorrelationID != c.operation || !strings.HasPrefix(string(a.GetData()), c.answer) {
			t.Errorf("%s: %v, %+v, %s", c.operation, a.Annotations, a.Properties, a.GetData())
		}
	}
	if got := next(t, l.patches); got != `{"a":1}` {
		t.Errorf("patch %s", got)
	}
	l.session.DesiredChanged(4, []byte(`{"$version":4}`))
	if a, err := answers.Receive(r.ctx, nil); err != nil || a.Properties != nil && a.Properties.CorrelationID != nil || string(a.GetData()) != `{"$version":4}` {
		t.Errorf("%+v, %v", a, err)
	}

	calls, err := s.NewReceiver(r.ctx, "/devices/d1/methods/devicebound", nil)
	r.must(err)
	reply, err := s.NewSender(r.ctx, "/devices/d1/methods/devicebound", nil)
	r.must(err)
	for !l.session.Method("5", "reboot", nil) { // the credit may be on its way
		if r.ctx.Err() != nil {
			t.Fatal("no credit for methods")
		}
	}
	m, err := calls.Receive(r.ctx, nil)
	r.must(err)
	if m.ApplicationProperties["IoThub-methodname"] != "reboot" || string(m.GetData()) != "null" {
		t.Errorf("%v %s", m.ApplicationProperties, m.GetData())
	}
	if _, ok := m.Properties.CorrelationID.(amqp.UUID); !ok {
		t.Errorf("the id of the call is a %T, and most SDKs answer only to a UUID", m.Properties.CorrelationID)
	}
	r.must(reply.Send(r.ctx, &amqp.Message{Data: [][]byte{[]byte("true")}, Properties: &amqp.MessageProperties{CorrelationID: m.Properties.CorrelationID}, ApplicationProperties: map[string]any{"IoThub-status": int32(200)}}, nil))
	if got := next(t, l.answers); got != "5 0 true" {
		t.Errorf("answer %s", got)
	}
}

// A session that has links of others, such as those to $cbs, goes on without the device.
func TestADeviceEndsWithoutTheOthersOfItsSession(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1", "hub/devices/d2")
	out, err := s.NewSender(r.ctx, "/devices/d1/messages/events", nil)
	r.must(err)
	r.link().session.Close(ingest.ReasonDisabled)
	var alone *amqp.LinkError
	if err := out.Send(r.ctx, amqp.NewMessage(nil), nil); !errors.As(err, &alone) || alone.RemoteErr == nil || alone.RemoteErr.Condition != amqp.ErrCondUnauthorizedAccess {
		t.Errorf("a disabled device sends: %v", err)
	}
	_, err = s.NewSender(r.ctx, "/devices/d2/messages/events", nil)
	r.must(err)
}

// The SDKs take amqp:unauthorized-access as final.
func TestADeviceThatReadsTooSlowlyMayConnectAgain(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	out, err := s.NewSender(r.ctx, "/devices/d1/messages/events", nil)
	r.must(err)
	l := r.link()
	l.session.Close(ingest.ReasonSlow)
	next(t, l.closed)
	var ended *amqp.LinkError
	if err := out.Send(r.ctx, amqp.NewMessage(nil), nil); !errors.As(err, &ended) || ended.RemoteErr == nil || ended.RemoteErr.Condition != amqp.ErrCondDetachForced {
		t.Errorf("the link has ended with %v", err)
	}
}

// One connection carries many devices, and one that ends takes nobody with it.
func TestDevicesOfAConnectionEndAlone(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	var audiences []string
	for i := range 100 {
		audiences = append(audiences, fmt.Sprintf("hub/devices/d%d", i))
	}
	links, senders := map[string]*fakeLink{}, map[string]*amqp.Sender{}
	for i, status := range r.signIn(s, "good", audiences...) {
		if status != 200 {
			t.Fatalf("device %d: %d", i, status)
		}
		id := fmt.Sprintf("d%d", i)
		out, err := r.session().NewSender(r.ctx, "/devices/"+id+"/messages/events", nil)
		r.must(err)
		links[id], senders[id] = r.link(), out
	}
	links["d7"].session.Close(ingest.ReasonDisabled)
	if got := next(t, links["d7"].closed); got != ingest.ReasonDisabled {
		t.Errorf("closed for %s", got)
	}
	var whole *amqp.SessionError
	if err := senders["d7"].Send(r.ctx, amqp.NewMessage(nil), nil); !errors.As(err, &whole) || whole.RemoteErr == nil || whole.RemoteErr.Condition != amqp.ErrCondUnauthorizedAccess {
		t.Errorf("a disabled device sends: %v", err)
	}
	for _, id := range []string{"d0", "d8", "d99"} {
		go func() { next(t, links[id].published).done(nil) }()
		r.must(senders[id].Send(r.ctx, amqp.NewMessage([]byte(id)), nil))
	}
	if got := r.signIn(r.session(), "new", "hub/devices/d0"); got[0] != 200 || next(t, links["d0"].renewed) != "new" {
		t.Errorf("a new token: %d", got[0])
	}
}
