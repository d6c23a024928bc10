package mqtt

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

func TestMain(m *testing.M) {
	if job := os.Getenv(idleJob); job != "" {
		os.Exit(idleClients(job))
	}
	goleak.VerifyTestMain(m)
}

// patience is how long a test waits for what must happen.
const patience = 10 * time.Second

// fakeHub admits everyone whose token is not "bad" and acknowledges at once
// unless hold is set. Its links don't return from Ready while slow is locked.
type fakeHub struct {
	connect func(context.Context, ingest.Credentials, ingest.Session) error
	expires time.Time
	hold    atomic.Bool
	slow    sync.RWMutex
	links   chan *fakeLink
	clock   func() time.Time
	keep    func(text string, done func(error)) // nil: at once
	wrap    func(ingest.Link) ingest.Link       // nil: Connect returns the fakeLink

	mu       sync.Mutex           // guards sessions
	sessions map[string]*fakeKept // by client id
}

// fakeKept is a session as the hub has it.
type fakeKept struct {
	current       *fakeLink // nil: no connection
	expiry        uint32
	left          time.Time
	subscriptions string
}

func newFakeHub() *fakeHub {
	return &fakeHub{links: make(chan *fakeLink, 64), clock: time.Now, sessions: map[string]*fakeKept{}}
}

// begin makes l the connection of its client id.
func (h *fakeHub) begin(l *fakeLink) {
	h.mu.Lock()
	defer h.mu.Unlock()
	id := l.cred.DeviceID + "/" + l.cred.ModuleID
	s := h.sessions[id]
	if s == nil {
		s = &fakeKept{}
		h.sessions[id] = s
	}
	if s.current != nil {
		s.current.session.Close(ingest.ReasonTakenOver)
	}
	alive := s.current != nil || s.expiry == device.NeverExpires || h.clock().Sub(s.left) < time.Duration(s.expiry)*time.Second
	if l.resumed = s.expiry > 0 && alive && !l.cred.CleanStart; !l.resumed {
		s.subscriptions = ""
	}
	l.kept, l.subscriptions = s, s.subscriptions
	s.current, s.expiry = l, l.cred.SessionExpiry
}

func (l *fakeLink) Resumed() (string, bool) { return l.subscriptions, l.resumed }

func (l *fakeLink) Subscribed(text string, done func(error)) {
	l.hub.mu.Lock()
	l.kept.subscriptions = text
	l.hub.mu.Unlock()
	l.stored <- text
	if l.hub.keep != nil {
		l.hub.keep(text, done)
		return
	}
	done(nil)
}

func (l *fakeLink) Expire(seconds uint32) {
	l.hub.mu.Lock()
	defer l.hub.mu.Unlock()
	l.kept.expiry = seconds
}

func (l *fakeLink) Close(r ingest.Reason, will *ingest.Message) {
	l.hub.mu.Lock()
	if l.kept.current == l {
		l.kept.current, l.kept.left = nil, l.hub.clock()
	}
	l.hub.mu.Unlock()
	l.ended <- ended{r, will}
}

func (l *fakeLink) Will(m ingest.Message) { l.wills <- m }

func (h *fakeHub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	if c.Token == "bad" {
		return nil, ingest.ErrUnauthorized
	}
	if h.connect != nil {
		if err := h.connect(ctx, c, s); err != nil {
			return nil, err
		}
	}
	l := &fakeLink{hub: h, cred: c, session: s, published: make(chan publishCall, 4096), ended: make(chan ended, 1),
		twins: make(chan func([]byte, error), 64), patches: make(chan patchCall, 64),
		replies: make(chan methodReply, 64), ready: make(chan readiness, 64), settled: make(chan string, 64), stored: make(chan string, 64), wills: make(chan ingest.Message, 1)}
	h.begin(l)
	select {
	case h.links <- l:
	default:
	}
	if h.wrap != nil {
		return h.wrap(l), nil
	}
	return l, nil
}

type publishCall struct {
	ingest.Message
	done func(error)
}

type patchCall struct {
	patch     []byte
	ifVersion int64
	done      func(int64, error)
}

type methodReply struct {
	rid    string
	status int
	body   string
}

type readiness struct {
	feature ingest.Feature
	on      bool
}

