package router

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

const forever = device.NeverExpires

func TestSubscriberOnAnotherNodeGetsRetainedThenLiveMessages(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	a.publish(1, true, "x/2=old", "x/2=new", "x/1=one", "x/3=gone", "x/3=", "y=other")
	a.publish(1, false, "x/4=before")
	c := b.connect(user("c", 0), "x/#")
	a.publish(1, true, "y=no", "x/9=huge", "x/9=live")
	c.expect("x/1=one retained", "x/2=new retained", "x/9=live")
}

func TestMessageThatOvertakesASubscribeIsDeliveredOnce(t *testing.T) {
	r := newRig(t)
	n := r.start("a")
	c := n.connect(user("c", 0), "old")
	r.subscribing = func() {
		n.publish(1, true, "old=1", "new=2", "old=3")
		r.must(n.CatchUp(t.Context()))
	}
	c.subscribe(bus.Subscription{Filter: "new", QoS: 1})
	n.publish(1, false, "old=end")
	c.expect("old=1", "new=2", "old=3", "old=end")
}

func TestMessagesWaitForAnUndecidedGrant(t *testing.T) {
	r := newRig(t)
	n := r.start("a")
	c := n.connect(user("c", 0), "x")
	r.undecided.Store(true)
	r.closed.Store("x", true)
	n.publish(1, false, "x=1")
	r.must(n.CatchUp(t.Context()))
	n.sessions()[0].deliver(&batch{}, chunk{})
	r.closed.Delete("x")
	r.undecided.Store(false)
	c.expect("x=1")
}

func TestSubscriptionOptions(t *testing.T) {
	n := newRig(t).start("a")
	n.publish(0, true, "x=kept")
	c := n.connect(user("c", 0))
	c.subscribe(bus.Subscription{Filter: "x", ID: 1, RetainHandling: 1}, bus.Subscription{Filter: "+", ID: 2, RetainHandling: 2, NoLocal: true, RetainAsPublished: true})
	c.expect("x=kept retained [1]")
	c.subscribe(bus.Subscription{Filter: "x", ID: 3, RetainHandling: 1})
	done := make(chan error)
	c.Publish([]bus.Message{{Topic: "y", Payload: []byte("own")}, {Topic: "x", Payload: []byte("own"), Retain: true}}, func(err error) { go func() { done <- err }() })
	n.rig.must(<-done)
	n.publish(0, true, "x=both")
	c.expect("x=own [3]", "x=both retained [2 3]")
	if existed, err := c.Unsubscribe([]string{"x", "z"}); err != nil || !slices.Equal(existed, []bool{true, false}) {
		t.Fatal(existed, err)
	}
	n.publish(0, false, "x=one")
	c.expect("x=one [2]")
}

func TestManyRetainedMessagesPassASmallWindow(t *testing.T) {
	n := newRig(t).start("a")
	var all, want []string
	for i := range 700 {
		all = append(all, fmt.Sprintf("x/%03d/%d=v", i, i%2))
		if i%2 == 0 {
			want = append(want, all[i]+" retained")
		}
	}
	n.publish(1, true, all...)
	h := user("c", 0)
	h.Window = 3
	c := n.connect(h, "x/+/0")
	n.publish(1, false, "x/end/0=v")
	c.expect(append(want, "x/end/0=v")...)
}

func TestSessionGoesOnExactlyOnAnotherNode(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	a.publish(1, true, "x/r=kept")
	first := a.connect(user("c", forever), "x/#")
	a.publish(2, false, "x=1", "x=2", "x=3")
	first.next()
	first.expect("x=1")
	first.Acknowledge(first.next().PacketID, bus.Received)
	third := first.next()
	if third.Message == nil { // the PUBREL may come before or after the third message
		third = first.next()
	}

	second := b.connect(user("c", forever))
	if _, resumed := second.Resumed(); !resumed || <-first.ended != ingest.ReasonTakenOver {
		t.Fatal("the session was not taken over")
	}
	second.expect("x/r=kept retained dup", "release")
	if again := second.next(); show(again) != "x=3 dup" || again.PacketID != third.PacketID || !second.HoldsPacketID(third.PacketID) {
		t.Fatalf("got %q with packet ID %d, want x=3 with %d", show(again), again.PacketID, third.PacketID)
	}
	second.Acknowledge(third.PacketID, bus.Complete)
	second.leave(false)

	b.publish(1, false, "x=queued")
	b.publish(0, false, "x=not queued")
	b.publish(1, false, "x=queued too")
	c := a.connect(user("c", forever))
	c.subscribe(bus.Subscription{Filter: "x/#", QoS: 1})
	c.expect("x=queued", "x=queued too", "x/r=kept retained")

	if _, resumed := a.connect(user("c", 0)).Resumed(); resumed {
		t.Fatal("a clean start has resumed the session")
	}
}

