package amqp

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/ingest/amqp/peer"
)

// management attaches to $management. It returns a function that asks for the hub's partitions with
// a security_token, or without if the token is nil, and returns the status.
func (r *rig) management() func(token any) any {
	r.t.Helper()
	s := r.session()
	out, err := s.NewSender(r.ctx, "$management", nil)
	r.must(err)
	in, err := s.NewReceiver(r.ctx, "$management", nil)
	r.must(err)
	return func(token any) any {
		r.t.Helper()
		request := map[string]any{"operation": "READ", "type": "com.microsoft:eventhub", "name": "hub"}
		if token != nil {
			request["security_token"] = token
		}
		r.must(out.Send(r.ctx, &amqp.Message{ApplicationProperties: request}, nil))
		answer, err := in.Receive(r.ctx, nil)
		r.must(err)
		return answer.ApplicationProperties["status-code"]
	}
}

// closedWith waits until the server has closed the connection, and returns the server's error.
func (r *rig) closedWith() *amqp.Error {
	r.t.Helper()
	select {
	case <-r.conn.Done():
	case <-r.ctx.Done():
		r.t.Fatal("the connection is still open")
	}
	var e *amqp.ConnError
	if !errors.As(r.conn.Err(), &e) || e.RemoteErr == nil {
		r.t.Fatalf("the connection ended with %v, want an error from the server", r.conn.Err())
	}
	return e.RemoteErr
}

func TestEachManagementRequestMayCarryItsOwnToken(t *testing.T) {
	r := newServerRig(t, Options{Services: fakeServices{}, Events: fakeEvents{}})
	r.must(r.connect(nil))
	ask := r.management()
	for _, c := range []struct {
		token any
		want  int32
	}{{nil, 401}, {"bad", 401}, {"hub", 200}, {[]byte("hub"), 200}, {"another-hub", 401}, {"bad", 401}, {7, 401}, {nil, 401}} {
		if got := ask(c.token); got != c.want {
			t.Errorf("token %v: got status %v, want %d", c.token, got, c.want)
		}
	}
	if _, err := r.read("", -1); !hasCondition(err, "amqp:unauthorized-access") {
		t.Errorf("reading after a request with a token: got %v, want an authorization error", err)
	}
	r.signIn(r.session(), "hub", "sb://hub/hub")
	if got := ask(nil); got != int32(200) {
		t.Errorf("after a token was sent to $cbs: got status %v, want 200", got)
	}
}

func TestOnlyAValidTokenInARequestLiftsTheLimitsOfAConnection(t *testing.T) {
	for token, trusted := range map[string]bool{"hub": true, "bad": false} {
		r := newServerRig(t, Options{Services: fakeServices{}, Events: fakeEvents{}, Limits: peer.Limits{Untrusted: 2, HandshakeTime: time.Minute}})
		r.must(r.connect(nil))
		r.management()(token)
		if _, err := r.session().NewSender(r.ctx, "$management", nil); (err == nil) != trusted {
			t.Errorf("a third link after the token %q: %v", token, err)
		}
		if !trusted && !strings.Contains(r.closedWith().Description, "limit of 2 links") {
			t.Errorf("the connection ended with %v", r.conn.Err())
		}
	}
}
