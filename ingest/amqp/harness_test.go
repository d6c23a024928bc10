package amqp

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/Azure/go-amqp"
	"go.uber.org/goleak"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// patience is how long a test waits for what must happen.
const patience = 10 * time.Second

// fakeHub admits everyone whose token is not "bad", and remembers what it is asked.
type fakeHub struct {
	links chan *fakeLink
}

func (h *fakeHub) Connect(_ context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	if c.Token == "bad" {
		return nil, ingest.ErrUnauthorized
	}
	l := &fakeLink{cred: c, session: s, published: make(chan published, 1000), settled: make(chan settled, 100), ready: make(chan bool, 100), patches: make(chan string, 10), answers: make(chan string, 10), closed: make(chan ingest.Reason, 1), renewed: make(chan string, 10)}
	l.setToken(c.Token)
	h.links <- l
	return l, nil
}

func (h *fakeHub) verify(_ context.Context, c ingest.Credentials) error {
	if c.Token == "bad" {
		return ingest.ErrUnauthorized
	}
	if c.Token == "busy" {
		return device.ErrBusy
	}
	return nil
}

func verifyShared(token string, _ netip.AddrPort) error {
	if !strings.HasPrefix(token, "shared") {
		return ingest.ErrUnauthorized
	}
	return nil
}

type published struct {
	ingest.Message
	done func(error)
}

type settled struct {
	lock string
	device.Outcome
}

// fakeLink is one session. Messages wait until a test acknowledges them.
type fakeLink struct {
	cred      ingest.Credentials
	session   ingest.Session
	published chan published
	settled   chan settled
	ready     chan bool // of commands
	patches   chan string
	answers   chan string
	closed    chan ingest.Reason
	renewed   chan string
	twin      string
	once      sync.Once
	expires   atomic.Pointer[time.Time]
}

func (l *fakeLink) ID() string                     { return "session" }
func (l *fakeLink) Resumed() (string, bool)        { return "", false }
func (l *fakeLink) Subscribed(string, func(error)) {}
func (l *fakeLink) Expire(uint32)                  {}
func (l *fakeLink) Will(ingest.Message)            {}

func (l *fakeLink) Expires() time.Time { return *l.expires.Load() }

// setToken lets a token such as "5s" expire after that time. Other tokens never expire.
func (l *fakeLink) setToken(token string) {
	var at time.Time
	if d, err := time.ParseDuration(token); err == nil {
		at = time.Now().Add(d)
	}
	l.expires.Store(&at)
}

func (l *fakeLink) Renew(_ context.Context, token string) error {
	if token == "bad" {
		return ingest.ErrUnauthorized
	}
	l.setToken(token)
	l.renewed <- token
	return nil
}

func (l *fakeLink) Publish(m ingest.Message, done func(error)) { l.published <- published{m, done} }

func (l *fakeLink) PublishAll(all []ingest.Message, done func(error)) {
	var mu sync.Mutex
	var failed error
	left := len(all)
	for _, m := range all {
		l.published <- published{m, func(err error) {
			mu.Lock()
			defer mu.Unlock()
			if failed = errors.Join(failed, err); left == 1 {
				done(failed)
			}
			left--
		}}
	}
}

func (l *fakeLink) Twin(done func([]byte, error)) { go done([]byte(l.twin), nil) }

func (l *fakeLink) PatchReported(patch []byte, _ int64, done func(int64, error)) {
	l.patches <- string(patch)
	go done(7, nil)
}

func (l *fakeLink) MethodResponse(rid string, status int, payload []byte) {
	l.answers <- rid + " " + string(rune('0'+status%10)) + " " + string(payload)
}

func (l *fakeLink) Ready(f ingest.Feature, on bool) {
	if f == ingest.FeatureCommands {
		l.ready <- on
	}
}

func (l *fakeLink) Settle(lock string, o device.Outcome, done func(error)) {
	l.settled <- settled{lock, o}
	done(nil)
}

func (l *fakeLink) Close(r ingest.Reason, _ *ingest.Message) { l.once.Do(func() { l.closed <- r }) }

// rig is a server with a client of another make.
type rig struct {
	t      *testing.T
	ctx    context.Context
	hub    *fakeHub
	server *Server
	conn   *amqp.Conn
}

func newRig(t *testing.T, o *amqp.ConnOptions) *rig {
	t.Helper()
	return newServicesRig(t, o, nil)
}

// newServicesRig is newRig with a hub that lets back ends in.
func newServicesRig(t *testing.T, o *amqp.ConnOptions, s Services) *rig {
	t.Helper()
	r := newServerRig(t, Options{Services: s})
	r.must(r.connect(o))
	return r
}

// connect opens the rig's connection.
func (r *rig) connect(o *amqp.ConnOptions) error {
	here, there := net.Pipe()
	r.server.ServeConn(there, "amqp")
	return r.connectBy(here, o)
}

func (r *rig) connectBy(nc net.Conn, o *amqp.ConnOptions) error {
	conn, err := amqp.NewConn(r.ctx, nc, o)
	if err == nil {
		r.conn = conn
		r.t.Cleanup(func() { conn.Close() })
	}
	return err
}

// newServerRig starts a server without a client. It fills in the options for devices.
func newServerRig(t *testing.T, o Options) *rig {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 3*patience)
	r := &rig{t: t, ctx: ctx, hub: &fakeHub{links: make(chan *fakeLink, 300)}}
	o.Hub, o.VerifyShared, o.Name = r.hub, verifyShared, "hub"
	if o.Verify == nil {
		o.Verify = r.hub.verify
	}
	o.Limits.HandshakeTime = cmp.Or(o.Limits.HandshakeTime, patience)
	r.server = New(o)
	t.Cleanup(func() {
		if err := r.server.Shutdown(ctx); err != nil {
			t.Error(err)
		}
		cancel()
	})
	return r
}

func (r *rig) session() *amqp.Session {
	r.t.Helper()
	s, err := r.conn.NewSession(r.ctx, nil)
	r.must(err)
	return s
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// signIn puts tokens to $cbs and returns the status of each.
func (r *rig) signIn(s *amqp.Session, token string, audiences ...string) []int32 {
	r.t.Helper()
	out, err := s.NewSender(r.ctx, "$cbs", nil)
	r.must(err)
	in, err := s.NewReceiver(r.ctx, "$cbs", &amqp.ReceiverOptions{TargetAddress: "cbs"})
	r.must(err)
	to := "cbs"
	var all []int32
	for _, audience := range audiences {
		r.must(out.Send(r.ctx, &amqp.Message{
			Properties:            &amqp.MessageProperties{MessageID: audience, ReplyTo: &to},
			ApplicationProperties: map[string]any{"operation": "put-token", "type": "servicebus.windows.net:sastoken", "name": audience},
			Value:                 token,
		}, nil))
		answer, err := in.Receive(r.ctx, nil)
		r.must(err)
		if answer.Properties == nil || answer.Properties.CorrelationID != audience {
			r.t.Fatalf("the answer is for %+v", answer.Properties)
		}
		r.must(in.AcceptMessage(r.ctx, answer))
		all = append(all, answer.ApplicationProperties["status-code"].(int32))
	}
	return all
}

// link is the next session that the hub has admitted.
func (r *rig) link() *fakeLink { return next(r.t, r.hub.links) }

func next[T any](t *testing.T, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(patience):
		t.Fatal("nothing came")
		panic("unreachable")
	}
}