func TestStalledSubscriberCatchesUpFromTheLog(t *testing.T) {
	r := newRig(t)
	n := r.start("a", func(o *Options) { o.CacheBytes = 1 << 19 })
	stalled, quick := n.connect(user("stalled", 0), "x"), n.connect(user("quick", 0), "x")
	want := numbered("x", 3000)
	for part := range slices.Chunk(want, 500) {
		var mixed []string
		for _, m := range part {
			mixed = append(mixed, m, "y=between")
		}
		n.publish(1, false, mixed...)
		quick.expect(part...)
	}
	stalled.expect(want...)
	if testutil.ToFloat64(n.metrics.loads) == 0 {
		t.Fatal("the test has not left the cache")
	}
}

func TestLossByRetentionIsCounted(t *testing.T) {
	r := newRig(t)
	n := r.start("a", func(o *Options) { o.CacheBytes = 1 << 19 })
	n.connect(user("c", forever), "x").leave(false)
	n.publish(1, false, numbered("x", 7)...)
	for range 3 {
		n.publish(1, false, numbered("y", 1024)...)
		r.must(n.CatchUp(t.Context()))
	}
	r.must(r.log.DeleteRecords(t.Context(), logTopic, 0, n.position()))
	n.publish(1, false, "x=kept")
	n.connect(user("c", forever)).expect("x=kept")
	if lost := testutil.ToFloat64(n.metrics.lost); lost != 7 {
		t.Fatalf("%v messages count as lost, want 7", lost)
	}
}

func TestRightsAndExpiryApplyAtDelivery(t *testing.T) {
	r := newRig(t)
	n := r.start("a")
	n.connect(user("c", forever), "#").leave(false)
	n.publish(1, true, "secret=1")
	r.must(n.Publish(t.Context(), bus.Principal{Kind: bus.Sink}, []bus.Message{
		{Topic: "short", Payload: []byte("1"), QoS: 1, Retain: true, Expires: true, Expiry: 60}, {Topic: "long", QoS: 1, Expires: true, Expiry: 7200}}))
	r.closed.Store("secret", true)
	n.sweepAfter(time.Hour)
	c := n.connect(user("c", forever), "#")
	n.publish(1, false, "end=")
	if d := c.next(); show(d) != "long=" || d.Expiry > 3600 || d.Expiry == 0 {
		t.Fatalf("got %q with %d seconds left", show(d), d.Expiry)
	}
	c.expect("end=")
	n.View(func(s *state.State) {
		if s.Usage().Retained != 1 {
			t.Errorf("the expired message is still retained: %+v", s.Usage())
		}
	})
}

func TestKilledNodeLosesNothingAndItsWillsArePublished(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	watcher := b.connect(user("watcher", 0), "lwt")
	a.connect(plug(0, 0))
	back := plug(0, 0)
	back.Who.Name, back.Will.Message.Payload = "lamp", []byte("never")
	a.connect(back)
	c := a.connect(user("c", forever), "x")
	b.publish(1, false, "x=1")
	c.next()
	a.kill()
	b.publish(1, false, "x=2")
	b.sweepAfter(0)
	b.connect(back)
	b.connect(user("c", forever)).expect("x=1", "x=2")
	b.sweepAfter(WillGrace + time.Second)
	b.sweepAfter(time.Hour)
	b.publish(1, false, "lwt=end")
	watcher.expect("lwt=offline", "lwt=end")
	if len(r.orphans) != 1 || <-r.orphans != "plug topic=lwt" {
		t.Fatal("the will has not become the device's telemetry exactly once")
	}
}

func TestTheGraceOfAWillBeginsWithTheFirstSweep(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	watcher := b.connect(user("watcher", 0), "lwt")
	c := a.connect(plug(0, 0))
	c.Close(bus.Farewell{Reason: ingest.ReasonShutdown, Will: true})
	c.leave(true)
	b.sweepAfter(time.Hour) // for which b's ports were closed
	b.publish(1, false, "lwt=open")
	b.sweepAfter(WillGrace + time.Second)
	watcher.expect("lwt=open", "lwt=offline")
}

