package amqp

import (
	"errors"
	"testing"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/ingest"
)

// A client whose connection stayed open would attach to the same node again.
func TestANodeThatServesNoDevicesClosesTheirConnection(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	_, err := s.NewSender(r.ctx, "/devices/d1/messages/events", nil)
	r.must(err)
	link := r.link()
	link.session.Close(ingest.ReasonShutdown)
	next(t, link.closed)
	select {
	case <-r.conn.Done():
		err = r.conn.Err()
	case <-r.ctx.Done():
	}
	var closed *amqp.ConnError
	if !errors.As(err, &closed) || closed.RemoteErr == nil || closed.RemoteErr.Condition != amqp.ErrCondConnectionForced {
		t.Errorf("the connection goes on: %v", err)
	}
}
