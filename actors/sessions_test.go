package actors_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/persistence/eventlog"
)

func newSession(n *actors.Node, timeout time.Duration) string {
	return n.SessionName(n.NewSessionNumber(timeout))
}

// guest is a client as its gateway has it: it says what outlives its connection.
type guest struct {
	*phone
	m       *mailman
	ref     device.Ref
	session string
	begun   deviceactor.Beginning
}

// visit connects a client whose session outlives the connection by so many seconds.
func (m *mailman) visit(ref device.Ref, expiry uint32, clean bool) *guest {
	m.t.Helper()
	g := &guest{phone: newPhone(), m: m, ref: ref, session: newSession(m.node, time.Hour)}
	if err := m.node.Attach(m.t.Context(), ref, deviceactor.Attachment{
		ID: g.session, Client: checked{g.phone, anyCredential}, Expiry: expiry, Clean: clean,
		Begin: func(b deviceactor.Beginning) { g.begun = b },
	}); err != nil {
		m.t.Fatal(err)
	}
	m.node.Presence(m.t.Context(), registry.Connection{Ref: ref, Session: g.session, Connected: true, Expiry: &expiry, Clean: !g.begun.Resumed})
	return g
}

func (g *guest) subscribe(what string) {
	g.m.t.Helper()
	if err := g.m.node.KeepSubscriptions(g.m.t.Context(), g.ref, g.session, what); err != nil {
		g.m.t.Fatal(err)
	}
}

func (g *guest) leave(expiry *uint32) {
	g.m.node.DetachWith(g.ref, g.session, expiry)
	g.m.node.Presence(g.m.t.Context(), registry.Connection{Ref: g.ref, Session: g.session, Expiry: expiry})
}

// restart has the node stop and another one begin, which knows nothing but the
// log, and the stores unless they are lost, too. What is to happen meanwhile does so between
// the two.
func (m *mailman) restart(lost bool, meanwhile ...func()) {
	m.t.Helper()
	if lost {
		m.restartWithoutStores(m.clock, meanwhile...)
		return
	}
	m.stop()
	for _, f := range meanwhile {
		f()
	}
	n, err := actors.Start(m.t.Context(), actors.Options{
		Log: m.log, Cluster: joinCluster, Hub: "hub", Data: m.dir, Partitions: 2, CommitEvery: 10 * time.Millisecond, Clock: m.clock,
	}, false)
	if err != nil {
		m.t.Fatal(err)
	}
	m.node = n
	m.running()
}

func TestASessionIsThereForWhoComesBack(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const (
		now = iota // the connection is taken over
		left
		restarted // while it was connected
		lost      // likewise, and the stores with it
	)
	minute := uint32(60)
	for way, name := range []string{"taken over", "disconnected", "restarted", "restarted without stores"} {
		t.Run(name, func(t *testing.T) {
			m := newMailman(t, device.CommandRules{})
			clock := int64(0)
			for _, ref := range []device.Ref{calledDevice, calledModule} {
				for _, tt := range []struct {
					rule   string
					expiry uint32
					wait   int64
					clean  bool
					want   bool
				}{
					{"for ever", device.NeverExpires, 600, false, true},
					{"before its expiry", minute, 59, false, true},
					{"after its expiry", minute, 60, false, way == now},
					{"a clean start", device.NeverExpires, 0, true, false},
					{"none is kept", 0, 0, false, false},
				} {
					g := m.visit(ref, tt.expiry, true)
					if tt.expiry > 0 {
						g.subscribe("all of " + tt.rule)
					}
					switch way {
					case left:
						g.leave(nil)
					case restarted, lost:
						clock += 100 // the time before a restart does not count
						m.at.Store(clock)
						m.restart(way == lost)
					}
					clock += tt.wait
					m.at.Store(clock)
					again := m.visit(ref, device.NeverExpires, tt.clean)
					want := ""
					if tt.want {
						want = "all of " + tt.rule
					}
					if b := again.begun; b.Resumed != tt.want || b.Subscriptions != want || b.Ends != (!tt.want && tt.expiry > 0) {
						t.Errorf("%s, %s: begins with %+v", ref, tt.rule, b)
					}
					again.leave(new(uint32))
				}
			}
		})
	}
}

