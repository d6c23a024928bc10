package registration

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

func TestADeviceRegistersAndPolls(t *testing.T) {
	c := newRig(t, peer.Limits{}).applicant()
	got, response := c.exchange(request(operationRegister, `{"payload":1}`), assigning)
	if a := got.applicant; got.method != "register" || got.argument != `{"payload":1}` ||
		a.Scope != "0ne1" || a.ID != "pump-1" || a.Token != "good" || a.Protocol != "amqpws" || a.Listener != "https" {
		t.Errorf("the registrar got %+v", got)
	}
	if p := response.ApplicationProperties; string(response.GetData()) != string(assigning.Body) ||
		response.Properties.CorrelationID != "c1" || p["retry-after"] != int32(3) || p["Retry-After"] != int32(3) {
		t.Errorf("the response is %+v", response)
	}

	// Java's SDK sends neither a correlation ID nor a body.
	poll := &amqp.Message{ApplicationProperties: map[string]any{propertyOperation: operationPoll, propertyOperationID: "op-7"}}
	got, response = c.exchange(poll, ingest.RegistrationResponse{Status: 200, Body: []byte(`{}`)})
	if got.method != "poll" || got.argument != "op-7" || string(response.GetData()) != `{}` || len(response.ApplicationProperties) > 0 {
		t.Errorf("the registrar got %+v, and the response is %+v", got, response)
	}
	if got, _ = c.exchange(request(operationLookup, ""), assigning); got.method != "lookup" {
		t.Errorf("the registrar got %+v", got)
	}
	if len(c.hub.seen) > 0 {
		t.Errorf("the hub saw %q", <-c.hub.seen)
	}
}

func TestEverySpellingOfTheAddressNamesTheRegistration(t *testing.T) {
	r := newRig(t, peer.Limits{})
	for _, spelling := range []string{"/" + address, "amqps://host:5671/" + address, strings.ToUpper(address), "0ne1/registrations/pump%2D1"} {
		c := r.attach("", amqp.SASLTypePlain(address, "good"), spelling)
		if got, _ := c.exchange(request(operationRegister, ""), assigning); got.applicant.ID != "pump-1" {
			t.Errorf("%s: the registrar got %+v", spelling, got)
		}
	}
}

func TestACertificateNeedsNoPassword(t *testing.T) {
	r := newRig(t, peer.Limits{Handshake: 8 << 10})
	for name, sasl := range map[string]amqp.SASLType{"no SASL": nil, "EXTERNAL": amqp.SASLTypeExternal(""), "ANONYMOUS": amqp.SASLTypeAnonymous()} {
		body := strings.Repeat("x", enrollment.MaxPayload+1) // more than a client may send before it is trusted
		got, _ := r.attach("pump-1", sasl, address).exchange(request(operationRegister, body), assigning)
		if a := got.applicant; a.ID != "pump-1" || len(a.PeerCertificates) != 1 || got.argument != body {
			t.Errorf("%s: the registrar got %+v and %d bytes", name, a, len(got.argument))
		}
	}
}

// While the registrar cannot check credentials, it answers the poll of any client with 202.
func TestAnOpenPollDoesNotAuthenticateAConnection(t *testing.T) {
	r := newRig(t, peer.Limits{})
	trusted := func() (yes bool) {
		for h := range r.handlers.Range {
			yes = h.(*handler).conn.Trusted()
		}
		return yes
	}
	c := r.attach("busy", nil, address)
	poll := request(operationPoll, "")
	poll.ApplicationProperties[propertyOperationID] = "1"
	if c.exchange(poll, assigning); trusted() {
		t.Error("the connection is trusted after a poll that proved nothing")
	}
	if c.exchange(request(operationRegister, "{}"), assigning); !trusted() {
		t.Error("the connection is not trusted after its request was accepted")
	}
}

// errorCode returns the code in the JSON description of an error.
func errorCode(t *testing.T, e *amqp.Error) int {
	t.Helper()
	var body struct{ ErrorCode int }
	if err := json.Unmarshal([]byte(e.Description), &body); err != nil {
		t.Fatalf("the description %q: %v", e.Description, err)
	}
	return body.ErrorCode
}

