package children

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
)

// A relay keeps one identity's session on the hub, from one goroutine.
//
// An identity has at most one relay. The relay exists while its client is connected, and afterwards
// or without a client until the hub has all reported properties. It opens the session again after
// each reconnect.
//
// Others ask for work by changing the next round, and may wait for the end of that round. Each round
//
//  1. sends the client's answers to methods and commands, and subscribes as the client has,
//  2. sends the reported properties that the hub lacks,
//  3. reads and stores the hub's twin if it may have changed, and passes the changes to the client, and
//  4. reads the identity if an earlier session has failed, so that no change of a key goes unnoticed,
//     or if the hub has announced a renewal.
//
// Because one goroutine does steps 2 and 3, a twin that was read is never older than a patch that
// was confirmed. Nobody waits for a round while the hub is unreachable or lagging.
type relay struct {
	hub  *Hub
	ref  device.Ref
	ctx  context.Context // ends when a newer relay replaces this one
	stop context.CancelFunc
	done chan struct{} // closed when the goroutine has ended
	wake chan struct{} // holds a token after a request

	lagging atomic.Bool // a round has failed or is overdue, and none has succeeded since
	refusal atomic.Pointer[error]

	mu   sync.Mutex // guards next; taken after Hub.mu
	next *round

	// The following belong to the goroutine.
	client *link // nil if there is none, or it has disconnected
	// told holds the desired properties as the client has them after all patches that it was sent.
	told    device.Twin
	unsent  bool    // the hub may lack reported properties
	stale   bool    // the hub's twin may have changed
	unsure  bool    // the identity may have changed although the hub has not ended this session
	patches []patch // of desired properties, which the client has not been sent
}

// round is what a relay is asked to do next, and the result.
type round struct {
	report, read, leave bool
	renewed             bool // the client may have a new certificate
	patches             []patch
	answers             []func(context.Context) error // at most one for each call or command from the hub

	done     chan struct{} // closed when the following are set; nil if nobody waits
	answered bool
	version  int64 // of the reported properties on the hub, if a patch was sent
	refused  error // why the hub refused that patch
}

func newRelay(h *Hub, ref device.Ref, client *link) *relay {
	r := &relay{hub: h, ref: ref, client: client, unsent: true, next: &round{}, done: make(chan struct{}), wake: make(chan struct{}, 1)}
	r.ctx, r.stop = context.WithCancel(h.ctx)
	return r
}

// startRelayLocked runs a relay after the identity's previous relay has ended. h.mu must be held.
func (h *Hub) startRelayLocked(r *relay) {
	previous := h.relays[r.ref]
	if previous != nil {
		previous.stop()
	}
	h.relays[r.ref] = r
	if !h.goLocked(func() {
		defer close(r.done)
		defer r.stop()
		if previous != nil {
			<-previous.done
			previous = nil
		}
		r.run()
	}) {
		close(r.done)
	}
}

// relayReported makes sure that an identity's reported properties reach the hub.
func (h *Hub) relayReported(ref device.Ref) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r := h.relays[ref]; r != nil {
		r.request(func(next *round) { next.report = true })
	} else {
		h.startRelayLocked(newRelay(h, ref, nil))
	}
}

