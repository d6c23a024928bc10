package uplink

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// eagerHub accepts every link, and sends a command for each credit. A real hub sends a command to a
// client that has not settled the previous one only after a lock of at least five seconds.
type eagerHub struct{}

func (eagerHub) Plain(context.Context, string, string) error { return nil }
func (eagerHub) Watch(time.Time)                             {}
func (eagerHub) Closed()                                     {}

func (eagerHub) Attach(l *peer.Link) {
	if !l.Attach.Receiver {
		l.Take(peer.Inbound{Credit: 1, MaxSize: 1 << 10, Take: func(peer.Delivery) {}})
		return
	}
	command := peer.Message{Payload: (&codec.Message{Data: [][]byte{[]byte("on")}}).Append(nil)}
	l.Give(peer.Outbound{Ready: func() {
		for more := strings.HasSuffix(l.Attach.Source.Address, commandsResource); more; {
			more = l.Send(command)
		}
	}})
}

// connectTo returns a connection to a hub. The connection has not signed in.
func connectTo(t *testing.T, hub peer.Handler) *Conn {
	t.Helper()
	server := peer.New("hub", peer.Options{Handler: func(c *peer.Conn, _ string) peer.Handler { return hub }})
	ours, theirs := net.Pipe()
	server.ServeConn(theirs, "amqp")
	n := &Conn{client: New(Options{Connection: credential.ConnectionString{HostName: "hub.invalid", DeviceID: "gw"}}), opening: make(chan struct{}, 1)}
	n.ctx, n.end = context.WithCancelCause(t.Context())
	t.Cleanup(func() {
		ours.Close()
		n.wait()
		_ = server.Shutdown(context.Background()) // fails only when its context ends
	})
	var err error
	if n.amqp, err = amqp.NewConn(n.ctx, ours, &amqp.ConnOptions{SASLType: amqp.SASLTypeAnonymous()}); err != nil {
		t.Fatal(err)
	}
	if n.session, err = n.amqp.NewSession(n.ctx, nil); err != nil {
		t.Fatal(err)
	}
	return n
}

// openAtEagerHub returns the session of a child.
func openAtEagerHub(t *testing.T) *Session {
	t.Helper()
	n := connectTo(t, eagerHub{})
	s, err := n.Open(n.ctx, device.Ref{Device: "child"}, SessionOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A link whose credit is used up gets no more commands, so the session must end and be opened again.
func TestOnlyUnsettledCommandsEndASession(t *testing.T) {
	const settled = 3 * commandCredit
	s, received := openAtEagerHub(t), make(chan struct{}, settled+commandCredit)
	if err := s.ReceiveCommands(t.Context(), func(c *Command) {
		if received <- struct{}{}; len(received) <= settled {
			_ = c.Settle(t.Context(), device.OutcomeComplete) // after a failure, commands are missing below
		}
	}); err != nil {
		t.Fatal(err)
	}
	select {
	case <-s.Done():
	case <-time.After(time.Minute):
	}
	if err := s.Err(); len(received) != settled+commandCredit-1 || !errors.Is(err, device.ErrUnavailable) || errors.Is(err, ErrOffline) {
		t.Errorf("after %d commands, of which the first %d were settled, the session's error is %v", len(received), settled, err)
	}
}
