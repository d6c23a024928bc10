package router

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const logTopic = "hub.mqtt-log"

// rig is a log on which tests start routers. It implements Rights.
type rig struct {
	undecided atomic.Bool
	disabled  atomic.Bool
	*testing.T
	log     *eventlog.Log
	topic   eventlog.TopicInfo
	ahead   atomic.Int64 // of the routers' clock
	dead    sync.Map     // processes
	closed  sync.Map     // topics that nobody may use
	deleted sync.Map     // names of principals
	orphans chan string
	// subscribing, if not nil, runs in the middle of a call of Subscribe.
	subscribing func()
}

func newRig(t *testing.T) *rig {
	t.Parallel()
	r := &rig{T: t, orphans: make(chan string, 10)}
	r.log, _ = logtest.Start(t, logtest.Options{})
	r.must(r.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: logTopic, Partitions: 1}))
	var err error
	r.topic, err = r.log.Topic(t.Context(), logTopic)
	r.must(err)
	return r
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) Admit(ctx context.Context, h *bus.Hello, _ func()) (Grant, error) {
	return r.Lookup(ctx, h.Who, h.ClientID)
}

func (r *rig) Lookup(_ context.Context, who bus.Principal, _ string) (Grant, error) {
	if _, deleted := r.deleted.Load(who.Name); deleted {
		return nil, ingest.ErrUnauthorized
	}
	return r, nil
}

func (r *rig) MayPublish(topic string) bool { return r.MayRead(&bus.Message{Topic: topic}) }
func (r *rig) Undecided() bool              { return r.undecided.Load() }
func (r *rig) Disabled() bool               { return r.disabled.Load() }
func (r *rig) Generation() string           { return "1" }
func (r *rig) Release()                     {}

func (r *rig) Subscribed(string) {
	if r.subscribing != nil {
		r.subscribing()
	}
}

func (r *rig) MayRead(m *bus.Message) bool {
	_, closed := r.closed.Load(m.Topic)
	return !closed && !r.Disabled()
}

// node is a running Router.
type node struct {
	*Router
	rig  *rig
	halt func()
}

func (r *rig) start(process string, changes ...func(*Options)) *node {
	o := Options{
		Log: r.log, Topic: r.topic, State: state.New(), Process: process, Rights: r, HandoverTime: time.Minute,
		Alive: func(process string) bool { _, dead := r.dead.Load(process); return !dead },
		Now:   func() time.Time { return time.Now().Add(time.Duration(r.ahead.Load())) },
		OrphanedWill: func(_ context.Context, who bus.Principal, _ string, will *bus.Will) {
			r.orphans <- who.Name + " " + will.Bag
		},
	}
	for _, change := range changes {
		change(&o)
	}
	router, err := New(o)
	r.must(err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- router.Run(ctx) }()
	n := &node{Router: router, rig: r, halt: sync.OnceFunc(func() { cancel(); r.must(<-done); router.Close() })}
	r.Cleanup(n.halt)
	return n
}

// kill stops a node without letting it write anything more.
func (n *node) kill() {
	for _, s := range n.sessions() {
		s.stored.Store(false)
	}
	n.halt()
	n.rig.dead.Store(n.o.Process, true)
}

// publish takes messages of the form "topic=payload".
func (n *node) publish(qos byte, retain bool, messages ...string) {
	n.rig.Helper()
	var all []bus.Message
	for _, text := range messages {
		topic, payload, _ := strings.Cut(text, "=")
		all = append(all, bus.Message{Topic: topic, Payload: []byte(payload), QoS: qos, Retain: retain})
	}
	n.rig.must(n.Publish(n.rig.Context(), bus.Principal{Kind: bus.Sink, Name: "test"}, all))
}

func (n *node) sweepAfter(d time.Duration) {
	n.rig.Helper()
	n.rig.ahead.Add(int64(d))
	n.rig.must(n.CatchUp(n.rig.Context()))
	n.rig.must(n.Sweep(n.rig.Context()))
}

// client is a connection whose outlet takes as many deliveries as its channel has room for.
type client struct {
	bus.Session
	node   *node
	hello  bus.Hello
	got    chan bus.Delivery
	ready  chan struct{} // closed when Session is set
	ended  chan ingest.Reason
	closes sync.Once
}