func TestWills(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	watcher := b.connect(user("watcher", 0), "lwt")
	step := func(name string, wills int) {
		t.Helper()
		b.publish(1, false, "lwt="+name)
		watcher.expect(append(slices.Repeat([]string{"lwt=offline"}, wills), "lwt="+name)...)
	}
	a.connect(plug(0, 0)).leave(false)
	step("after a normal disconnect", 0)
	a.connect(plug(0, 0))
	c := b.connect(plug(0, 0))
	step("after a takeover", 1)
	r.closed.Store("lwt", true)
	c.leave(true)
	r.closed.Delete("lwt")
	step("without the right", 0)
	c = b.connect(plug(0, 0))
	r.deleted.Store("plug", true)
	c.Close(bus.Farewell{Reason: ingest.ReasonDisabled, Will: true})
	c.leave(true)
	r.deleted.Delete("plug")
	step("after the device was deleted", 0)

	a.connect(plug(3600, forever)).leave(true)
	b.sweepAfter(time.Minute)
	var late state.Record
	b.View(func(s *state.State) { late, _ = s.Session(state.KeyOf(plug(0, 0).Who, "")).Will.Message() })
	c = b.connect(plug(3600, forever))
	r.must(a.Append(t.Context(), late))
	step("after a reconnect within the delay", 0)
	c.leave(true)
	b.sweepAfter(2 * time.Hour)
	step("after the delay", 1)
	a.connect(plug(forever, forever)).leave(true)
	b.connect(plug(0, 0))
	step("after a clean start", 1)
}

func TestShareGroupGetsEachMessageOnce(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	stranger := user("1", 0)
	stranger.Who.Name = "other"
	other := a.connect(stranger, "$share/g/x")
	members := []*client{a.connect(user("1", 0), "$share/g/x", "end"), b.connect(user("2", forever), "$share/g/x", "end")}
	want := numbered("x", 40)
	for _, m := range want { // with offset modulo 2, one member would get all
		a.publish(1, false, m, "y=")
	}
	a.publish(1, false, "end=")
	var got []string
	for _, c := range members {
		before := len(got)
		for d := c.next(); c.Acknowledge(d.PacketID, bus.Complete) && show(d) != "end="; d = c.next() {
			got = append(got, show(d))
		}
		if n := len(got) - before; n < 15 {
			t.Errorf("a member got %d of 40 messages", n)
		}
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Fatalf("the group got %v", got)
	}
	other.expect(want...)

	members[1].leave(false)
	b.publish(1, false, want[:5]...)
	members[0].expect(want[:5]...)
	members[0].leave(false)
	b.publish(1, false, want[5:9]...)
	a.connect(user("2", forever)).expect(want[5:9]...)
}

func TestLimitsRefuseOnlyTheGreedy(t *testing.T) {
	r := newRig(t)
	refusals := make(chan ingest.Refusal, 10)
	n := r.start("a", func(o *Options) { o.Refused = func(f ingest.Refusal) { refusals <- f } })
	all := []bus.Subscription{{Filter: strings.Repeat("+/", 3000)}}
	for i := range MaxDeviceSubscriptions + 1 {
		all = append(all, bus.Subscription{Filter: fmt.Sprint("x/", i)})
	}
	c := n.connect(plug(0, 0))
	refused, err := c.Subscribe(all)
	if last := len(all) - 1; err != nil || !errors.Is(refused[0], bus.ErrFilter) || refused[last-1] != nil || !errors.Is(refused[last], bus.ErrQuota) || len(refusals) > 0 {
		t.Fatal(err, refused[0], refused[last], len(refusals))
	}
	c.Resume()
	r.must(n.Append(t.Context(), &state.Limits{RetainedBytes: 10_000, SessionBytes: 1000}))
	big := "x/999=" + strings.Repeat("v", 9000)
	n.publish(0, true, big)
	c.expect(big)
	if f := <-refusals; f.Cause != "retained_limit" || !errors.As(f.Err, new(bus.Denial)) {
		t.Fatal(f)
	}
	if _, err := n.Connect(t.Context(), user("c", 0), outlet{c}); !errors.Is(err, bus.ErrQuota) {
		t.Fatal(err)
	}
}

func TestSessionsEnd(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	a.connect(user("expires", 60), "x").leave(false)
	a.connect(user("stays", forever), "x").leave(false)
	a.connect(plug(0, forever), "x").leave(false)
	r.deleted.Store("plug", true)
	dropped := a.connect(user("dropped", forever))
	r.must(b.Drop(t.Context(), state.Key{Kind: bus.User, Name: "app", ClientID: "dropped"}))
	<-dropped.ended
	b.sweepAfter(time.Hour)
	b.View(func(s *state.State) {
		if left := slices.Collect(s.Sessions()); len(left) != 1 || left[0].ClientID != "stays" {
			t.Errorf("%d sessions are left", len(left))
		}
	})
}
