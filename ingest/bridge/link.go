package bridge

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/sockets"
)

const (
	dialTimeout = 10 * time.Second
	// requestTimeout bounds the wait for the answer to a SUBSCRIBE or UNSUBSCRIBE packet. The
	// answer can be queued behind the messages that the broker has kept.
	requestTimeout    = 30 * time.Second
	disconnectTimeout = 2 * time.Second
	keepAlive         = 30 * time.Second
)

// client is an MQTT client of either version. It makes one connection and never reconnects.
type client interface {
	// subscribe subscribes with QoS 1. If id is not 0, it asks the broker to mark the
	// subscription's messages with id, and reports whether the broker does so.
	subscribe(ctx context.Context, filter string, id int) (marked bool, err error)
	unsubscribe(ctx context.Context, filters []string) error
	// disconnect closes the connection. The broker keeps the session.
	disconnect()
	// endSession closes the connection and makes the broker discard the session.
	endSession(ctx context.Context) error
}

// link is one connection to a broker. Its context ends when the connection is lost or given up.
type link struct {
	context.Context
	fail context.CancelCauseFunc
	client

	received atomic.Int64 // messages
	// refusing is set when the link takes no more messages. The broker resends the remaining
	// messages, in their original order, on the session's next connection.
	refusing atomic.Bool

	// The following fields serve isStray.
	subscriptionID atomic.Int32
	sawMark        atomic.Bool // a message with subscriptionID has arrived
	pastBacklog    atomic.Bool
}

var (
	errLinkClosed = errors.New("the bridge closed the connection")
	errRejected   = errors.New("the broker rejected the connection")
)

// connect opens a connection for a session. The link calls receive for each message, one call at a
// time, possibly before connect returns.
func (c *config) connect(ctx context.Context, clientID string, protocol Protocol, receive func(*link, *publication)) (*link, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	l := &link{}
	l.Context, l.fail = context.WithCancelCause(context.WithoutCancel(ctx))
	connect := c.connect5
	if protocol == MQTT311 {
		connect = c.connect311
	}
	var err error
	if l.client, err = connect(ctx, clientID, func(p *publication) { receive(l, p) }, l.fail); err != nil {
		l.fail(err)
		return nil, err
	}
	return l, nil
}

// close disconnects. The MQTT clients wait for the call of receive that is in progress, so close
// gives up on a client whose Appender is blocked.
func (l *link) close() {
	l.fail(errLinkClosed)
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		l.disconnect()
	}()
	select {
	case <-closed:
	case <-time.After(2 * disconnectTimeout):
	}
}

// isStray reports whether a message comes from a subscription that the ledger does not list.
//
// A session that an earlier release created can hold such subscriptions, and MQTT has no way to
// list them. Ending the session would lose the messages that are published until the bridge has
// subscribed again. So the bridge has the broker mark the messages of the current subscription.
// Unmarked messages are then either the session's backlog, which comes first, or strays.
func (l *link) isStray(p *publication) bool {
	if p.subscriptionID != 0 && p.subscriptionID == int(l.subscriptionID.Load()) {
		l.sawMark.Store(true)
		l.pastBacklog.Store(true)
	}
	return p.subscriptionID == 0 && l.pastBacklog.Load()
}

// dial opens a network connection to the broker.
func (c *config) dial(ctx context.Context) (net.Conn, error) {
	conn, err := sockets.TLSDialer(c.Network, &net.Dialer{}, c.tls)(ctx, "tcp", c.address)
	if err != nil {
		return nil, err
	}
	return newBufferedConn(conn), nil
}
