package peers

import (
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

func TestTheFailureTimeoutAdaptsToStalls(t *testing.T) {
	const ms = time.Millisecond
	d, now := &detector{base: 3 * time.Second}, time.Unix(1e9, 0)
	for _, step := range []struct {
		what               string
		after, stall, want time.Duration
	}{
		{"jitter", 0, 400 * ms, 3000 * ms},
		{"a stall", 0, 1500 * ms, 4500 * ms},
		{"the same stall on another link", 0, 1500 * ms, 4500 * ms},
		{"ten calm seconds", 10_000 * ms, 0, 3500 * ms},
		{"a long freeze", time.Hour, time.Hour, 6000 * ms},
		{"a second stall", 5000 * ms, 4000 * ms, 8500 * ms},
		{"a third stall", 5000 * ms, 4000 * ms, 11_000 * ms},
		{"a stall beyond the limit", 5000 * ms, 4000 * ms, 12_000 * ms},
		{"ninety calm seconds", 90_000 * ms, 0, 3000 * ms},
	} {
		now = now.Add(step.after)
		if d.stalled(step.stall, now); d.timeout(now) != step.want {
			t.Errorf("after %s the timeout is %s, want %s", step.what, d.timeout(now), step.want)
		}
	}
}

func TestATimeoutIsAStallIfTheProcessReturnsSoon(t *testing.T) {
	for _, c := range []struct {
		process       string
		silence, want time.Duration
	}{{"b", 5 * time.Second, 6 * time.Second}, {"b", time.Minute, 3 * time.Second}, {"b2", 5 * time.Second, 3 * time.Second}} {
		d, now := &detector{base: 3 * time.Second}, time.Unix(1e9, 0)
		d.timedOut("b", now.Add(-c.silence))
		if d.linked(c.process, now); d.timeout(now) != c.want {
			t.Errorf("%+v: the timeout is %s", c, d.timeout(now))
		}
	}
}

func TestASuspectStaysUntilItsProcessEnds(t *testing.T) {
	t.Parallel()
	patient := func(o *Options) { o.FailureTimeout = time.Hour }
	a := start(t, "a", patient)
	b := start(t, "b", patient, a)
	awaitLinks(t, a, b)
	at := b.gossip.transport.address
	memberEvents{a.gossip}.NotifyLeave(&memberlist.Node{Name: "b", Addr: at.IP, Port: uint16(at.Port)})
	if _, ok := a.View().Member("b"); !ok {
		t.Fatal("gossip alone has removed a member whose link is up")
	}
	a.mustAsk(b, "hello")
	b.die()
	a.awaitMembers("a") // without waiting for the timeout
}

func TestASuspectMustRefuteItsDeath(t *testing.T) {
	for _, refutes := range []bool{true, false} {
		v, b := newViews(), Member{Process: "b"}
		v.set(b)
		v.suspect("b")
		v.heard("b", 1)
		if _, ok := v.current().Member("b"); !ok {
			t.Fatal("the suspect had no time to refute its death")
		}
		if refutes {
			v.set(b)
		}
		v.heard("b", 1)
		if _, ok := v.current().Member("b"); ok != refutes {
			t.Errorf("refutes %v: member %v", refutes, ok)
		}
	}
}
