package peers

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

func TestMembersFindEachOtherAndTalk(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	b := start(t, "b", nil, a)
	c := start(t, "c", nil, a)
	for _, m := range []*member{a, b, c} {
		v := m.awaitMembers("a", "b", "c")
		got, _ := v.Member("b")
		want := Member{Process: "b", Node: "node-of-b", Weight: 1, Zone: "z", Formats: 3,
			Gossip: b.gossip.transport.address.String(), Links: b.pipe.system.Address()}
		if got != want {
			t.Errorf("%s sees %+v, want %+v", m.name, got, want)
		}
	}
	awaitLinks(t, a, b, c)
	a.mustAsk(b, "hello")
	b.mustAsk(c, "hello")
	c.mustAsk(a, "hello")
}

func TestUpdateReachesTheOthers(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	b := start(t, "b", nil, a)
	b.awaitMembers("a", "b")
	if err := a.Update(func(m *Member) { m.Leaving, m.Full, m.Weight = true, true, 0 }); err != nil {
		t.Fatal(err)
	}
	for _, m := range []*member{a, b} {
		m.awaitView("a that leaves", func(v View) bool {
			got, _ := v.Member("a")
			return got.Leaving && got.Full && got.Weight == 0 && got.Node == "node-of-a"
		})
	}
	if err := a.Update(func(m *Member) { m.Node = "other" }); err == nil {
		t.Error("a running process took another node's name")
	}
}

func TestMemberThatLeavesIsGone(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	b := start(t, "b", nil, a)
	awaitLinks(t, a, b)
	b.leave()
	a.awaitMembers("a")
	a.await("the end of the link to b", func() bool { return !a.isUp("b") })
	if _, err := a.ask(b, "?"); !errors.Is(err, ErrUnreachable) {
		t.Errorf("asked a process that has left: %v", err)
	}
}

func TestDeadMemberIsReplacedAtItsAddress(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	// Its address is a fixed one: ports that are free now may be taken later.
	here := func(o *Options) { o.Listen = "127.0.0.9:27946" }
	b := start(t, "b", here, a)
	awaitLinks(t, a, b)
	b.die()
	b2 := start(t, "b2", here, a)
	a.awaitMembers("a", "b2")
	awaitLinks(t, a, b2)
	a.mustAsk(b2, "hello")
	if _, err := a.ask(b, "?"); !errors.Is(err, ErrUnreachable) {
		t.Errorf("asked a dead process: %v", err)
	}
}

func TestProcessesWithAnotherKeyOrHubAreStrangers(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	key := start(t, "key", func(o *Options) { o.Key = []byte("another key of this length") }, a)
	hub := start(t, "hub", func(o *Options) { o.Hub = "hub-2" }, a)
	b := start(t, "b", nil, a, key, hub)
	a.awaitMembers("a", "b")
	awaitLinks(t, a, b)
	for _, m := range []*member{key, hub} {
		if v := m.View(); len(v.Members) != 1 {
			t.Errorf("%s sees %+v", m.name, v.Members)
		}
	}
	a.awaitCount(a.metrics.strangers.WithLabelValues(portGossip, strangerKey), 2)
}

func TestStartSaysWhatIsWrong(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	port := taken.Addr().(*net.TCPAddr).Port
	registry := prometheus.NewRegistry()
	good := Options{Hub: "h", Self: Member{Process: "p"}, Listen: "127.0.0.1:0", Key: hubKey, Handle: func(*Incoming) {}, Registerer: registry}
	for name, test := range map[string]struct {
		change func(*Options)
		want   string
	}{
		"gossip port in use": {func(o *Options) { o.Listen = taken.Addr().String() }, "address already in use; stop the process that uses the port"},
		"links port in use":  {func(o *Options) { o.Listen = (&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port - 1}).String() }, "in use"},
		"no name":            {func(o *Options) { o.Self.Process = "" }, "set a name that was never used before"},
		"long zone":          {func(o *Options) { o.Self.Zone = strings.Repeat("z", 200) }, "shorten"},
		"short key":          {func(o *Options) { o.Key = []byte("short") }, "Key has 5 bytes"},
		"no port":            {func(o *Options) { o.Listen = "127.0.0.1" }, "host:port"},
		"last port":          {func(o *Options) { o.Listen = "127.0.0.1:65535" }, "the cluster also uses the next port"},
	} {
		o := good
		test.change(&o)
		p, err := Start(o)
		if err == nil {
			t.Errorf("%s: it starts and ends with %v", name, p.Stop(context.Background()))
		} else if !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	// A failed start leaves nothing behind, its metrics included.
	p, err := Start(good)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Stop(context.Background()); err != nil {
		t.Error(err)
	}
}
