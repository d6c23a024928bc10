package bridge

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"github.com/gemello/gemello/ingest"
)

// hub is what the nodes of a test share: the ledger, the list of nodes, the names and the log.
type hub struct {
	t        testing.TB
	upgraded bool

	mu      sync.Mutex // guards the following
	ledger  []byte
	running map[string]bool
	leaving map[string]bool
	names   map[string]string
	stored  []string // "device body"
	letters []Refusal
}

func newHub(t testing.TB) *hub {
	return &hub{t: t, running: map[string]bool{}, leaving: map[string]bool{}, names: map[string]string{}}
}

func (h *hub) with(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

func (h *hub) Publish(deviceID string, m ingest.Message, done func(error)) {
	h.with(func() { h.stored = append(h.stored, deviceID+" "+string(m.Body)) })
	done(nil)
}

func (h *hub) Claim(deviceID, name string, valid func(string) bool) (holder string, _ error) {
	h.with(func() {
		if holder = h.names[deviceID]; holder == "" || !valid(holder) {
			h.names[deviceID], holder = name, name
		}
	})
	return holder, nil
}

// bridge returns the options of a bridge from b to the hub.
func (h *hub) bridge(b *broker, name, template string, changes ...func(*Options)) Options {
	o := Options{
		Name: name, Broker: "mqtt://127.0.0.1:" + b.port, Group: "gemello", Template: template, Appender: h, NameStore: h,
		RetryMin: time.Millisecond, RetryMax: 10 * time.Millisecond,
		DeadLetter: func(r Refusal, done func(error)) {
			h.with(func() { h.letters = append(h.letters, r) })
			done(nil)
		},
	}
	for _, change := range changes {
		change(&o)
	}
	return o
}

// expect waits for the given messages, and fails if the hub has stored others. It forgets them.
func (h *hub) expect(want ...string) {
	h.t.Helper()
	var got []string
	eventually(h.t, "the messages are stored", func() bool {
		h.with(func() { got, h.stored = append(got, h.stored...), nil })
		return len(got) >= len(want)
	})
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		h.t.Fatalf("stored %q, want %q", got, want)
	}
}

func (h *hub) awaitLetters(n int) (letters []Refusal) {
	h.t.Helper()
	eventually(h.t, "the dead letters are stored", func() bool {
		h.with(func() { letters = slices.Clone(h.letters) })
		return len(letters) >= n
	})
	return letters
}

// awaitSessions waits until the ledger lists exactly these client IDs, all of them subscribed.
func (h *hub) awaitSessions(want ...string) {
	h.t.Helper()
	eventually(h.t, "the ledger lists the expected sessions", func() bool {
		l, err := decodeLedger((&node{hub: h}).Ledger())
		if err != nil {
			h.t.Fatal(err)
		}
		return len(l.Sessions) == len(want) && l.find(func(r *sessionRecord) bool {
			return r.State != stateSubscribed || !slices.Contains(want, r.ClientID)
		}) == nil
	})
}

// node is a Manager with its view of the hub.
type node struct {
	*hub
	name    string
	manager *Manager
	bridges []*Bridge
	crash   func() // stops the node, while the other nodes still consider it running
}

func (n *node) Ledger() (stored []byte) {
	n.with(func() { stored = n.ledger })
	return stored
}

func (n *node) UpdateLedger(_ context.Context, change func([]byte) ([]byte, error)) (err error) {
	n.with(func() {
		var updated []byte
		if updated, err = change(n.ledger); err == nil {
			n.ledger = updated
		}
	})
	return err
}

func (n *node) Nodes() (nodes Nodes) {
	n.with(func() {
		nodes = Nodes{Leaving: n.leaving[n.name]}
		nodes.Others = slices.DeleteFunc(slices.Collect(maps.Keys(n.running)), func(name string) bool { return name == n.name })
	})
	return nodes
}

// start runs a node until the test ends.
func (h *hub) start(name string, bridges ...Options) *node {
	h.t.Helper()
	n := &node{hub: h, name: name}
	for _, o := range bridges {
		b, err := New(o)
		if err != nil {
			h.t.Fatal(err)
		}
		n.bridges = append(n.bridges, b)
	}
	var err error
	if n.manager, err = NewManager(ManagerOptions{Hub: "hub", Node: name, Cluster: n, Upgraded: h.upgraded}, n.bridges...); err != nil {
		h.t.Fatal(err)
	}
	h.with(func() { h.running[name] = true })
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { n.manager.Run(ctx) })
	n.crash = func() {
		cancel()
		running.Wait()
	}
	h.t.Cleanup(n.crash)
	return n
}

// stop stops the node and lets the other nodes notice. Its sessions stay at the broker.
func (n *node) stop() {
	n.crash()
	n.with(func() { delete(n.running, n.name) })
}

func (n *node) await(state State) *node {
	n.t.Helper()
	eventually(n.t, "the bridges of "+n.name+" are "+string(state), func() bool {
		return !slices.ContainsFunc(n.manager.Status(), func(s Status) bool { return s.State != state })
	})
	return n
}

// resume connects to a session with MQTT 5, and reports whether the broker had the session. It
// subscribes to the filters, and disconnects without acknowledging anything.
func (b *broker) resume(clientID string, filters ...string) (present bool) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	conn, err := (&config{address: "127.0.0.1:" + b.port}).dial(ctx)
	if err != nil {
		b.t.Fatal(err)
	}
	c := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn), EnableManualAcknowledgment: true})
	answer, err := c.Connect(ctx, &paho.Connect{ClientID: clientID, KeepAlive: 30, Properties: &paho.ConnectProperties{SessionExpiryInterval: new(uint32(3600))}})
	if err != nil {
		b.t.Fatal(err)
	}
	defer func() { _ = c.Disconnect(&paho.Disconnect{}) }()
	for _, filter := range filters {
		if _, err := c.Subscribe(ctx, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: filter, QoS: 1}}}); err != nil {
			b.t.Fatal(err)
		}
	}
	return answer.SessionPresent
}

// messagesOf returns the stored form of the messages that numbers returns.
func messagesOf(deviceID string, from, to int) (list []string) {
	for _, body := range numbers(from, to) {
		list = append(list, deviceID+" "+body)
	}
	return list
}
