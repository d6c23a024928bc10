package peer

import (
	"context"
	"math"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// receiver attaches a link on handle 0, by which a message comes as soon as it may.
func receiver(t *testing.T) (*client, *Link) {
	h := asker{links: make(chan *Link, 1)}
	c := dialTo(t, h, Limits{}).open()
	c.send(0, &codec.Attach{Name: "l", Receiver: true, Source: &codec.Source{Address: "a"}})
	l := <-h.links
	l.Give(Outbound{Ready: func() { l.Send(Message{Payload: []byte("x")}) }})
	return c, l
}

func TestNothingIsKeptOfAMessageWhoseOutcomeNobodyAwaits(t *testing.T) {
	c, l := receiver(t)
	c.send(0, &codec.Flow{Handle: id(0), IncomingWindow: 100, LinkCredit: 1})
	c.want(&codec.Transfer{})
	l.s.c.mu.Lock()
	kept := len(l.s.sent)
	l.s.c.mu.Unlock()
	if kept > 0 {
		t.Errorf("%d are kept", kept)
	}
}

func TestAReceiverThatSettlesSecondIsToldThatItsOutcomeWasTaken(t *testing.T) {
	c, _ := receiver(t)
	c.send(0, &codec.Flow{Handle: id(0), IncomingWindow: 100, LinkCredit: 1})
	c.want(&codec.Transfer{})
	c.send(0, &codec.Disposition{Receiver: true, State: codec.State{Outcome: codec.Released}})
	c.wantAccepted(0)
}

// The SDK for C says that it has no limit by the greatest number there is.
func TestTheWidestWindowAndCreditLetMessagesGo(t *testing.T) {
	c, _ := receiver(t)
	c.send(0, &codec.Flow{Handle: id(0), NextIncomingID: id(0), IncomingWindow: math.MaxUint32, LinkCredit: math.MaxUint32})
	c.want(&codec.Transfer{})
}

func TestWhatIsUnderWayCountsAgainstAGrant(t *testing.T) {
	for _, c := range []struct{ granted, seen, sent, want uint32 }{
		{10, 5, 8, 7},
		{2, 5, 8, 0},
		{10, math.MaxUint32, 2, 7},
		{math.MaxUint32, 5, 8, math.MaxUint32 - 3},
		{10, 1, 0, 10},
	} {
		if got := remaining(c.granted, c.seen, c.sent); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}

func TestTheEndOfADrainFollowsTheLastFrameOfItsMessages(t *testing.T) {
	h := asker{links: make(chan *Link, 1)}
	c := dialTo(t, h, Limits{}).open()
	c.send(0, &codec.Attach{Name: "l", Receiver: true, Source: &codec.Source{Address: "a"}})
	l, drained := <-h.links, make(chan struct{})
	l.Give(Outbound{
		Drain:   func(context.Context) { l.Send(Message{Payload: make([]byte, 6000)}) }, // two frames
		Drained: func() { close(drained) },
	})
	c.want(&codec.Attach{})
	c.send(0, &codec.Flow{Handle: id(0), IncomingWindow: 1, LinkCredit: 3, Drain: true})
	c.want(&codec.Transfer{})
	<-drained
	c.send(0, &codec.Flow{NextIncomingID: id(1), IncomingWindow: 1})
	if last, ok := c.next().(*codec.Transfer); !ok || last.More {
		t.Fatalf("got %+v, want the last frame of the message", last)
	}
	if f, ok := c.next().(*codec.Flow); !ok || !f.Drain || f.DeliveryCount != 3 || f.LinkCredit != 0 {
		t.Errorf("got %+v, want the end of the drain at delivery count 3", f)
	}
}
