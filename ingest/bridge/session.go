package bridge

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/redact"
)

const (
	// stopTimeout bounds the wait for the log when a session is stopped.
	stopTimeout = 5 * time.Second
	stopPoll    = 5 * time.Millisecond

	// The following constants belong to awaitEmpty.
	emptyPoll      = 200 * time.Millisecond
	quietChecks    = 5
	caughtUpChecks = 25

	maxSubscriptionID = 1<<28 - 1
)

// session keeps one MQTT session connected. It subscribes for a bridge and receives messages
// until it is stopped, or until it is told to end. To end, it unsubscribes, receives the messages
// that the broker has queued, and makes the broker discard the session.
type session struct {
	record sessionRecord // as it was when the session was started
	bridge *Bridge       // supplies the settings of the connection
	intake *intake
	// mayConnect reports whether the node is still entitled to the session.
	mayConnect func() bool

	cancel  context.CancelFunc
	ending  chan struct{} // closed by end
	stopped chan struct{} // closed when run has returned

	subscribed atomic.Bool // the session has the bridge's subscription, and no other known one
	ended      atomic.Bool // the broker no longer has the session, unless abandoned is set
	abandoned  bool        // the broker kept rejecting the client ID; it is set before ended
}

func startSession(ctx context.Context, r sessionRecord, in *intake, mayConnect func() bool) *session {
	s := &session{record: r, bridge: in.bridges[0], intake: in, mayConnect: mayConnect, ending: make(chan struct{}), stopped: make(chan struct{})}
	if r.State == stateEnding {
		s.end()
	}
	ctx, s.cancel = context.WithCancel(ctx)
	go s.run(ctx)
	return s
}

// end tells the session to end. It must not be called concurrently.
func (s *session) end() {
	if !s.isEnding() {
		close(s.ending)
	}
}

func (s *session) isEnding() bool {
	select {
	case <-s.ending:
		return true
	default:
		return false
	}
}

// stop disconnects and leaves the session at the broker. It first waits up to stopTimeout for the
// messages in flight.
func (s *session) stop() {
	s.cancel()
	<-s.stopped
}

func (s *session) run(ctx context.Context) {
	defer close(s.stopped)
	intake, stopIntake := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	wg.Go(func() { s.intake.run(intake) })
	defer wg.Wait()
	defer stopIntake()

	failures, started := 0, time.Now()
	for wait := time.Duration(0); pause.For(ctx, wait); wait = s.bridge.backoff(failures + int(s.intake.failures.Load())) {
		if !s.mayConnect() {
			continue
		}
		password, _ := s.bridge.password() // serve reports a file that cannot be read
		err := redact.Error(s.serve(ctx), string(password))
		wasSubscribed := s.subscribed.Swap(false)
		switch {
		case err == nil:
			s.ended.Store(true)
			return
		case ctx.Err() != nil:
			return
		case wasSubscribed:
			failures, started = 0, time.Now()
			s.bridge.setState(Disconnected, "lost the connection to the broker: "+err.Error(), "")
			s.bridge.Logger.Warn("connection to the broker lost; the MQTT bridge receives no messages until it has reconnected", "broker", s.bridge.address, "err", err)
		case !s.isEnding():
			failures++
			s.bridge.metrics.failures.Inc()
			s.bridge.setState(Disconnected, err.Error(), "")
			s.bridge.Logger.Warn("the MQTT bridge cannot reach the broker; will retry", "broker", s.bridge.address, "err", err)
		case errors.Is(err, errRejected) && time.Since(started) > s.bridge.SessionExpiry:
			s.bridge.Logger.Warn("the MQTT bridge cannot end an old session and stops trying; the session stays on the broker until the broker removes it", "client_id", s.record.ClientID, "err", err)
			s.abandoned = true
			s.ended.Store(true)
			return
		default:
			failures++
			s.bridge.Logger.Warn("the MQTT bridge cannot drain an old session (receive the messages that the broker still holds for it); will retry", "client_id", s.record.ClientID, "err", err)
		}
	}
}

// backoff returns the pause before a connection that follows the given number of failures in a row.
func (c *config) backoff(failures int) time.Duration {
	return pause.Backoff{First: c.RetryMin, Max: c.RetryMax}.Delay(failures)
}

