package mqtt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

var (
	userSecret  = "gemello_" + strings.Repeat("5e", 24)
	wrongSecret = "gemello_" + strings.Repeat("0f", 24)
)

// fakeBroker admits all devices, and the users that have userSecret. Its clients may publish to all
// topics but those below forbidden/. It stores at once unless hold is set.
type fakeBroker struct {
	sessions chan *fakeSession
	hold     atomic.Bool
	full     atomic.Bool // TryPublish takes nothing
	down     atomic.Bool

	mu      sync.Mutex // guards stored and filters
	stored  map[bus.Principal][]uint16
	filters map[bus.Principal][]string // of the latest session that has ended
}

func newFakeBroker() *fakeBroker {
	return &fakeBroker{sessions: make(chan *fakeSession, 64), stored: map[bus.Principal][]uint16{}, filters: map[bus.Principal][]string{}}
}

func (b *fakeBroker) HasSession(who bus.Principal) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, ok := b.stored[who]
	return ok && !b.down.Load()
}

func (b *fakeBroker) Connect(_ context.Context, h bus.Hello, out bus.Outlet) (bus.Session, error) {
	switch {
	case b.down.Load():
		return nil, errors.New("the broker is starting")
	case h.Who.Kind == bus.User && h.Secret != userSecret:
		return nil, fmt.Errorf("%w: wrong secret", ingest.ErrUnauthorized)
	}
	s := &fakeSession{
		broker: b, hello: h, out: out, published: make(chan sharedCall, 256), subscribed: make(chan []bus.Subscription, 16),
		answers: make(chan answer, 16), resumes: make(chan bool, 16), writable: make(chan bool, 1), ended: make(chan bus.Farewell, 1),
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !h.CleanStart {
		s.unreleased, s.resumed = b.stored[h.Who]
	}
	if s.resumed {
		s.filters = slices.Clone(b.filters[h.Who])
	}
	offer(b.sessions, s)
	return s, nil
}

// offer sends a value unless the channel is full, so that the fakes never block.
func offer[T any](c chan T, v T) {
	select {
	case c <- v:
	default:
	}
}

type sharedCall struct {
	all  []bus.Message
	done func(error)
}

type answer struct {
	id  uint16
	ack bus.Ack
}

type fakeSession struct {
	broker     *fakeBroker
	hello      bus.Hello
	out        bus.Outlet
	resumed    bool
	unreleased []uint16
	filters    []string
	held       sync.Map // packet IDs of deliveries

	published  chan sharedCall
	subscribed chan []bus.Subscription
	answers    chan answer
	resumes    chan bool
	writable   chan bool
	ended      chan bus.Farewell
}

func (s *fakeSession) Resumed() ([]uint16, bool)    { return s.unreleased, s.resumed }
func (s *fakeSession) Resume()                      { offer(s.resumes, true) }
func (s *fakeSession) Writable()                    { offer(s.writable, true) }
func (s *fakeSession) MayPublish(topic string) bool { return !strings.HasPrefix(topic, "forbidden/") }

func (s *fakeSession) Publish(all []bus.Message, done func(error)) {
	all = slices.Clone(all)
	for i := range all {
		if err := bus.Check(&all[i]); err != nil {
			panic(err)
		}
		all[i].Payload = bytes.Clone(all[i].Payload)
	}
	if !s.broker.hold.Load() {
		done(nil)
	}
	offer(s.published, sharedCall{all, done})
}

func (s *fakeSession) TryPublish(all []bus.Message, done func(error)) bool {
	if s.broker.full.Load() {
		return false
	}
	s.Publish(all, done)
	return true
}

func (s *fakeSession) Subscribe(all []bus.Subscription) ([]error, error) {
	refused := make([]error, len(all))
	for i, sub := range all {
		if sub.Filter == "one/too/many" {
			refused[i] = bus.ErrQuota
		} else {
			s.filters = append(s.filters, sub.Filter)
		}
	}
	offer(s.subscribed, all)
	return refused, nil
}

func (s *fakeSession) Subscribed(filter string) bool { return slices.Contains(s.filters, filter) }

func (s *fakeSession) Unsubscribe(filters []string) (existed []bool, err error) {
	for _, f := range filters {
		existed = append(existed, slices.Contains(s.filters, f))
	}
	return existed, nil
}

func (s *fakeSession) Acknowledge(id uint16, a bus.Ack) bool {
	if !s.HoldsPacketID(id) {
		return false
	}
	if a == bus.Complete {
		s.held.Delete(id)
	}
	offer(s.answers, answer{id, a})
	return true
}

func (s *fakeSession) HoldsPacketID(id uint16) bool {
	_, ok := s.held.Load(id)
	return ok
}

func (s *fakeSession) Close(f bus.Farewell) {
	s.broker.mu.Lock()
	defer s.broker.mu.Unlock()
	if delete(s.broker.stored, s.hello.Who); f.SessionExpiry > 0 {
		s.broker.stored[s.hello.Who], s.broker.filters[s.hello.Who] = f.Unreleased, s.filters
	}
	offer(s.ended, f)
}

// send offers deliveries to the connection, and returns how many it took.
func (s *fakeSession) send(all ...bus.Delivery) int {
	for _, d := range all {
		if d.PacketID != 0 {
			s.held.Store(d.PacketID, true)
		}
	}
	return s.out.Send(all)
}

// brokerFixture is a server with a fake broker, which takes passwords on its plain port.
type brokerFixture struct {
	*fixture
	broker   *fakeBroker
	refusals chan ingest.Refusal
}

func startBroker(t *testing.T, change ...func(*Options)) *brokerFixture {
	t.Helper()
	f := &brokerFixture{broker: newFakeBroker(), refusals: make(chan ingest.Refusal, 64)}
	o := Options{Broker: f.broker, PasswordsWithoutTLS: true, Limits: Limits{Failures: 1000}, Refused: func(r ingest.Refusal) { offer(f.refusals, r) }}
	for _, c := range change {
		c(&o)
	}
	f.fixture = startWith(t, o)
	return f
}

func (f *brokerFixture) session() *fakeSession {
	f.Helper()
	return take(f.fixture, f.broker.sessions, "session in the broker")
}

// user connects the user anna.
func (f *brokerFixture) user(h hello) (*client, *fakeSession) {
	f.Helper()
	h.user, h.password = "anna", userSecret
	c, _ := f.connect(h)
	return c, f.session()
}

// device connects the device d with a generic sign-in.
func (f *brokerFixture) device(h hello) (*client, *fakeLink, *fakeSession) {
	f.Helper()
	h.user, h.password = "d", testKey
	c, _ := f.connect(h)
	return c, f.link(), f.session()
}

// refused expects an entry in the list of refusals that has all parts in its text.
func (f *brokerFixture) refused(parts ...string) ingest.Refusal {
	f.Helper()
	r := take(f.fixture, f.refusals, "refusal")
	for _, part := range parts {
		if !strings.Contains(r.Err.Error(), part) {
			f.Errorf("the refusal %q lacks %q", r.Err, part)
		}
	}
	return r
}

// shared returns the next n messages that a session has been given.
func (f *brokerFixture) shared(s *fakeSession, n int) (all []bus.Message) {
	f.Helper()
	for len(all) < n {
		all = append(all, take(f.fixture, s.published, "message for subscribers").all...)
	}
	return all
}

// expectBytes expects exactly this packet.
func (c *client) expectBytes(want []byte) {
	c.T.Helper()
	if p := c.Expect(want[0] >> 4); !bytes.Equal(frame(p.First, p.Body), want) {
		c.T.Fatalf("got the packet %q, want %q", frame(p.First, p.Body), want)
	}
}

// property encodes a property whose value consists of texts.
func property(id byte, texts ...string) []byte {
	b := []byte{id}
	for _, text := range texts {
		b = append(b, str(text)...)
	}
	return b
}
