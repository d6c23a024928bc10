package registration

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/Azure/go-amqp"
	"go.uber.org/goleak"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	timeout = 30 * time.Second // for what must happen
	address = "0ne1/registrations/pump-1"
)

// call is a request that has reached the registrar.
type call struct {
	method    string
	applicant ingest.Applicant
	argument  string
}

// fakeRegistrar accepts the token "good" and the certificate of pump-1. It is unavailable for the
// token and the certificate "busy".
type fakeRegistrar struct {
	calls     chan call
	responses chan ingest.RegistrationResponse // a request waits for the next of these
	canceled  chan struct{}
	challenge func(*ingest.Applicant) ([]byte, error)
}

func (f *fakeRegistrar) Authenticate(_ context.Context, a *ingest.Applicant) error {
	switch {
	case a.Token == "busy", len(a.PeerCertificates) > 0 && a.PeerCertificates[0].Subject.CommonName == "busy":
		return errors.New("the partition is moving")
	case a.Token == "good", len(a.PeerCertificates) > 0 && a.PeerCertificates[0].Subject.CommonName == "pump-1":
		return nil
	}
	return ingest.ErrUnauthorized
}

func (f *fakeRegistrar) Challenge(_ context.Context, a *ingest.Applicant) ([]byte, error) {
	return f.challenge(a)
}

func (f *fakeRegistrar) respond(ctx context.Context, c call) ingest.RegistrationResponse {
	f.calls <- c
	select {
	case r := <-f.responses:
		return r
	case <-ctx.Done():
		f.canceled <- struct{}{}
		return ingest.RegistrationError(503000, "canceled", time.Time{})
	}
}

func (f *fakeRegistrar) Register(ctx context.Context, a *ingest.Applicant, body []byte) ingest.RegistrationResponse {
	return f.respond(ctx, call{"register", *a, string(body)})
}

func (f *fakeRegistrar) Poll(ctx context.Context, a *ingest.Applicant, operation string) ingest.RegistrationResponse {
	return f.respond(ctx, call{"poll", *a, operation})
}

func (f *fakeRegistrar) Lookup(ctx context.Context, a *ingest.Applicant) ingest.RegistrationResponse {
	return f.respond(ctx, call{"lookup", *a, ""})
}

// fakeHub accepts every password and link, and records the user names and link names.
type fakeHub struct{ seen chan string }

func (h fakeHub) Plain(_ context.Context, user, _ string) error { h.seen <- user; return nil }
func (h fakeHub) Watch(time.Time)                               {}
func (h fakeHub) Closed()                                       {}

func (h fakeHub) Attach(l *peer.Link) {
	h.seen <- l.Attach.Target.Address
	l.Take(peer.Inbound{Credit: 1})
}

// rig is a server with a fake registrar and a fake hub.
type rig struct {
	t         testing.TB
	ctx       context.Context
	server    *peer.Server
	registrar *fakeRegistrar
	hub       fakeHub
	skew      atomic.Int64 // of the clock
	refusals  atomic.Int32 // that package peer has reported
	handlers  sync.Map     // *handler -> nil
}

func newRig(t testing.TB, limits peer.Limits) *rig {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	r := &rig{t: t, ctx: ctx, hub: fakeHub{make(chan string, 100)}, registrar: &fakeRegistrar{
		calls: make(chan call, 100), responses: make(chan ingest.RegistrationResponse, 100), canceled: make(chan struct{}, 100),
	}}
	if limits.HandshakeTime == 0 {
		limits.HandshakeTime = timeout
	}
	newHandler := Handler(Options{Registrar: r.registrar, Clock: r.now, Others: func(*peer.Conn, string) peer.Handler { return r.hub }})
	r.server = peer.New("hub", peer.Options{
		Limits: limits, Refused: func(ingest.Refusal) { r.refusals.Add(1) },
		Handler: func(c *peer.Conn, protocol string) peer.Handler {
			h := newHandler(c, protocol)
			r.handlers.Store(h, nil)
			return h
		},
	})
	t.Cleanup(func() {
		cancel()
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		if err := r.server.Shutdown(ctx); err != nil {
			t.Error(err)
		}
	})
	return r
}