type ended struct {
	reason ingest.Reason
	will   *ingest.Message
}

type fakeLink struct {
	hub       *fakeHub
	cred      ingest.Credentials
	session   ingest.Session
	published chan publishCall
	twins     chan func([]byte, error)
	patches   chan patchCall
	replies   chan methodReply
	ready     chan readiness
	settled   chan string
	ended     chan ended
	stored    chan string // subscriptions
	wills     chan ingest.Message

	kept          *fakeKept
	resumed       bool
	subscriptions string // that it began with
}

func (l *fakeLink) ID() string         { return "s-1" }
func (l *fakeLink) Expires() time.Time { return l.hub.expires }

func (l *fakeLink) Renew(context.Context, string) error { return nil }
func (l *fakeLink) Publish(m ingest.Message, done func(error)) {
	if !l.hub.hold.Load() {
		done(nil)
	}
	l.published <- publishCall{m, done}
}
func (l *fakeLink) PublishAll([]ingest.Message, func(error)) { panic("MQTT has no batches") }
func (l *fakeLink) Twin(done func([]byte, error))            { l.twins <- done }
func (l *fakeLink) PatchReported(p []byte, ifVersion int64, done func(int64, error)) {
	l.patches <- patchCall{p, ifVersion, done}
}
func (l *fakeLink) MethodResponse(rid string, status int, body []byte) {
	l.replies <- methodReply{rid, status, string(body)}
}
func (l *fakeLink) Settle(lock string, o device.Outcome, done func(error)) {
	l.settled <- o.String() + " " + lock
	done(nil)
}
func (l *fakeLink) Ready(f ingest.Feature, on bool) {
	l.ready <- readiness{f, on}
	l.hub.slow.RLock()
	defer l.hub.slow.RUnlock()
}

// fixture is a server on loopback with a fake hub.
type fixture struct {
	*testing.T
	hub   *fakeHub
	log   *logged
	s     *Server
	reg   *prometheus.Registry
	addr  string
	clock *fakeClock
}

type fakeClock struct {
	mu sync.Mutex
	t  time.Time
}

func (c *fakeClock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.t
}

func (c *fakeClock) advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.t = c.t.Add(d)
}

func start(t *testing.T, l Limits) *fixture {
	t.Helper()
	return startWith(t, Options{Limits: l})
}

// startWith fills in the hub, logger, registerer and clock of o.
func startWith(t *testing.T, o Options) *fixture {
	t.Helper()
	f := &fixture{T: t, hub: newFakeHub(), log: &logged{}, reg: prometheus.NewRegistry(), clock: &fakeClock{t: time.Unix(1_800_000_000, 0)}}
	f.hub.clock = f.clock.now
	o.Hub, o.Logger, o.Registerer, o.Clock = f.hub, slog.New(slog.NewTextHandler(f.log, nil)), f.reg, f.clock.now
	f.s = New(o)
	ln := listen(t)
	f.addr = ln.Addr().String()
	served := make(chan error, 1)
	go func() { served <- f.s.Serve(ln) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		f.hub.hold.Store(false)
		if err := f.s.Shutdown(ctx); err != nil {
			t.Errorf("Shutdown: %v", err)
		}
		if err := <-served; !errors.Is(err, ErrServerClosed) {
			t.Errorf("Serve: %v", err)
		}
	})
	return f
}

// metric sums the series of a metric whose labels contain all of the values.
func (f *fixture) metric(name string, values ...string) float64 {
	f.Helper()
	families, err := f.reg.Gather()
	if err != nil {
		f.Fatal(err)
	}
	sum := 0.0
	for _, fam := range families {
		if fam.GetName() != "gemello_mqtt_"+name {
			continue
		}
	series:
		for _, m := range fam.Metric {
			for _, v := range values {
				found := false
				for _, l := range m.Label {
					found = found || l.GetValue() == v
				}
				if !found {
					continue series
				}
			}
			sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
		}
	}
	return sum
}

// eventually waits for a condition that another goroutine brings about.
func (f *fixture) eventually(what string, cond func() bool) {
	f.Helper()
	deadline := time.NewTimer(patience)
	defer deadline.Stop()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !cond() {
		select {
		case <-tick.C:
		case <-deadline.C:
			f.Fatalf("%s did not happen", what)
		}
	}
}

