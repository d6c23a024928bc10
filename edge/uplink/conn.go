package uplink

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgewire"
	"github.com/gemello/gemello/internal/redact"
)

const (
	// connectTimeout bounds everything from the TCP handshake to the sign-in.
	connectTimeout = 45 * time.Second
	// linkTimeout bounds the wait for the hub to attach or detach a link, or to accept a token.
	linkTimeout = time.Minute
	// maxOpening bounds the sessions that open at the same time. The hub stops reading a connection
	// on which more than 16 devices are signing in.
	maxOpening = 8
	// maxChildren bounds the sessions of children and their modules. A session has up to 5 links, and
	// the hub closes a connection with more than 8,192. The rest is for the gateway and its modules.
	maxChildren = 1500
)

// Conn is one connection to the hub. Its methods are safe for concurrent use.
//
// No context of a caller is passed to the AMQP library for a write. The library turns a deadline
// into a write deadline of the shared socket, and leaves a link half attached when a context is
// canceled. Instead, the work runs on a goroutine of the Conn, and only the caller's wait is
// canceled.
type Conn struct {
	client  *Client
	ctx     context.Context // its cause is the reason why the connection ended
	end     context.CancelCauseFunc
	amqp    *amqp.Conn
	session *amqp.Session // shared by all links
	opening chan struct{}
	names   atomic.Uint64

	children atomic.Int32 // sessions that count against maxChildren
	warnFull sync.Once

	tokens   *amqp.Sender
	verdicts *amqp.Receiver
	batches  batchLink

	mu      sync.Mutex // orders workers.Add before workers.Wait
	workers sync.WaitGroup
}

// connect opens a connection and signs in.
func (c *Client) connect(parent context.Context) (*Conn, error) {
	n := &Conn{client: c, opening: make(chan struct{}, maxOpening)}
	n.batches.turn = make(chan struct{}, 1)
	n.ctx, n.end = context.WithCancelCause(parent)
	timeout := time.AfterFunc(connectTimeout, func() { n.end(fmt.Errorf("%s did not respond within %v", c.origin, connectTimeout)) })
	defer timeout.Stop()
	if err := n.signIn(); err != nil {
		n.end(err)
		n.wait()
		return nil, context.Cause(n.ctx)
	}
	return n, nil
}

func (n *Conn) signIn() error {
	c := n.client
	socket, err := c.openSocket(n.ctx, n.end)
	if err != nil {
		return err
	}
	n.workers.Go(func() {
		<-n.ctx.Done()
		socket.Close()
	})
	// The library announces half of IdleTimeout, and the hub sends heartbeats at half of that.
	n.amqp, err = amqp.NewConn(n.ctx, socket, &amqp.ConnOptions{
		HostName: c.host, ContainerID: "gemello-edge", SASLType: amqp.SASLTypeAnonymous(), IdleTimeout: 4 * c.o.KeepAlive, WriteTimeout: -1,
	})
	if err != nil {
		return fmt.Errorf("cannot open an AMQP connection to %s: %w", c.origin, err)
	}
	if n.session, err = n.amqp.NewSession(n.ctx, nil); err != nil {
		return err
	}
	shrinkWindows(n.session)
	if n.tokens, err = n.newSender("$cbs", amqp.SenderSettleModeSettled, nil); err != nil {
		return err
	}
	if n.verdicts, err = n.newReceiver("$cbs", 8, nil); err != nil {
		return err
	}
	if err := n.putToken(); err != nil {
		return fmt.Errorf("the gateway cannot sign in as %s: %w", c.DeviceID(), err)
	}
	own, err := n.newReceiver(address(device.Ref{Device: c.DeviceID()}, edgewire.Uplink), 1, nil)
	if errors.Is(err, ingest.ErrNotFound) {
		return errOldHub
	} else if err != nil {
		return err
	}
	n.workers.Go(func() {
		for n.ctx.Err() == nil {
			if _, err := own.Receive(n.ctx, nil); err != nil {
				n.end(n.failure(err))
			}
		}
	})
	return nil
}

// serve renews the token until the connection ends, and returns the reason for the end.
func (n *Conn) serve(ctx context.Context) error {
	defer n.wait()
	lifetime := n.client.o.TokenLifetime
	renewal := time.NewTimer(lifetime / 2)
	defer renewal.Stop()
	for {
		select {
		case <-renewal.C:
			switch err := n.putToken(); {
			case err == nil:
				renewal.Reset(lifetime / 2)
			case errors.Is(err, ingest.ErrUnauthorized):
				n.end(fmt.Errorf("cannot renew the gateway's SAS token: %w", err))
			default: // the old token is still valid
				renewal.Reset(lifetime / 60)
			}
		case <-ctx.Done():
			return ctx.Err()
		case <-n.ctx.Done():
			return context.Cause(n.ctx)
		}
	}
}