// request adds work to the next round. It does not block.
func (r *relay) request(ask func(*round)) {
	r.mu.Lock()
	ask(r.next)
	r.mu.Unlock()
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// send has the answer to a method or command sent, unless the session on the hub ends first.
func (r *relay) send(answer func(context.Context) error) {
	r.request(func(next *round) { next.answers = append(next.answers, answer) })
}

// await is request for a caller that waits for the round. It returns nil if the round has not
// succeeded before ctx ends, and at once if that is to be expected.
func (r *relay) await(ctx context.Context, ask func(*round)) *round {
	var mine *round
	r.request(func(next *round) {
		ask(next)
		if mine = next; next.done == nil {
			next.done = make(chan struct{})
		}
	})
	conn := r.hub.o.Uplink.Current()
	if conn == nil || r.lagging.Load() {
		return nil
	}
	select {
	case <-mine.done:
		if mine.answered {
			return mine
		}
	case <-conn.Done():
	case <-r.done:
	case <-ctx.Done():
		r.lagging.Store(true)
	}
	return nil
}

// begin takes the next round, and keeps its work until a round has done it.
func (r *relay) begin() *round {
	r.mu.Lock()
	next := r.next
	r.next = &round{}
	r.mu.Unlock()
	if next.leave {
		r.client = nil
	}
	r.unsent = r.unsent || next.report
	r.unsure = r.unsure || next.renewed
	r.stale = r.stale || next.read || len(next.patches) > 0
	r.patches = appendPatches(r.patches, next.patches...)
	return next
}

func (r *round) end(answered bool) {
	if r.answered = answered; r.done != nil {
		close(r.done)
	}
}

func (r *relay) run() {
	retry := newBackoff()
	for r.idle(0) {
		conn := r.hub.o.Uplink.Current()
		if conn == nil {
			continue
		}
		began := time.Now()
		err := r.session(conn)
		if err == nil || time.Since(began) > lastRetry {
			retry.Reset()
		}
		if err != nil && !r.afterFailure(err, &retry) {
			break
		}
	}
	if r.client != nil && r.hub.ctx.Err() == nil {
		r.client.session.Close(ingest.ReasonTakenOver) // two connections have raced, and this one has lost
	}
}

// afterFailure handles the end of a session, and waits until the next attempt. It returns false if
// the relay is finished.
func (r *relay) afterFailure(cause error, retry *pause.Backoff) bool {
	if errors.Is(cause, uplink.ErrOffline) || r.ctx.Err() != nil {
		retry.Reset()
		r.lagging.Store(false)
		return r.idle(firstRetry)
	}
	r.lagging.Store(true)
	r.unsure = true
	if errors.Is(cause, device.ErrBusy) {
		return r.idle(retry.Next())
	}
	r.hub.o.Logger.Debug("the hub has ended or refused a client's session", "client", r.ref.String(), "err", cause)
	if errors.Is(cause, uplink.ErrTakenOver) && r.client != nil {
		// The device has connected to the hub in another way. Opening the session again would end that.
		r.client.session.Close(ingest.ReasonTakenOver)
		r.client = nil
	}
	// If the identity has changed, the node now disconnects a client whose credential is not valid anymore.
	if _, err := r.hub.readIdentity(r.ctx, r.ref); err == nil && errors.Is(cause, ingest.ErrUnauthorized) {
		r.refusal.Store(&cause)
	}
	return r.idle(retry.Next())
}

// idle serves requests without the hub. It returns true after the delay if there is one, and
// otherwise as soon as the gateway is online. It returns false if the relay is finished.
func (r *relay) idle(delay time.Duration) bool {
	if delay == 0 && r.hub.online() {
		return r.ctx.Err() == nil && !r.finished()
	}
	ctx, cancel := context.WithCancel(r.ctx)
	over := make(chan struct{})
	defer func() { cancel(); <-over }()
	go func() {
		defer close(over)
		if delay > 0 {
			pause.For(ctx, delay)
		} else {
			_, _ = r.hub.o.Uplink.Await(ctx) // fails only when ctx ends
		}
	}()
	for {
		r.begin().end(false)
		r.catchUp()
		if r.finished() {
			return false
		}
		select {
		case <-r.wake:
		case <-over:
			return r.ctx.Err() == nil
		}
	}
}

// finished reports whether nothing is left to do, and then removes the relay from the Hub. The
// reported properties of a disabled device wait for a later relay.
func (r *relay) finished() bool {
	if r.client != nil {
		return false
	}
	if r.unsent {
		stored, err := r.hub.o.Node.Mirrored(r.ctx, r.ref)
		if err == nil && stored.Unsent != nil {
			var id *device.Identity // a module's has the status of its device
			if id, err = r.hub.o.Node.SealedIdentity(r.ctx, r.ref); err == nil && id.Status == device.Enabled {
				return false
			}
		}
		if err != nil && !isNotFound(err) {
			return false
		}
		r.unsent = false
	}
	h := r.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next.report {
		return false
	}
	if h.relays[r.ref] == r {
		delete(h.relays, r.ref)
	}
	return true
}

// session opens a session on the hub and runs rounds. It returns nil when the session is not needed
// anymore, and otherwise why it has ended.
func (r *relay) session(conn *uplink.Conn) error {
	s, err := r.open(conn)
	if err != nil {
		return err
	}
	defer s.Close()
	if r.client != nil {
		defer r.client.commands.release()
	}
	r.refusal.Store(nil)
	r.stale, r.patches = true, nil
	retry := newBackoff()
	for first := true; ; {
		had := r.client
		next := r.begin()
		for _, answer := range next.answers {
			_ = answer(r.ctx) // the hub fails the call, or delivers the command again
		}
		if had != r.client {
			next.end(false)
			return nil
		}
		err := r.round(s, next, first)
		first = first && err != nil
		r.lagging.Store(err != nil)
		next.end(err == nil)
		var again <-chan time.Time
		if err != nil {
			again = time.After(retry.Next())
		} else if retry.Reset(); r.client == nil {
			return nil
		}
		select {
		case <-r.wake:
		case <-again:
		case <-s.Done():
			return s.Err()
		case <-r.ctx.Done():
			return nil
		}
	}
}

func (r *relay) round(s *upstream, next *round, first bool) error {
	ctx, cancel := context.WithTimeout(r.ctx, requestTimeout)
	defer cancel()
	if r.client != nil {
		if err := s.subscribe(ctx, r.client); err != nil {
			return err
		}
		r.client.offerCommand()
	}
	if r.unsent {
		if err := r.sendReported(ctx, s, next); err != nil {
			return err
		}
	}
	if r.stale {
		if err := r.readTwin(ctx, s, first); err != nil {
			return err
		}
	}
	if r.unsure && r.client != nil {
		if _, err := r.hub.readIdentity(ctx, r.ref); err != nil {
			return err
		}
		r.unsure = false
	}
	return nil
}
