package router

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func narrow(clientID string, expiry uint32) bus.Hello {
	h := user(clientID, expiry)
	h.Window = 1
	return h
}

// carryAndRestart copies the queues, deletes the log before the copies, and returns a node that has the state
// but an empty cache.
func (n *node) carryAndRestart() *node {
	r := n.rig
	r.Helper()
	r.must(n.Carry(r.Context(), 24*time.Hour))
	n.halt()
	r.must(r.log.DeleteRecords(r.Context(), logTopic, 0, n.copies().Before))
	return r.start(n.o.Process+"+", func(o *Options) { o.State, o.LogBytes = n.state, n.o.LogBytes })
}

func (n *node) wantLost(want float64) {
	n.rig.Helper()
	if lost := testutil.ToFloat64(n.metrics.lost); lost != want {
		n.rig.Fatalf("%v messages count as lost, want %v", lost, want)
	}
}

func TestQueuesOutlastTheLog(t *testing.T) {
	n := newRig(t).start("a")
	c := n.connect(narrow("c", forever), "x/#")
	n.publish(2, false, "x=sent")
	sent := c.next()
	c.leave(false)
	var want []string
	for round := range 3 {
		var mixed []string
		for _, m := range numbered(fmt.Sprint("x/", round), 20) {
			m += strings.Repeat(".", 8000) // so that the copies need several records
			want, mixed = append(want, m), append(mixed, m, "y=other")
		}
		n.publish(1, false, mixed...)
		n = n.carryAndRestart()
	}
	n.publish(1, false, "x=end")
	c = n.connect(narrow("c", forever))
	if again := c.next(); show(again) != "x=sent dup" || again.Message.Time != sent.Message.Time || !c.Acknowledge(sent.PacketID, bus.Complete) {
		t.Fatalf("got %+v, want %+v again", again, sent)
	}
	c.expect(want[:30]...)
	c.next()
	c.leave(false)
	n.wantLost(0)
	n = n.carryAndRestart()
	want[30] += " dup"
	c = n.connect(narrow("c", forever))
	c.expect(append(want[30:], "x=end")...)
	c.leave(false)
	n.wantLost(0)
	if parts := n.carryAndRestart().copies().Parts; len(parts) > 0 {
		t.Errorf("delivered messages were copied: %v", parts)
	}
}

func TestOnlyTheLargestQueuesLoseMessages(t *testing.T) {
	r := newRig(t)
	n := r.start("a", func(o *Options) { o.LogBytes = 40_000 })
	n.connect(user("greedy", forever), "big").leave(false)
	n.connect(user("modest", forever), "x", "end").leave(false)
	n.connect(plug(0, forever), "y", "secret", "end").leave(false)
	r.closed.Store("secret", true)
	big := "big=" + strings.Repeat(".", 3000)
	n.publish(1, false, slices.Repeat([]string{big}, 10)...)
	n.publish(1, false, slices.Repeat([]string{"secret=" + big}, 10)...)
	n.publish(1, false, "x=1", "y=2")
	n = n.carryAndRestart().carryAndRestart()
	n.publish(1, false, "end=", "big=end")
	n.connect(user("modest", forever)).expect("x=1", "end=")
	n.connect(plug(0, forever)).expect("y=2", "end=")
	n.wantLost(0)
	n.connect(user("greedy", forever)).expect(big, big, big, "big=end")
	n.wantLost(7)
}

func TestADisabledDeviceKeepsItsQueue(t *testing.T) {
	r := newRig(t)
	n := r.start("a")
	n.connect(plug(0, forever), "x").leave(false)
	large := "x=" + strings.Repeat(".", maxDeniedBytes)
	n.publish(1, false, large)
	r.disabled.Store(true)
	n = n.carryAndRestart()
	r.disabled.Store(false)
	n.publish(1, false, "x=end")
	n.connect(plug(0, forever)).expect(large, "x=end")
}

func TestOldMessagesAreNotCopiedAgain(t *testing.T) {
	r := newRig(t)
	n := r.start("a")
	n.connect(user("c", forever), "x").leave(false)
	n.publish(1, false, "x=old")
	n = n.carryAndRestart()
	r.ahead.Add(int64(25 * time.Hour))
	n = n.carryAndRestart()
	n.publish(1, false, "x=new")
	n.connect(user("c", forever)).expect("x=new")
	n.wantLost(1)
}

