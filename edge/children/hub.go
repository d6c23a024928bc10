package children

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/https"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/turns"
)

// hubWait is the longest time that a client waits for the hub before it is served from the
// gateway's copy. It is well below the timeouts of Azure's SDKs.
const hubWait = 4 * time.Second

// Options configure a Hub. The fields above Logger are required.
type Options struct {
	// Prepared says that an earlier start has prepared the node for copies, so Open does not have to
	// wait until the node's partitions run.
	Prepared bool

	DeviceID string         // of the gateway
	Key      credential.Key // of the gateway; it may sign tokens for the gateway's modules
	Node     *actors.Node
	Sealer   *credential.Sealer
	Uplink   *uplink.Client
	Sessions ingest.Hub // the node's own admission of sessions
	Requests https.Hub  // the node's own admission of HTTPS requests

	Logger     *slog.Logger          // nil: nothing is logged
	Registerer prometheus.Registerer // nil: no metrics are registered
	Now        func() time.Time      // nil: time.Now; no timeout depends on it
	UpdatesURL string                // the base of the download links in offers; "": the links lead to the hub
}

// Hub admits the clients of a gateway.
type Hub struct {
	o       Options
	metrics *metrics
	started time.Time // for its monotonic reading, because the wall clock may jump
	clients clientList
	polls   turns.ByKey // keeps one child from filling the few HTTPS connections to the hub

	ctx     context.Context // ends when Run returns
	stop    context.CancelFunc
	workers sync.WaitGroup
	reading sync.Mutex    // held while the scope is read and stored
	keying  sync.Mutex    // held while an own module is stored, so that it gets only one key
	writing turns.ByKey   // by device; held while a copy of an identity is read and then written; taken after keying
	reread  chan struct{} // holds a token if the scope must be read before its time

	mu      sync.Mutex // guards the following
	relays  map[device.Ref]*relay
	budget  budget
	lookups map[device.Ref]*lookup // in flight; the zero Ref stands for the whole scope
	crowd   time.Duration          // the bucket of crowdRate
	modules []string               // the modules that the deployment needs
	stored  chan struct{}          // closed and replaced when an identity of an own module is stored
	// known is the hub's version of the scope that the copies match, or "". drift counts the lookups that
	// changed an identity, because after a lookup has added a child, the hub may return to a known version.
	known     string
	drift     int
	scopeRead time.Time
	scopeErr  error
}

var (
	_ ingest.Hub = (*Hub)(nil)
	_ https.Hub  = (*Hub)(nil)
)