// serve makes one connection. It returns nil only if it has ended the session.
func (s *session) serve(ctx context.Context) error {
	l, err := s.bridge.connect(ctx, s.record.ClientID, s.record.Protocol, s.intake.receive)
	if err != nil {
		return err
	}
	defer l.close()
	defer s.finishInFlight(ctx, l)
	up, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(l, func() { cancel(context.Cause(l)) })()

	if !s.isEnding() {
		s.bridge.metrics.connects.Inc()
		marked, err := s.subscribe(up, l)
		if err != nil {
			return err
		}
		if s.awaitEnding(up, l, marked); up.Err() != nil {
			return context.Cause(up)
		}
	}
	s.subscribed.Store(false)
	if err := s.drain(up, l); err != nil {
		return err
	}
	if err := l.endSession(ctx); err != nil {
		return fmt.Errorf("cannot end the bridge's MQTT session on the broker: %w", err)
	}
	return nil
}

// subscribe adds the bridge's subscription and then removes the session's other subscriptions. In
// this order, a message can arrive twice in between, but no message is lost. subscribe reports
// whether the broker marks the messages of the new subscription.
func (s *session) subscribe(ctx context.Context, l *link) (marked bool, err error) {
	b, filter := s.bridge, s.bridge.subscription()
	if s.record.Inherited {
		l.subscriptionID.Store(1 + rand.Int32N(maxSubscriptionID))
	}
	if marked, err = l.subscribe(ctx, filter, int(l.subscriptionID.Load())); err != nil {
		return false, fmt.Errorf("cannot subscribe to %s: %w", filter, err)
	}
	if old := slices.DeleteFunc(slices.Clone(s.record.Subscriptions), func(f string) bool { return f == filter }); len(old) > 0 {
		if err := l.unsubscribe(ctx, old); err != nil {
			return false, fmt.Errorf("cannot remove the old subscriptions %q: %w", old, err)
		}
	}
	s.subscribed.Store(true)
	b.setState(Connected, "", "")
	b.Logger.Info("the bridge is receiving messages", "broker", b.address, "topic", filter, "client_id", s.record.ClientID)
	return marked, nil
}

// awaitEnding returns when ctx ends or the session is told to end. If the broker marks messages,
// awaitEnding meanwhile looks for the end of the session's backlog; see isStray.
func (s *session) awaitEnding(ctx context.Context, l *link, marked bool) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if marked {
		watching.Go(func() {
			// Removing a subscription that the session does not have changes nothing.
			if s.awaitEmpty(ctx, l, func() error { return l.unsubscribe(ctx, []string{s.bridge.Filter}) }) == nil {
				l.pastBacklog.Store(true)
			}
		})
	}
	select {
	case <-ctx.Done():
	case <-s.ending:
	}
}

// drain removes the session's subscriptions, and returns when all its messages are stored.
func (s *session) drain(ctx context.Context, l *link) error {
	unsubscribe := func() error { return l.unsubscribe(ctx, s.record.Subscriptions) }
	if err := unsubscribe(); err != nil {
		return fmt.Errorf("cannot unsubscribe from %q: %w", s.record.Subscriptions, err)
	}
	return s.awaitEmpty(ctx, l, unsubscribe)
}

// awaitEmpty returns when the broker has no more messages for the session.
//
// MQTT does not mark the end of a queue, but a broker sends the next message as soon as the earlier
// ones are acknowledged. So the session has caught up if nothing is in flight and no message arrives
// during a round trip to the broker. Some brokers read their queues asynchronously, so awaitEmpty
// waits for quietChecks such round trips without any message between them.
//
// An inherited session can have unknown subscriptions that never fall silent. For such a session,
// it is enough to have caught up caughtUpChecks times.
func (s *session) awaitEmpty(ctx context.Context, l *link, roundTrip func() error) error {
	quiet, caughtUp, previous := 0, 0, l.received.Load()
	for quiet < quietChecks && (caughtUp < caughtUpChecks || !s.record.Inherited) {
		if !pause.For(ctx, emptyPoll) {
			return context.Cause(ctx)
		}
		before, idle := l.received.Load(), s.intake.idle()
		if err := roundTrip(); err != nil {
			return err
		}
		after := l.received.Load()
		if idle && after == before {
			caughtUp++
		}
		if quiet++; !idle || after != previous {
			quiet = 0
		}
		previous = after
	}
	return nil
}

// finishInFlight lets the log answer for the messages in flight if the session is being stopped,
// so that the broker does not resend them.
func (s *session) finishInFlight(ctx context.Context, l *link) {
	if ctx.Err() == nil {
		return
	}
	l.refusing.Store(true)
	waiting, cancel := context.WithTimeout(l, stopTimeout)
	defer cancel()
	for !s.intake.idle() {
		if !pause.For(waiting, stopPoll) {
			s.bridge.Logger.Warn("the bridge is stopping before the log has acknowledged all messages; the broker will resend the rest", "messages", len(s.intake.slots))
			return
		}
	}
}