func (r *rig) now() time.Time { return time.Now().Add(time.Duration(r.skew.Load())) }

// advance moves the clock, and lets the connections see the new time at once.
func (r *rig) advance(d time.Duration) {
	r.skew.Add(int64(d))
	for h := range r.handlers.Range {
		h.(*handler).Watch(r.now())
	}
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// certified is a connection whose client has sent a certificate with a common name.
type certified struct {
	net.Conn
	name string
}

func (c certified) ConnectionState() tls.ConnectionState {
	return tls.ConnectionState{PeerCertificates: []*x509.Certificate{{Subject: pkix.Name{CommonName: c.name}}}}
}

// dial returns the client's end of a new connection. An empty name means no certificate.
func (r *rig) dial(certificate string) net.Conn {
	here, there := net.Pipe()
	r.t.Cleanup(func() { here.Close() })
	if certificate != "" {
		there = certified{there, certificate}
	}
	r.server.ServeConn(there, "amqpws")
	return here
}

// client is a device that uses go-amqp.
type client struct {
	*rig
	conn     *amqp.Conn
	session  *amqp.Session
	sender   *amqp.Sender
	receiver *amqp.Receiver
}

func (r *rig) connect(certificate string, sasl amqp.SASLType) (*client, error) {
	conn, err := amqp.NewConn(r.ctx, r.dial(certificate), &amqp.ConnOptions{SASLType: sasl})
	if err != nil {
		return nil, err
	}
	r.t.Cleanup(func() { conn.Close() })
	session, err := conn.NewSession(r.ctx, nil)
	return &client{rig: r, conn: conn, session: session}, err
}

// attach connects and attaches both links.
func (r *rig) attach(certificate string, sasl amqp.SASLType, address string) *client {
	r.t.Helper()
	c, err := r.connect(certificate, sasl)
	r.must(err)
	c.receiver, err = c.session.NewReceiver(r.ctx, address, nil)
	r.must(err)
	c.sender, err = c.session.NewSender(r.ctx, address, nil)
	r.must(err)
	return c
}

// applicant returns a client that has signed in with a key and attached both links.
func (r *rig) applicant() *client {
	r.t.Helper()
	return r.attach("", amqp.SASLTypePlain(address, "good"), address)
}

func request(operation, body string) *amqp.Message {
	return &amqp.Message{
		Properties:            &amqp.MessageProperties{CorrelationID: "c1"},
		ApplicationProperties: map[string]any{propertyOperation: operation},
		Data:                  [][]byte{[]byte(body)},
	}
}

// exchange sends a request to which the registrar responds with r. It returns the registrar's call
// and the response that the client has received.
func (c *client) exchange(m *amqp.Message, r ingest.RegistrationResponse) (call, *amqp.Message) {
	c.t.Helper()
	c.registrar.responses <- r
	c.must(c.sender.Send(c.ctx, m, nil))
	response, err := c.receiver.Receive(c.ctx, nil)
	c.must(err)
	return next(c.rig, c.registrar.calls), response
}

// closedWith waits until the server has closed the connection, and returns the reason.
func (c *client) closedWith() *amqp.Error {
	c.t.Helper()
	select {
	case <-c.conn.Done():
	case <-c.ctx.Done():
		c.t.Fatal("the connection is still open")
	}
	return reasonOf(c.t, c.conn.Err())
}

// reasonOf returns the error that the server has sent.
func reasonOf(t testing.TB, err error) *amqp.Error {
	t.Helper()
	var reason *amqp.Error
	if !errors.As(err, &reason) || reason == nil {
		t.Fatalf("got %v, want an error from the server", err)
	}
	return reason
}

func next[T any](r *rig, c <-chan T) (v T) {
	r.t.Helper()
	select {
	case v = <-c:
	case <-r.ctx.Done():
		r.t.Fatal("timed out")
	}
	return v
}

var assigning = ingest.RegistrationResponse{Status: 202, RetryAfter: 3 * time.Second, Body: []byte(`{"status":"assigning"}`)}