func TestWrongCredentialsAreRefused(t *testing.T) {
	r := newRig(t, peer.Limits{})
	for _, certificate := range []string{"stranger", ""} {
		c := r.attach(certificate, nil, address)
		e := reasonOf(t, c.sender.Send(r.ctx, request(operationRegister, "{}"), nil))
		if e.Condition != amqp.ErrCondUnauthorizedAccess || errorCode(t, e) != 401002 {
			t.Errorf("certificate %q: got %v", certificate, e)
		}
	}
	for token, outcome := range map[string]string{"wrong": "0x1", "busy": "0x4"} {
		if _, err := r.connect("", amqp.SASLTypePlain(address, token)); err == nil || !strings.Contains(err.Error(), "code "+outcome) {
			t.Errorf("token %q: got %v, want the SASL outcome %s", token, err, outcome)
		}
	}
	r.must(r.server.Shutdown(r.ctx))
	if len(r.registrar.calls) > 0 {
		t.Errorf("the registrar got %+v", <-r.registrar.calls)
	}
	if n := r.refusals.Load(); n != 1 {
		t.Errorf("%d refusals were reported, want only the one that the registrar has not recorded", n)
	}
}

func TestAFailedRequestIsRejectedWithItsJSON(t *testing.T) {
	c := newRig(t, peer.Limits{}).applicant()
	for code, condition := range map[int]amqp.ErrCond{
		400004: "com.microsoft:argument-error", 401002: amqp.ErrCondUnauthorizedAccess, 404201: amqp.ErrCondNotFound,
		429001: "com.microsoft:device-container-throttled", 503000: amqp.ErrCondInternalError,
	} {
		r := ingest.RegistrationError(code, "no", time.Now())
		r.RetryAfter = 7 * time.Second
		c.registrar.responses <- r
		e := reasonOf(t, c.sender.Send(c.ctx, request(operationRegister, "{}"), nil))
		if e.Condition != condition || errorCode(t, e) != code || e.Info["retry-after"] != int32(7) || e.Info["Retry-After"] != int32(7) {
			t.Errorf("%d: got %v", code, e)
		}
	}
	c.exchange(request(operationRegister, "{}"), assigning) // the links are still usable
}

func TestMalformedRequestsDoNotReachTheRegistrar(t *testing.T) {
	c := newRig(t, peer.Limits{}).applicant()
	expect := func(m *amqp.Message, words string) {
		t.Helper()
		if e := reasonOf(t, c.sender.Send(c.ctx, m, nil)); errorCode(t, e) != 400004 || !strings.Contains(e.Description, words) {
			t.Errorf("got %v, want %q", e, words)
		}
	}
	expect(amqp.NewMessage(nil), propertyOperation)
	expect(request("iotdps-other", ""), "iotdps-other")
	expect(request(operationPoll, ""), propertyOperationID)
	c.must(c.receiver.Close(c.ctx))
	expect(request(operationRegister, "{}"), "attach a receiver")
	if limit := c.sender.MaxMessageSize(); limit != ingest.MaxRegistrationBytes {
		t.Errorf("the link takes messages of %d bytes", limit)
	}
	if len(c.registrar.calls) > 0 {
		t.Errorf("the registrar got %+v", <-c.registrar.calls)
	}
}

func TestAnApplicantHasOnlyItsOwnLinks(t *testing.T) {
	r := newRig(t, peer.Limits{})
	for _, c := range []*client{r.applicant(), r.attach("pump-1", nil, address)} {
		for _, other := range []string{"0ne1/registrations/pump-2", "0ne2/registrations/pump-1", "$cbs", "/devices/pump-1/messages/events"} {
			if _, err := c.session.NewSender(r.ctx, other, nil); reasonOf(t, err).Condition != amqp.ErrCondUnauthorizedAccess {
				t.Errorf("%s: got %v", other, err)
			}
		}
		for range maxLinks - 6 {
			_, err := c.session.NewSender(r.ctx, address, nil)
			r.must(err)
		}
		_, _ = c.session.NewSender(r.ctx, address, nil)
		if e := c.closedWith(); e.Condition != amqp.ErrCondResourceLimitExceeded {
			t.Errorf("one link too many: got %v", e)
		}
	}
	if len(r.hub.seen) > 0 {
		t.Errorf("the hub saw %q", <-r.hub.seen)
	}
}

