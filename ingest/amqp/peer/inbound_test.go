package peer

import (
	"strconv"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// senders attaches links with the handles from 0, by which the client sends.
func (c *client) senders(count int) {
	for i := range count {
		c.send(0, &codec.Attach{Name: strconv.Itoa(i), Handle: uint32(i), Target: &codec.Target{Address: "a"}})
		c.want(&codec.Flow{})
	}
}

func (c *client) wantAccepted(delivery uint32) {
	c.t.Helper()
	if d := c.want(&codec.Disposition{}).(*codec.Disposition); d.First != delivery || d.State.Outcome != codec.Accepted {
		c.t.Errorf("%+v, want delivery %d accepted", d, delivery)
	}
}

func TestUnfinishedMessagesDoNotStopTheReader(t *testing.T) {
	c := open(t, Limits{Unsettled: 1000})
	c.senders(3)
	for n := range uint32(3) {
		c.send(0, &codec.Transfer{Handle: n, DeliveryID: id(n), More: true, Payload: make([]byte, 600)})
	}
	for n := range uint32(3) {
		c.send(0, &codec.Transfer{Handle: n, Payload: make([]byte, 10)})
		c.wantAccepted(n)
	}
}

func TestTooManyUnfinishedMessagesEndTheLinkOfTheLast(t *testing.T) {
	c := open(t, Limits{Unfinished: 1000})
	c.senders(3)
	for n := range uint32(2) {
		c.send(0, &codec.Transfer{Handle: n, DeliveryID: id(n), More: true, Payload: make([]byte, 600)})
	}
	if d := c.want(&codec.Detach{}).(*codec.Detach); d.Handle != 1 || condition(d.Error) != LimitExceeded {
		t.Errorf("%+v", d)
	}
	c.send(0, &codec.Transfer{Handle: 0})
	c.wantAccepted(0)
	// All of the room is there again.
	c.send(0, &codec.Transfer{Handle: 2, DeliveryID: id(2), More: true, Payload: make([]byte, 1000)})
	c.send(0, &codec.Transfer{Handle: 2})
	c.wantAccepted(2)
}

func TestAnAbortedMessageGivesItsCreditBack(t *testing.T) {
	c := open(t, Limits{})
	c.senders(1)
	for n := range uint32(10) {
		c.send(0, &codec.Transfer{DeliveryID: id(n), More: true, Payload: []byte("a")})
		c.send(0, &codec.Transfer{Aborted: true})
		if f := c.want(&codec.Flow{}).(*codec.Flow); f.DeliveryCount != n+1 || f.LinkCredit != 2 {
			t.Fatalf("%+v", f)
		}
	}
}
