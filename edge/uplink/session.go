package uplink

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// SessionOptions configure a Session.
type SessionOptions struct {
	// ModelID is the model that the client has announced, if any.
	ModelID string
	// Desired receives the patches of the desired properties in order, each with its $version. If
	// Desired is nil, the session does not subscribe to patches. Desired may be called before Open
	// returns. Twin responses wait while Desired runs, so Desired must not wait for one.
	Desired func(version int64, patch []byte)
}

// Session is the presence of one child or module at the hub, which shows the identity as connected
// until the session ends. A session ends when it is closed, when the connection ends, and when the
// hub ends it, for example because the identity has changed.
type Session struct {
	conn *Conn
	ref  device.Ref
	ctx  context.Context // its cause is the result of Err
	end  context.CancelCauseFunc
	gone chan struct{} // closed when the links are detached

	// linking is held while links are attached or detached, and guards the following. Open sets the
	// twin links before anyone else uses them.
	linking      sync.Mutex
	twinRequests *amqp.Sender
	twinAnswers  *amqp.Receiver
	methods      *subscription
	answers      *amqp.Sender // attached for the first answer, because most devices are never called
	commands     *subscription

	mu      sync.Mutex // guards pending
	pending map[string]chan *amqp.Message
}

// Open connects a child, a child's module or one of the gateway's modules to the hub. If the hub
// refuses the identity, the error wraps ingest.ErrUnauthorized. At most one session of an identity
// may be open: close the earlier session first, and wait for Close to return.
func (n *Conn) Open(ctx context.Context, ref device.Ref, o SessionOptions) (*Session, error) {
	select {
	case n.opening <- struct{}{}:
		defer func() { <-n.opening }()
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-n.Done():
		return nil, n.Err()
	}
	release, err := n.reserve(ref)
	if err != nil {
		return nil, err
	}
	s := &Session{conn: n, ref: ref, gone: make(chan struct{}), pending: map[string]chan *amqp.Message{}}
	s.ctx, s.end = context.WithCancelCause(context.Background())
	n.client.metrics.sessions.Add(1)
	unwatch := context.AfterFunc(n.ctx, func() { s.end(n.Err()) })
	context.AfterFunc(s.ctx, func() {
		unwatch()
		s.detachAll()
		release()
		n.client.metrics.sessions.Add(-1)
		close(s.gone)
	})
	err = s.link(ctx, func() error { return s.attachTwin(o) })
	if err == nil && o.Desired != nil {
		_, err = s.request(ctx, amqp.Annotations{"operation": "PUT", "resource": "/notifications/twin/properties/desired"}, nil)
	}
	if err != nil {
		s.end(err)
		return nil, fmt.Errorf("the gateway cannot connect device %s to the hub: %w", ref, err)
	}
	return s, nil
}

// reserve takes room for the links of one session. If there is none, the error wraps device.ErrBusy.
func (n *Conn) reserve(ref device.Ref) (release func(), err error) {
	if ref.Device == n.client.DeviceID() {
		return func() {}, nil
	}
	if n.children.Add(1) > maxChildren {
		n.children.Add(-1)
		n.warnFull.Do(func() {
			n.client.o.Logger.Warn("too many children are connected; the others can send telemetry, but are otherwise served as if the hub were unreachable",
				"limit", maxChildren, "remedy", "move some children to another gateway")
		})
		return nil, fmt.Errorf("the gateway cannot connect %s to the hub, because its limit of %d connected child devices is reached; move some children to another gateway%.0w", ref, maxChildren, device.ErrBusy)
	}
	return func() { n.children.Add(-1) }, nil
}

// link runs f, which attaches or detaches links, unless the session has ended.
func (s *Session) link(ctx context.Context, f func() error) error {
	return s.conn.do(ctx, func() error {
		s.linking.Lock()
		defer s.linking.Unlock()
		if err := s.Err(); err != nil {
			return err
		}
		return f()
	})
}

// detachAll detaches the links of a session that has ended.
func (s *Session) detachAll() {
	s.linking.Lock()
	defer s.linking.Unlock()
	var links []link
	for _, sender := range []*amqp.Sender{s.twinRequests, s.answers} {
		if sender != nil {
			links = append(links, sender)
		}
	}
	for _, sub := range []*subscription{s.methods, s.commands} {
		if sub != nil {
			links = append(links, sub.receiver)
		}
	}
	if s.twinAnswers != nil {
		links = append(links, s.twinAnswers)
	}
	var detaching sync.WaitGroup
	for _, l := range links {
		detaching.Go(func() { s.conn.detach(l) })
	}
	detaching.Wait()
}

// Close ends the session, and returns when the hub has confirmed that or the connection has ended.
// On a half-open link, that takes until the silence is detected.
func (s *Session) Close() {
	s.end(ingest.ErrClosed)
	<-s.gone
}

// Done is closed when the session has ended.
func (s *Session) Done() <-chan struct{} { return s.ctx.Done() }

// Err returns nil until the session ends. Afterwards the error wraps one of these:
//
//   - ingest.ErrClosed after Close.
//   - ErrOffline if the connection has ended.
//   - ErrTakenOver if the identity has connected to the hub in another way.
//   - ingest.ErrUnauthorized if the identity has changed or was deleted. Read the identity again.
//   - device.ErrUnavailable if the hub had another reason. The session can be opened again.
func (s *Session) Err() error { return context.Cause(s.ctx) }

// fail ends the session because one of its links has failed, and returns the reason for the end.
func (s *Session) fail(err error) error {
	if s.ctx.Err() == nil {
		s.end(s.conn.failure(err))
	}
	return s.Err()
}

// send sends a message without waiting for the hub to settle it.
func (s *Session) send(ctx context.Context, sender *amqp.Sender, m *amqp.Message) error {
	return s.conn.do(ctx, func() error {
		err := sender.Send(s.conn.ctx, m, nil)
		var tooLarge *amqp.Error
		switch {
		case err == nil:
			return nil
		case errors.As(err, &tooLarge) && tooLarge.Condition == amqp.ErrCondMessageSizeExceeded:
			return fmt.Errorf("%w: %s", ingest.ErrTooLarge, tooLarge.Description) // nothing was sent
		}
		return s.fail(err)
	})
}

// subscription is a receiving link that can be detached while its session continues.
type subscription struct {
	receiver *amqp.Receiver
	stop     context.CancelFunc
}

// subscribe replaces the link in slot. If handle is nil, subscribe only detaches the current link.
func (s *Session) subscribe(ctx context.Context, slot **subscription, resource string, credit int32, handle func(*amqp.Receiver, *amqp.Message)) error {
	return s.link(ctx, func() error {
		if old := *slot; old != nil {
			*slot = nil
			old.stop()
			s.conn.detach(old.receiver)
		}
		if handle == nil {
			return nil
		}
		r, err := s.conn.newReceiver(address(s.ref, resource), credit, nil)
		if err != nil {
			return err
		}
		receiving, stop := context.WithCancel(s.ctx)
		*slot = &subscription{r, stop}
		s.receive(receiving, r, handle)
		return nil
	})
}

// receive passes a link's messages to handle, on a new goroutine, until ctx or the link ends.
func (s *Session) receive(ctx context.Context, r *amqp.Receiver, handle func(*amqp.Receiver, *amqp.Message)) {
	s.conn.spawn(func() {
		for {
			m, err := r.Receive(ctx, nil)
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				_ = s.fail(err) // Err reports it
				return
			}
			handle(r, m)
		}
	})
}
