package peer

import (
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestNothingIsKeptOfAMessageWhoseOutcomeNobodyAwaits(t *testing.T) {
	h := asker{links: make(chan *Link, 1)}
	c := dialTo(t, h, Limits{}).open()
	c.send(0, &codec.Attach{Name: "l", Receiver: true, Source: &codec.Source{Address: "a"}})
	l := <-h.links
	l.Give(Outbound{Ready: func() { l.Send(Message{Payload: []byte("x")}) }})
	c.send(0, &codec.Flow{Handle: id(0), IncomingWindow: 100, LinkCredit: 1})
	c.want(&codec.Transfer{})
	l.s.c.mu.Lock()
	kept := len(l.s.sent)
	l.s.c.mu.Unlock()
	if kept > 0 {
		t.Errorf("%d are kept", kept)
	}
	// A receiver that settles second still gets its answer.
	c.send(0, &codec.Disposition{Receiver: true, State: codec.State{Outcome: codec.Accepted}})
	c.wantAccepted(0)
}
