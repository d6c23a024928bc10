package inputs

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Wrap returns a hub that also feeds the inputs of the gateway's modules. It returns the links of
// the inner hub as they are, so they keep their optional interfaces.
func (s *Service) Wrap(inner ingest.Hub) ingest.Hub { return hub{inner, s} }

type hub struct {
	inner ingest.Hub
	s     *Service
}

func (h hub) Connect(ctx context.Context, c ingest.Credentials, session ingest.Session) (ingest.Link, error) {
	link, err := h.inner.Connect(ctx, c, session)
	if module, ok := session.(ingest.InputSession); ok && err == nil && c.DeviceID == h.s.o.DeviceID && c.ModuleID != "" {
		h.s.watch(c.ModuleID, module)
	}
	return link, err
}

// watch runs a subscription whenever the session is ready for inputs.
func (s *Service) watch(module string, session ingest.InputSession) {
	var sub *subscription // guarded by s.mu
	session.WatchInputs(func(on bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		switch {
		case on && sub != nil:
			pause.Wake(sub.wake)
		case on && !s.stopped:
			ctx, cancel := context.WithCancel(context.Background())
			started := &subscription{s: s, module: module, session: session, cancel: cancel, wake: make(chan struct{}, 1)}
			sub, s.subscriptions[started] = started, true
			s.workers.Go(func() { started.run(ctx) })
		case !on && sub != nil:
			sub.cancel()
			delete(s.subscriptions, sub)
			sub = nil
		}
	})
}

// subscription sends the inputs of a module to one session. It begins at the head of each queue, so
// the module gets again what an earlier session left unanswered. The inputs take turns.
type subscription struct {
	s       *Service
	module  string
	session ingest.InputSession
	cancel  context.CancelFunc
	wake    chan struct{}

	lanes    []*lane
	revision int // of the service's queues, when the lanes were last matched to them
}

// lane is a subscription's position in one queue.
type lane struct {
	q      *queue
	cursor *eventlog.Cursor
	next   int64 // offset of the first record that is not in flight

	// flight holds the records that were read, oldest first, until all earlier ones have an outcome.
	// The service's lock guards flight and its deliveries.
	flight      []*delivery
	flightBytes int64
}

type delivery struct {
	record  *eventlog.Record
	sent    bool      // the module has the message and has not answered
	retryAt time.Time // after the module has abandoned the message
	outcome outcome   // "" until there is one
}

// Limits of the unanswered messages of one input.
const maxFlight, maxFlightBytes = 16, 1 << 20

func (sub *subscription) run(ctx context.Context) {
	defer func() {
		for _, l := range sub.lanes {
			l.cursor.Close()
		}
	}()
	for ctx.Err() == nil {
		sub.updateLanes()
		progress, retry := false, time.Duration(0)
		for _, l := range sub.lanes {
			moved, wait := sub.step(ctx, l)
			progress, retry = progress || moved, max(retry, wait)
		}
		if progress {
			continue
		}
		var timeout <-chan time.Time
		if retry > 0 {
			timeout = time.After(retry)
		}
		select {
		case <-sub.wake:
		case <-timeout:
		case <-ctx.Done():
		}
	}
}

// updateLanes gives the subscription one lane for each queue of its module.
func (sub *subscription) updateLanes() {
	sub.s.mu.Lock()
	queues, revision := sub.s.queues, sub.s.revision
	sub.s.mu.Unlock()
	if revision == sub.revision {
		return
	}
	sub.revision = revision
	sub.lanes = slices.DeleteFunc(sub.lanes, func(l *lane) bool {
		gone := !slices.Contains(queues, l.q)
		if gone {
			l.cursor.Close()
		}
		return gone
	})
	for _, q := range queues {
		if q.module == sub.module && !slices.ContainsFunc(sub.lanes, func(l *lane) bool { return l.q == q }) {
			sub.lanes = append(sub.lanes, &lane{q: q, cursor: sub.s.o.Log.NewCursor(q.topic, 0, 0)})
		}
	}
}

// step sends or reads one message of a lane. If it can do neither, it returns how long to wait before
// the next attempt, or 0 if the subscription will be woken.
func (sub *subscription) step(ctx context.Context, l *lane) (progress bool, wait time.Duration) {
	s := sub.s
	s.mu.Lock()
	var unsent *delivery
	for _, d := range l.flight {
		if !d.sent && d.outcome == "" {
			unsent, wait = d, time.Until(d.retryAt)
			break
		}
	}
	if l.next > l.q.end { // the topic was created anew
		l.next = 0
	}
	from, end, room := max(l.next, l.q.head), l.q.end, len(l.flight) < maxFlight && l.flightBytes < maxFlightBytes
	s.mu.Unlock()
	switch {
	case wait > 0:
		return false, wait
	case unsent != nil:
		return sub.send(l, unsent), 0
	case !room || from >= end:
		return false, 0
	}
	l.cursor.MoveTo(from)
	r, err := l.cursor.Peek(ctx, end)
	switch {
	case errors.Is(err, eventlog.ErrOffsetOutOfRange) && l.q.position() > from: // dropped meanwhile
	case err != nil:
		if ctx.Err() == nil {
			s.o.Logger.Warn("cannot read the input of a module; retrying", "module", sub.module, "input", l.q.input, "err", err)
		}
		return false, retryDelay
	case r == nil:
		l.next = end
	default:
		l.next = r.Offset + 1
		s.mu.Lock()
		l.flight, l.flightBytes = append(l.flight, &delivery{record: r}), l.flightBytes+forward.Size(r)
		s.mu.Unlock()
	}
	return true, 0
}

// send passes a message to the session, unless it has expired. It returns false if the session has
// no room.
func (sub *subscription) send(l *lane, d *delivery) bool {
	s := sub.s
	m := forward.Decode(d.record)
	in, err := inputOf(&m, l.q.input)
	left := s.o.ExpiresIn(&m)
	s.mu.Lock()
	switch {
	case err != nil:
		l.finishLocked(d, unreadable)
	case left <= 0, d.record.Offset < l.q.head: // the queue has counted a record before its head
		l.finishLocked(d, expired)
	default:
		d.sent = true
	}
	sent := d.sent
	s.mu.Unlock()
	if !sent || sub.session.Input(in, func(o device.Outcome) { sub.answered(l, d, o) }) {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	d.sent = false
	return false
}

func (sub *subscription) answered(l *lane, d *delivery, o device.Outcome) {
	sub.s.mu.Lock()
	defer sub.s.mu.Unlock()
	switch d.sent = false; o {
	case device.OutcomeComplete:
		l.finishLocked(d, delivered)
	case device.OutcomeReject:
		l.finishLocked(d, rejected)
	default:
		d.retryAt = time.Now().Add(sub.s.abandonDelay)
	}
	pause.Wake(sub.wake)
}

// finishLocked gives a delivery its outcome, and settles the records that wait for no earlier one.
func (l *lane) finishLocked(d *delivery, o outcome) {
	d.outcome = o
	for len(l.flight) > 0 && l.flight[0].outcome != "" {
		first := l.flight[0]
		size := forward.Size(first.record)
		l.q.settleLocked(first.record.Offset, size, first.outcome)
		l.flight[0], l.flight, l.flightBytes = nil, l.flight[1:], l.flightBytes-size
		pause.Wake(l.q.wake)
	}
}