func TestRetainedMessagesGoOnAfterAnInterruption(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	a.publish(1, true, "x/1=v", "x/2=v", "x/3=v", "x/4=v")
	a.connect(narrow("c", forever), "x/#").next()
	a.kill()
	c := b.connect(narrow("c", forever))
	c.expect("x/1=v retained")
	c.next()
	c.leave(false)
	b.publish(0, true, "x/4=new")
	b.publish(1, false, "x=end")
	b.connect(narrow("c", forever)).expect("x/2=v retained dup", "x/3=v retained", "x/4=new retained", "x=end")
}

func TestSubscribingAgainKeepsTheQueue(t *testing.T) {
	n := newRig(t).start("a")
	n.connect(user("c", forever), "x").leave(false)
	n.publish(1, false, numbered("x", 3)...)
	c := n.connect(narrow("c", forever))
	c.next()
	c.subscribe(bus.Subscription{Filter: "x"})
	c.leave(false)
	n.publish(1, false, "x=not queued")
	n = n.carryAndRestart()
	c = n.connect(narrow("c", forever))
	n.publish(1, false, "x=live")
	c.expect("x=0 dup", "x=1", "x=2", "x=live")
}

func TestAShareGroupGetsWhatItsMembersLeave(t *testing.T) {
	const filter = "$share/g/x"
	for name, test := range map[string]struct {
		expiry uint32
		end    func(c *client, other *node)
	}{
		"the connection breaks": {0, func(c *client, _ *node) { c.leave(false) }},
		"the node is killed":    {0, func(c *client, other *node) { c.node.kill(); other.sweepAfter(0) }},
		"the session expires":   {60, func(c *client, other *node) { c.leave(false); other.sweepAfter(time.Hour) }},
		"a clean start":         {forever, func(c *client, other *node) { other.connect(user(c.hello.ClientID, 0)) }},
		"unsubscribing":         {forever, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			a, b := r.start("a"), r.start("b")
			first, second := a.connect(narrow("1", test.expiry), filter), b.connect(narrow("2", 0), filter)
			want := numbered("x", 20)
			a.publish(1, false, want...)
			var got []string
			if sent := first.next(); test.end != nil {
				test.end(first, b)
			} else {
				got = append(got, show(sent))
				_, err := first.Unsubscribe([]string{filter})
				r.must(err)
			}
			// The heir takes a few messages and leaves too, with an inherited message in flight.
			third := b.connect(user("3", 0), filter)
			for range 3 {
				d := second.next()
				got = append(got, show(d))
				second.Acknowledge(d.PacketID, bus.Complete)
			}
			second.next()
			r.must(b.Append(t.Context(), &state.Progress{Sessions: b.positions()}))
			second.leave(false)
			b.publish(1, false, "x=end")
			for d := third.next(); show(d) != "x=end"; d = third.next() {
				got = append(got, show(d))
			}
			if slices.Sort(want); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
				t.Fatalf("the group got %v", got)
			}
		})
	}
}

func TestTheLargestWriterIsNamed(t *testing.T) {
	n := newRig(t).start("a", func(o *Options) { o.LogBytes = 100_000 })
	c := n.connect(user("c", forever))
	n.publish(0, false, "x=1")
	if filler := n.Filler(); filler != "" {
		t.Errorf("in an almost empty log, %s", filler)
	}
	var filters []bus.Subscription
	for _, filter := range numbered(strings.Repeat("x", 500), 100) {
		filters = append(filters, bus.Subscription{Filter: filter})
	}
	c.subscribe(filters...)
	c.leave(false)
	if filler := n.carryAndRestart().Filler(); !strings.HasPrefix(filler, "user app has written") {
		t.Errorf("the log is filled by %q", filler)
	}
}

func TestALeavingConnectionOnlyPublishes(t *testing.T) {
	n := newRig(t).start("a", func(o *Options) { o.HandoverTime = time.Millisecond })
	next := n.connect(plug(0, forever), "x")
	old := n.connect(bus.Hello{Who: next.hello.Who, SessionExpiry: forever, CleanStart: true, Leaving: true})
	if _, err := old.Subscribe([]bus.Subscription{{Filter: "y"}}); err == nil || len(next.ended) > 0 {
		t.Fatal("the old connection has taken the session back")
	}
	old.Publish([]bus.Message{{Topic: "x", Payload: []byte("last")}}, func(error) {})
	next.expect("x=last")
}