func take[T any](f *fixture, c <-chan T, what string) T {
	f.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(patience):
		f.Fatalf("%s did not come", what)
		panic("unreachable")
	}
}

func (f *fixture) link() *fakeLink { f.Helper(); return take(f, f.hub.links, "link") }

// client adds the shorthands of this package's tests to the common client.
type client struct{ mqtttest.Client }

func (f *fixture) clientOn(nc net.Conn, level byte) *client {
	return &client{mqtttest.Client{T: f, Conn: nc, Level: level, Timeout: patience}}
}

func (f *fixture) dial() *client {
	f.Helper()
	nc, err := net.Dial("tcp", f.addr)
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { nc.Close() })
	return f.clientOn(nc, level311)
}

// hello describes a CONNECT; the zero value of a field is left out or usual.
type hello struct {
	level    byte // 4
	name     string
	id       string // "d"
	user     string // from id
	noUser   bool
	password string
	persist  bool // no clean session
	keep     uint16
	flags    byte // more
	props    []byte
	will     string // topic
	willBody string
	willProp []byte
}

// Short names for the tables of packets.
var str, frame, block = rawmqtt.Text, rawmqtt.Frame, rawmqtt.Block

func (h hello) packet() []byte {
	id := cmp.Or(h.id, "d")
	c := rawmqtt.Connect{
		Protocol: h.name, Level: h.level, ClientID: strings.TrimPrefix(id, "-"), Password: h.password,
		Persist: h.persist, KeepAlive: h.keep, Flags: h.flags, Properties: h.props,
		WillTopic: h.will, WillBody: h.willBody, WillProperties: h.willProp,
	}
	if !h.noUser {
		c.User = cmp.Or(h.user, "hub.local/"+id+"/?api-version=2021-04-12&DeviceClientType=test%2F1")
	}
	return c.Encode()
}

// connect makes the handshake and returns CONNACK's flags and properties.
func (f *fixture) connect(h hello) (*client, rawmqtt.Packet) {
	f.Helper()
	c := f.dial()
	if h.level != 0 {
		c.Level = h.level
	}
	c.Send(h.packet())
	p := c.Expect(typeConnack)
	if p.Body[1] != 0 {
		f.Fatalf("CONNACK %x", p.Body)
	}
	return c, p
}

// closed expects the end of the stream; at level 5 after a DISCONNECT whose
// code it returns.
func (c *client) closed() (code byte) {
	c.T.Helper()
	if p := c.ExpectEnd(typeDisconnect); p.Type() == typeDisconnect {
		return p.Body[0]
	}
	return 0
}

// publish sends a message, and does not wait for its PUBACK.
func (c *client) publish(flags byte, topic string, id uint16, body string) {
	c.T.Helper()
	c.Send(c.publishPacket(flags, topic, id, nil, body))
}

func (c *client) publishPacket(flags byte, topic string, id uint16, props []byte, body string) []byte {
	return rawmqtt.Publish{Flags: flags, ID: id, Topic: topic, Body: body, Properties: props}.Encode(c.Level)
}

// received expects a PUBLISH with QoS 0 and without properties.
func (c *client) received() (topic, body string) {
	c.T.Helper()
	m := c.Next()
	if m.Flags != 0 || len(m.Properties) > 0 {
		c.T.Fatalf("PUBLISH with flags %x and properties %q", m.Flags, m.Properties)
	}
	return m.Topic, m.Body
}

// bytesConn is a stream of given bytes; what is written goes nowhere.
type bytesConn struct {
	net.Conn
	in []byte
}

func (b *bytesConn) Read(p []byte) (int, error) {
	if len(b.in) == 0 {
		return 0, io.EOF
	}
	n := copy(p, b.in[:min(len(b.in), 7)])
	b.in = b.in[n:]
	return n, nil
}

func (b *bytesConn) RemoteAddr() net.Addr            { return &net.TCPAddr{} }
func (b *bytesConn) SetReadDeadline(time.Time) error { return nil }

func changeDuringConnect(_ context.Context, _ ingest.Credentials, s ingest.Session) error {
	s.DesiredChanged(9, []byte("{}"))
	return nil
}