// What is made again under an old name has no past.
func TestASessionGoesWithItsIdentity(t *testing.T) {
	t.Parallel()
	m := newMailman(t, device.CommandRules{})
	g := m.visit(calledDevice, device.NeverExpires, false)
	g.subscribe("methods")
	for _, restarted := range []bool{false, true} {
		if err := m.node.DeleteIdentity(t.Context(), calledDevice, "", device.Audit{}); err != nil {
			t.Fatal(err)
		}
		m.create(called)
		if restarted {
			m.restart(false)
		}
		g = m.visit(calledDevice, device.NeverExpires, false)
		if g.begun != (deviceactor.Beginning{}) {
			t.Errorf("restarted %v: begins with %+v", restarted, g.begun)
		}
		g.subscribe("methods")
	}
}

func TestOnlyTheCurrentSessionIsKept(t *testing.T) {
	m := newMailman(t, device.CommandRules{})
	old := m.visit(calledDevice, device.NeverExpires, false)
	old.subscribe("a")
	m.visit(calledDevice, device.NeverExpires, false)
	if err := m.node.KeepSubscriptions(t.Context(), calledDevice, old.session, "b"); err == nil {
		t.Error("a session that was taken over has subscribed")
	}
	g := m.visit(calledDevice, 0, false)
	if !g.begun.Resumed || g.begun.Subscriptions != "a" || !g.begun.Ends {
		t.Errorf("begins with %+v", g.begun)
	}
	if err := m.node.KeepSubscriptions(t.Context(), calledDevice, g.session, "b"); err == nil {
		t.Error("a session that ends with its connection is kept")
	}
}

// However often a client reconnects, and whatever happens to the node, a command
// that it has not acknowledged is delivered once, with one packet id.
func TestReconnectsAreNoDeliveries(t *testing.T) {
	t.Parallel()
	m := newMailman(t, device.CommandRules{})
	g := m.visit(calledDevice, device.NeverExpires, false)
	m.node.Ready(g.ref, g.session, ingest.FeatureCommands, true)
	m.post(calledDevice, "a")
	first := m.deliver(g.phone, "a")
	if first.Again || first.Packet == 0 {
		t.Fatalf("the first time %+v", first)
	}
	connections := 25
	if !soak.On() {
		connections = 5
	}
	for i := range connections {
		switch i % 5 {
		case 1:
			m.restart(false)
		case 2:
			g.leave(nil)
		case 3:
			// Locks end on the way. A node that is there would deliver anew.
			m.restart(true, func() { m.at.Add(120) })
		}
		g = m.visit(calledDevice, device.NeverExpires, false)
		m.node.Ready(g.ref, g.session, ingest.FeatureCommands, true)
		if c := m.deliver(g.phone, "a"); !c.Again || c.Packet != first.Packet {
			t.Fatalf("connection %d: %+v, first %+v", i, c, first)
		} else if i == connections-1 {
			if err := m.settle(g.ref, g.session, c, device.OutcomeComplete); err != nil {
				t.Error(err)
			}
		}
		if list, err := m.node.Commands(t.Context(), calledDevice); err != nil || len(list) == 1 && list[0].Deliveries != 1 {
			t.Fatalf("connection %d: %+v, %v", i, list, err)
		}
	}
	if left := m.queue(calledDevice); len(left) > 0 {
		t.Errorf("left %q", left)
	}
}

// A device that comes back costs the records of its connection, as ever: what it
// had subscribed to is there already.
func TestComingBackWritesNoSubscriptions(t *testing.T) {
	t.Parallel()
	m := newMailman(t, device.CommandRules{})
	g := m.visit(calledDevice, device.NeverExpires, false)
	g.subscribe("a")
	for range 5 {
		g = m.visit(calledDevice, device.NeverExpires, false)
	}
	g.subscribe("a b")
	var kinds []string
	p := eventlog.Partition([]byte(called), 2)
	offsets, err := m.log.Offsets(t.Context(), "hub.device-log")
	if err != nil {
		t.Fatal(err)
	}
	if err := m.log.ReadRange(t.Context(), "hub.device-log", p, offsets[p].Start, offsets[p].High, func(r *eventlog.Record) error {
		text := ""
		for _, h := range r.Headers {
			switch h.Key {
			case device.HeaderKind:
				text = string(h.Value) + text
			case device.HeaderClean:
				text += " clean"
			}
		}
		kinds = append(kinds, text)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	at := slices.Index(kinds, "connected clean")
	if want := []string{"connected clean", "subscribed", "connected", "connected", "connected", "connected", "connected", "subscribed"}; at < 0 || !slices.Equal(kinds[at:], want) {
		t.Errorf("records %v, want %v", kinds, want)
	}
}