func user(clientID string, expiry uint32) bus.Hello {
	return bus.Hello{Who: bus.Principal{Kind: bus.User, Name: "app"}, ClientID: clientID, SessionExpiry: expiry, CleanStart: expiry == 0}
}

func plug(delay, expiry uint32) bus.Hello {
	return bus.Hello{Who: bus.Principal{Kind: bus.Device, Name: "plug"}, SessionExpiry: expiry, CleanStart: expiry == 0,
		Will: &bus.Will{Message: bus.Message{Topic: "lwt", Payload: []byte("offline"), QoS: 1, Retain: true}, Delay: delay, Bag: "topic=lwt"}}
}

func (n *node) connect(h bus.Hello, filters ...string) *client {
	n.rig.Helper()
	c := &client{node: n, hello: h, got: make(chan bus.Delivery, 50), ready: make(chan struct{}), ended: make(chan ingest.Reason, 1)}
	var err error
	c.Session, err = n.Connect(n.rig.Context(), h, outlet{c})
	close(c.ready)
	n.rig.must(err)
	c.Resume()
	for _, filter := range filters {
		c.subscribe(bus.Subscription{Filter: filter, QoS: 2})
	}
	return c
}

func (c *client) subscribe(all ...bus.Subscription) {
	c.node.rig.Helper()
	refused, err := c.Subscribe(all)
	c.node.rig.must(err)
	for _, err := range refused {
		c.node.rig.must(err)
	}
	c.Resume()
}

// leave closes the connection, and waits until the log knows.
func (c *client) leave(will bool) {
	c.node.rig.Helper()
	c.Close(bus.Farewell{Reason: ingest.ReasonLost, Will: will, SessionExpiry: c.hello.SessionExpiry})
	c.node.rig.must(c.node.until(c.node.rig.Context(), func(st *state.State) bool {
		s := st.Session(state.KeyOf(c.hello.Who, c.hello.ClientID))
		return s == nil || !s.Connected()
	}))
}

type outlet struct{ *client }

func (o outlet) Send(all []bus.Delivery) int {
	for i := range all {
		if m := all[i].Message; m != nil && string(m.Payload) == "huge" {
			all[i].TooLarge = true
			continue
		}
		d := all[i]
		d.IDs = slices.Sorted(slices.Values(d.IDs))
		select {
		case o.got <- d:
		default:
			return i
		}
	}
	return len(all)
}

func (o outlet) Close(reason ingest.Reason) {
	o.closes.Do(func() {
		go func() {
			if <-o.ready; o.Session != nil {
				o.Session.Close(bus.Farewell{Reason: reason, Will: true, SessionExpiry: o.hello.SessionExpiry})
			}
			o.ended <- reason
		}()
	})
}

// next returns a delivery without acknowledging it.
func (c *client) next() bus.Delivery {
	c.node.rig.Helper()
	select {
	case d := <-c.got:
		c.Writable()
		return d
	case <-time.After(time.Minute):
		c.node.rig.Fatalf("client %s got no message", c.hello.ClientID)
		panic("unreachable")
	}
}

func show(d bus.Delivery) string {
	if d.Message == nil {
		return "release"
	}
	text := d.Message.Topic + "=" + string(d.Message.Payload)
	if d.Retain {
		text += " retained"
	}
	if d.Dup {
		text += " dup"
	}
	if len(d.IDs) > 0 {
		text += fmt.Sprint(" ", d.IDs)
	}
	return text
}

// expect acknowledges the next deliveries, which must be the wanted ones.
func (c *client) expect(want ...string) {
	c.node.rig.Helper()
	for _, text := range want {
		d := c.next()
		if show(d) != text {
			c.node.rig.Fatalf("client %s got %.80q, want %.80q", c.hello.ClientID, show(d), text)
		}
		if d.PacketID != 0 && !c.Acknowledge(d.PacketID, bus.Complete) {
			c.node.rig.Fatalf("the acknowledgement of %q is unknown", text)
		}
	}
}

func numbered(topic string, n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprintf("%s=%d", topic, i))
	}
	return all
}