// Open makes the node's devices core a mirror of the hub, and returns a Hub that serves clients from
// the stored copies. The caller must call Run.
func Open(ctx context.Context, o Options) (*Hub, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	var err error
	if !o.Prepared {
		err = o.Node.BeginMirror(ctx)
	}
	// On a slow disk, the core's recovery can outlast one request.
	for errors.Is(err, device.ErrUnavailable) && pause.For(ctx, time.Second) {
		err = o.Node.BeginMirror(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot prepare the gateway's copies of the hub's devices: %w", err)
	}
	h := &Hub{
		o: o, metrics: newMetrics(o.Registerer), started: time.Now(),
		relays: map[device.Ref]*relay{}, lookups: map[device.Ref]*lookup{}, stored: make(chan struct{}),
		reread: make(chan struct{}, 1),
	}
	h.ctx, h.stop = context.WithCancel(context.Background())
	return h, nil
}

// Run keeps the copies current until ctx ends, and then ends all sessions on the hub.
func (h *Hub) Run(ctx context.Context) {
	h.followScope(ctx)
	h.mu.Lock()
	h.stop()
	h.mu.Unlock()
	h.workers.Wait()
}

// goLocked starts a goroutine that Run waits for, and reports whether it did. h.mu must be held.
func (h *Hub) goLocked(f func()) bool {
	if h.ctx.Err() != nil {
		return false
	}
	h.workers.Go(f)
	return true
}

func (h *Hub) online() bool { return h.o.Uplink.Current() != nil }

// Connect implements ingest.Hub. While the gateway is online, Connect returns when the hub knows of
// the client, so that a service finds the client connected.
func (h *Hub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	wait, cancel := context.WithTimeout(ctx, hubWait)
	defer cancel()
	if _, err := h.admit(ctx, wait, c, true); err != nil {
		return nil, err
	}
	l, err := h.open(ctx, c, s)
	if err != nil {
		return nil, err
	}
	l.relay.await(wait, func(*round) {})
	if refusal := l.relay.refusal.Load(); refusal != nil {
		// The relay has read the identity again, so the node can say what is wrong.
		if _, err := h.o.Requests.Admit(ctx, c); err != nil {
			l.Close(ingest.ReasonDisabled, nil)
			return nil, h.explain(ctx, refOf(c), true, err)
		}
	}
	l.admitted.Store(true)
	return l, nil
}

// Verify reports whether a credential would let a client in.
func (h *Hub) Verify(ctx context.Context, c ingest.Credentials) error {
	wait, cancel := context.WithTimeout(ctx, hubWait)
	defer cancel()
	_, err := h.admit(ctx, wait, c, true)
	return err
}

// admit is check, and also records the first use of an issued certificate.
func (h *Hub) admit(ctx, wait context.Context, c ingest.Credentials, recheck bool) (https.Device, error) {
	d, err := h.check(ctx, wait, c, recheck)
	if leaf := admission.IssuedCertificate(&c); err == nil && leaf != nil {
		err = h.recordFirstUse(ctx, wait, refOf(c), leaf)
	}
	return d, err
}

// check verifies a credential against the gateway's copy of the identity. The copy may be an hour
// old, so check asks the hub if the budget allows it, and waits for the answer until wait ends.
func (h *Hub) check(ctx, wait context.Context, c ingest.Credentials, recheck bool) (https.Device, error) {
	ref := refOf(c)
	if ref.Device == h.o.DeviceID && (ref.Module == "" || isSystemModule(ref.Module)) {
		return nil, fmt.Errorf("%w: %s is the gateway itself; give the client the identity of a child device or of a module", ingest.ErrUnauthorized, ref)
	}
	online := h.online()
	d, err := h.o.Requests.Admit(ctx, c)
	why := refused
	switch {
	case err == nil && admission.IssuedCertificate(&c) != nil:
		why = certified
	case err == nil && recheck:
		why = accepted
	case isNotFound(err):
		why = unknown
	case !errors.Is(err, ingest.ErrUnauthorized), ref.Valid() != nil,
		errors.Is(err, credential.ErrToken), errors.Is(err, credential.ErrAudience), errors.Is(err, credential.ErrExpired):
		return d, err // no answer of the hub would change the result
	case h.showsUnexpiredIssued(&c):
		why = renewed
	}
	asked, failed := h.lookUp(wait, ref, why)
	if asked {
		d, err = h.o.Requests.Admit(ctx, c)
	}
	// The error of a failed lookup quotes the hub, whose answer can name the gateway or another child.
	if isNotFound(err) && failed != nil {
		return nil, ingest.NamingOther(fmt.Errorf("this edge gateway cannot ask the hub for the identity of %s: %s%.0w", ref, failed.Error(), device.ErrUnavailable))
	}
	// The hub may have enabled the client or given it a new key, and SDKs give up when they are refused.
	// Without the hub, the copy decides, and a hub that is silent for hubWait counts as absent.
	if (why == refused || why == renewed) && errors.Is(err, ingest.ErrUnauthorized) && isTransient(failed) && h.online() {
		return nil, ingest.NamingOther(fmt.Errorf("this edge gateway cannot ask the hub whether the credentials of %s have changed (%s), and its cached credentials reject the client (%s); try again later%.0w", ref, failed.Error(), err.Error(), device.ErrUnavailable))
	}
	return d, h.explain(ctx, ref, online || asked, err)
}

// showsUnexpiredIssued reports whether a client signs in with a certificate of the hub's CA that has
// not expired.
func (h *Hub) showsUnexpiredIssued(c *ingest.Credentials) bool {
	leaf := admission.IssuedCertificate(c)
	return leaf != nil && h.o.Now().Before(leaf.NotAfter)
}

// explain replaces the node's error for an unknown identity, whose remedy is to create the device on
// this node. wasOnline tells whether the gateway could ask the hub when it checked the identity.
func (h *Hub) explain(ctx context.Context, ref device.Ref, wasOnline bool, err error) error {
	if !isNotFound(err) {
		return err
	}
	_, noCopy := h.o.Node.SealedIdentity(ctx, device.Ref{Device: h.o.DeviceID})
	// SDKs give up when they are refused, and try again when the server is unavailable.
	switch {
	case !wasOnline && h.online():
		return fmt.Errorf("%w: the gateway has just reached its hub, and is still loading the identities of its child devices", device.ErrUnavailable)
	case !wasOnline && noCopy != nil:
		return fmt.Errorf("%w: the gateway has not reached its hub yet, so it does not know its child devices", device.ErrUnavailable)
	case !wasOnline:
		return ingest.NamingOther(fmt.Errorf("%w: %s was not a child of gateway %s when the gateway last reached its hub; a new child can sign in when the hub is reachable again", ingest.ErrUnauthorized, ref, h.o.DeviceID))
	case ref.Module != "":
		return ingest.NamingOther(fmt.Errorf("%w: %s is not a module of gateway %s or of one of its children; create the module on the hub, and retry in a minute", ingest.ErrUnauthorized, ref, h.o.DeviceID))
	}
	return ingest.NamingOther(fmt.Errorf("%w: %s is not a child of gateway %s; create it on the hub with %s, and retry in a minute", ingest.ErrUnauthorized, ref, h.o.DeviceID,
		shellword.Gemello("device", "create").Operands(ref.Device).With("--parent", h.o.DeviceID)))
}

func refOf(c ingest.Credentials) device.Ref {
	return device.Ref{Device: c.DeviceID, Module: c.ModuleID}
}

func isNotFound(err error) bool {
	return errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound)
}

func isTransient(err error) bool {
	return errors.Is(err, device.ErrUnavailable) || errors.Is(err, device.ErrBusy)
}