// wait returns when all goroutines of a connection that has ended are gone.
func (n *Conn) wait() {
	n.mu.Lock()
	<-n.ctx.Done()
	n.mu.Unlock()
	if n.amqp != nil {
		_ = n.amqp.Close() // the reason for the end is already known
	}
	n.workers.Wait()
}

// putToken sends a new token and waits for the hub's verdict.
func (n *Conn) putToken() error {
	defer n.watchdog("accept the token")()
	replyTo, token := "cbs", n.client.token()
	err := n.tokens.Send(n.ctx, &amqp.Message{
		Properties:            &amqp.MessageProperties{MessageID: n.name(), ReplyTo: &replyTo},
		ApplicationProperties: map[string]any{"operation": "put-token", "type": "servicebus.windows.net:sastoken", "name": n.client.audience()},
		Value:                 token,
	}, nil)
	if err != nil {
		return n.failure(err)
	}
	m, err := n.verdicts.Receive(n.ctx, nil)
	if err == nil {
		err = n.verdicts.AcceptMessage(n.ctx, m)
	}
	if err != nil {
		return n.failure(err)
	}
	if status := int(integer(m.ApplicationProperties["status-code"])); status != http.StatusOK {
		text, _ := m.ApplicationProperties["status-description"].(string)
		return fromStatus(status, redact.Text(text, redact.Signature(token)))
	}
	return nil
}

// Done is closed when the connection has ended.
func (n *Conn) Done() <-chan struct{} { return n.ctx.Done() }

// Err returns nil while the connection is up, and afterwards an error that wraps ErrOffline.
func (n *Conn) Err() error {
	if n.ctx.Err() == nil {
		return nil
	}
	// The cause is not wrapped: a refusal of the gateway must not look like the refusal of a request.
	return fmt.Errorf("%w (%s)", ErrOffline, context.Cause(n.ctx).Error())
}

// Close ends the connection for the given reason. The Client then reconnects.
func (n *Conn) Close(reason error) { n.end(reason) }

// failure converts an error of the AMQP library, and ends the connection if the connection or its
// AMQP session has failed.
func (n *Conn) failure(err error) error {
	if err := n.Err(); err != nil {
		return err
	}
	if refusal := fromAMQP(err); refusal != nil {
		return refusal
	}
	var link *amqp.LinkError
	if errors.As(err, &link) {
		return fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	n.end(fmt.Errorf("the gateway's connection to the hub was closed: %w", err))
	return n.Err()
}

// watchdog ends the connection unless the returned function is called within linkTimeout.
func (n *Conn) watchdog(action string) (stop func() bool) {
	return time.AfterFunc(linkTimeout, func() { n.end(fmt.Errorf("the hub did not %s within %v", action, linkTimeout)) }).Stop
}

// spawn runs f on a goroutine that the connection waits for. If the connection has ended, spawn
// does not run f and returns false.
func (n *Conn) spawn(f func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ctx.Err() != nil {
		return false
	}
	n.workers.Go(f)
	return true
}

// do runs f and returns its error. If ctx ends first, do returns and f continues.
func (n *Conn) do(ctx context.Context, f func() error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	result := make(chan error, 1)
	if !n.spawn(func() { result <- f() }) {
		return n.Err()
	}
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// name returns a new name for a link or request. The library's own names take 40 bytes each.
func (n *Conn) name() string { return strconv.FormatUint(n.names.Add(1), 36) }

func (n *Conn) newSender(address string, mode amqp.SenderSettleMode, properties map[string]any) (*amqp.Sender, error) {
	defer n.watchdog("attach a link")()
	s, err := n.session.NewSender(n.ctx, address, &amqp.SenderOptions{Name: n.name(), SettlementMode: &mode, Properties: properties})
	if err != nil {
		return nil, n.failure(err)
	}
	return s, nil
}

func (n *Conn) newReceiver(address string, credit int32, properties map[string]any) (*amqp.Receiver, error) {
	defer n.watchdog("attach a link")()
	r, err := n.session.NewReceiver(n.ctx, address, &amqp.ReceiverOptions{Name: n.name(), Credit: credit, Properties: properties})
	if err != nil {
		return nil, n.failure(err)
	}
	return r, nil
}

// link is a sender or a receiver.
type link interface{ Close(context.Context) error }

func (n *Conn) detach(l link) {
	defer n.watchdog("detach a link")()
	_ = l.Close(n.ctx) // fails if the hub has detached the link first
}

// address returns the AMQP address, or the HTTPS path, of one of an identity's resources.
func address(ref device.Ref, resource string) string {
	path := "/devices/" + url.PathEscape(ref.Device)
	if ref.Module != "" {
		path += "/modules/" + url.PathEscape(ref.Module)
	}
	return path + "/" + resource
}

// integer returns the value of an AMQP integer, or 0.
func integer(v any) int64 {
	switch v := v.(type) {
	case int32:
		return int64(v)
	case int64:
		return v
	case uint8:
		return int64(v)
	case uint64:
		return int64(v)
	}
	return 0
}