func TestOtherConnectionsBelongToTheHub(t *testing.T) {
	r := newRig(t, peer.Limits{})
	for _, tc := range []struct{ user, first string }{
		{"", "devices/registrations/twin"},
		{"", "/devices/registrations/messages/events"},
		{"", "$cbs"},
		{"registrations@sas.hub", address},
		{"pump/registrations/x@sas.hub", address},
		{"service", address},
	} {
		var sasl amqp.SASLType
		if tc.user != "" {
			sasl = amqp.SASLTypePlain(tc.user, "good")
		}
		c, err := r.connect("pump-1", sasl)
		r.must(err)
		if tc.user != "" && next(r, r.hub.seen) != tc.user {
			t.Errorf("%+v: the hub did not get the user name", tc)
		}
		for _, link := range []string{tc.first, address} {
			_, err = c.session.NewSender(r.ctx, link, nil)
			r.must(err)
			if seen := next(r, r.hub.seen); seen != link {
				t.Errorf("%+v: the hub got the link %q, want %q", tc, seen, link)
			}
		}
	}
}

func TestResponsesThatNobodyTakesCloseTheConnection(t *testing.T) {
	r := newRig(t, peer.Limits{})
	c, err := r.connect("pump-1", nil)
	r.must(err)
	_, err = c.session.NewReceiver(r.ctx, address, &amqp.ReceiverOptions{Credit: -1})
	r.must(err)
	sender, err := c.session.NewSender(r.ctx, address, nil)
	r.must(err)
	for range maxWaiting / enrollment.MaxPayload {
		r.registrar.responses <- ingest.RegistrationResponse{Status: 200, Body: make([]byte, enrollment.MaxPayload)}
		_ = sender.Send(r.ctx, request(operationLookup, ""), nil)
	}
	if e := c.closedWith(); e.Condition != amqp.ErrCondResourceLimitExceeded {
		t.Errorf("got %v", e)
	}
}

func TestOneIDCannotFillTheNode(t *testing.T) {
	r := newRig(t, peer.Limits{})
	oldest := r.applicant()
	for range ingest.MaxApplicantsPerID {
		r.applicant()
	}
	if e := oldest.closedWith(); e.Condition != amqp.ErrCondResourceLimitExceeded {
		t.Errorf("got %v", e)
	}
}

func TestAConnectionEndsWhenItIsIdleOrOld(t *testing.T) {
	r := newRig(t, peer.Limits{})
	idle, polling := r.applicant(), r.applicant()
	for range maxLifetime/(maxIdle/2) - 1 {
		r.advance(maxIdle / 2)
		polling.exchange(request(operationLookup, ""), assigning)
	}
	if e := idle.closedWith(); !strings.Contains(e.Description, "idle timeout") {
		t.Errorf("the idle connection ended with %v", e)
	}
	r.advance(maxIdle * 3 / 4)
	if e := polling.closedWith(); !strings.Contains(e.Description, "lasts at most") {
		t.Errorf("the old connection ended with %v", e)
	}
}

func TestADrainCancelsTheRequestInFlight(t *testing.T) {
	r := newRig(t, peer.Limits{})
	c := r.applicant()
	_, err := c.sender.SendWithReceipt(r.ctx, request(operationRegister, "{}"), nil)
	r.must(err)
	next(r, r.registrar.calls)
	r.must(r.server.Vacate(r.ctx, 0))
	next(r, r.registrar.canceled)
	if e := c.closedWith(); e.Condition != amqp.ErrCondConnectionForced {
		t.Errorf("got %v", e)
	}
}
