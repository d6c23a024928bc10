package children

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// Limits of the twin requests of one client that wait for their turn.
const (
	maxRequests     = 256
	maxRequestBytes = 1 << 20
)

// link is a client's session on the gateway. Telemetry and persistent MQTT sessions are the business
// of the node's link, which it embeds.
type link struct {
	ingest.Link
	hub      *Hub
	ref      device.Ref
	protocol string
	model    string
	session  ingest.Session
	relay    *relay
	admitted atomic.Bool // Connect has returned, so the client may have read its twin
	// reported is the version that the client's last patch was acknowledged with, 0 while a patch is
	// in flight.
	reported atomic.Int64
	wants    [ingest.Features]atomic.Bool
	methods  methodCalls
	commands commandSlot
	closed   sync.Once

	mu       sync.Mutex // guards the following
	requests []request  // the first is running
	bytes    int
}

// request is a step that must follow the client's earlier twin requests.
type request struct {
	size int
	run  func()
}

var _ ingest.TryPublisher = (*link)(nil)

// open admits a client on the node, and starts the relay to the hub.
func (h *Hub) open(ctx context.Context, c ingest.Credentials, s ingest.Session) (*link, error) {
	ref := refOf(c)
	inner, err := h.o.Sessions.Connect(ctx, c, s)
	if err != nil {
		return nil, h.explain(ctx, ref, h.online(), err)
	}
	doc, err := h.o.Node.Twin(ctx, ref)
	if err != nil {
		inner.Close(ingest.ReasonBusy, nil)
		return nil, err
	}
	l := &link{Link: inner, hub: h, ref: ref, protocol: c.Protocol, model: c.ModelID, session: s}
	l.admitted.Store(l.builtin())
	l.relay = newRelay(h, ref, l)
	l.relay.told.Desired = doc.Twin.Desired
	h.mu.Lock()
	h.startRelayLocked(l.relay)
	h.mu.Unlock()
	if !l.builtin() {
		h.clients.connected(ref, l.ID(), h.o.Now())
	}
	return l, nil
}

func (l *link) builtin() bool { return l.protocol == protocolBuiltin }

// TryPublish implements ingest.TryPublisher.
func (l *link) TryPublish(all []ingest.Message, done func(error)) bool {
	try, ok := l.Link.(ingest.TryPublisher)
	return ok && try.TryPublish(all, done)
}

// Ready implements ingest.Link. The node delivers the methods that the gateway's modules call, but
// it has no commands.
func (l *link) Ready(f ingest.Feature, on bool) {
	if f != ingest.FeatureCommands {
		l.Link.Ready(f, on)
	} else if on {
		l.relay.request(func(*round) {}) // the client may have room for a command that waits
	}
	if l.wants[f].Swap(on) == on {
		return
	}
	if f != ingest.FeatureMethods || !strings.HasPrefix(l.protocol, "mqtt") {
		l.relay.request(func(*round) {})
		return
	}
	// A service may call a method as soon as the client has its SUBACK, so the hub must know first.
	// The MQTT server holds the SUBACK until Ready returns, and calls Ready where it may wait.
	l.awaitHub(func(*round) {})
}

// awaitHub has the relay do something, and waits for it as long as a client may wait. It returns nil
// if the hub has not answered.
func (l *link) awaitHub(ask func(*round)) *round {
	ctx, cancel := context.WithTimeout(l.hub.ctx, hubWait)
	defer cancel()
	return l.relay.await(ctx, ask)
}

// Twin implements ingest.Link. While the gateway is online it reads the hub's twin first, so that the
// client sees every change that a service has made before.
func (l *link) Twin(done func([]byte, error)) {
	if l.builtin() {
		l.Link.Twin(done)
		return
	}
	err := l.enqueue(0, func() {
		l.awaitHub(func(r *round) { r.read = true })
		answered := make(chan struct{})
		l.Link.Twin(func(body []byte, err error) {
			done(redirectOffer(body, l.hub.o.UpdatesURL, "desired"), err)
			close(answered)
		})
		<-answered
	})
	if err != nil {
		done(nil, err)
	}
}

// PatchReported implements ingest.Link. The patch is stored on the gateway first. While the gateway
// is online, the answer also waits for the hub and carries the hub's version.
func (l *link) PatchReported(patch []byte, ifVersion int64, done func(int64, error)) {
	err := l.enqueue(len(patch), func() {
		// Several patches that were made offline become one on the hub, which lowers the version. A
		// client that names the version of its own last patch has missed nothing.
		if l.reported.Swap(0) == ifVersion {
			ifVersion = 0
		}
		version, err := l.report(patch, ifVersion)
		l.reported.Store(version)
		done(version, err)
	})
	if err != nil {
		done(0, err)
	}
}

func (l *link) report(patch []byte, ifVersion int64) (version int64, err error) {
	stored := make(chan struct{})
	l.Link.PatchReported(patch, ifVersion, func(v int64, e error) { version, err = v, e; close(stored) })
	<-stored
	if err != nil || l.builtin() {
		l.hub.relayReported(l.ref) // a patch that has timed out may still be applied
		return version, err
	}
	r := l.awaitHub(func(r *round) { r.report = true })
	switch {
	case r == nil:
		l.hub.relayReported(l.ref) // a newer connection may have replaced this link's relay
	case r.refused != nil:
		return 0, r.refused
	case r.version > 0:
		version = r.version
	}
	return version, nil
}

// enqueue runs a twin request after the earlier ones. One request at a time gives each patch its own
// version on the hub, as a direct connection does.
func (l *link) enqueue(size int, run func()) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.requests); n >= maxRequests || n > 0 && l.bytes+size > maxRequestBytes {
		return fmt.Errorf("%w: device %s already has %d twin requests in progress on this edge gateway; wait for their responses", device.ErrBusy, l.ref, n)
	}
	return l.enqueueLocked(request{size, run})
}

func (l *link) enqueueLocked(r request) error {
	if len(l.requests) == 0 {
		l.hub.mu.Lock()
		defer l.hub.mu.Unlock()
		if !l.hub.goLocked(l.runRequests) {
			return ingest.ErrClosed
		}
	}
	l.requests, l.bytes = append(l.requests, r), l.bytes+r.size
	return nil
}

func (l *link) runRequests() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.requests) > 0 {
		r := l.requests[0]
		l.mu.Unlock()
		r.run()
		l.mu.Lock()
		l.requests, l.bytes = l.requests[1:], l.bytes-r.size
	}
	l.requests = nil
}

// Close implements ingest.Link. A client may disconnect without waiting for the answer to a patch, so
// the session on the node ends after the requests that have arrived.
func (l *link) Close(reason ingest.Reason, will *ingest.Message) {
	l.closed.Do(func() {
		l.relay.request(func(r *round) { r.leave = true })
		l.hub.clients.disconnected(l.ref, l.ID(), l.hub.o.Now())
		end := func() { l.Link.Close(reason, will) }
		l.mu.Lock()
		queued := len(l.requests) > 0 && l.enqueueLocked(request{run: end}) == nil
		l.mu.Unlock()
		if !queued {
			end()
		}
	})
}
