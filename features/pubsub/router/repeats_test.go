package router

import (
	"testing"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func TestAnotherNodeKnowsWhatAClientHasRetained(t *testing.T) {
	r := newRig(t)
	a, b := r.start("a"), r.start("b")
	a.publish(1, true, "foreign=1")
	stored := make(chan error, 1)
	first := a.connect(plug(0, 0))
	first.Publish([]bus.Message{{Topic: "own/t", Payload: []byte("1"), Retain: true}}, func(err error) { stored <- err })
	r.must(<-stored)
	first.leave(false)

	second := b.connect(plug(0, 0))
	for _, c := range []struct {
		topic, payload, properties string
		want                       bool
	}{
		{topic: "own/t", payload: "1", want: true},
		{topic: "own/t", payload: "2"},
		{topic: "own/t", payload: "1", properties: "\x01\x01"},
		{topic: "own", payload: "1"},
		{topic: "foreign", payload: "1"},
	} {
		m := bus.Message{Topic: c.topic, Payload: []byte(c.payload), Properties: []byte(c.properties)}
		if second.Retains(&m) != c.want {
			t.Errorf("wrong answer for %+v", c)
		}
	}
}

func TestNoLocalAlsoHoldsForRetainedMessages(t *testing.T) {
	r := newRig(t)
	n := r.start("a")
	c := n.connect(plug(0, 0))
	stored := make(chan error, 1)
	c.Publish([]bus.Message{{Topic: "t/1", Payload: []byte("own"), Retain: true}}, func(err error) { stored <- err })
	r.must(<-stored)
	n.publish(0, true, "t/2=foreign")
	r.must(n.CatchUp(t.Context()))

	c.subscribe(bus.Subscription{Filter: "t/+", NoLocal: true})
	if got := c.next().Message; got.Topic != "t/2" {
		t.Errorf("the client gets %s back", got.Topic)
	}
}
