package registration

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Options configure Handler. Registrar and Others are required.
type Options struct {
	Registrar ingest.Registrar
	// Others makes the handler for a connection that turns out not to be an applicant's.
	Others func(c *peer.Conn, protocol string) peer.Handler
	Clock  func() time.Time // nil is time.Now

	applicants *ingest.Applicants[applicant] // set by Handler
}

// Handler returns a function for peer.Options.Handler. It serves applicants, and passes all other
// connections on.
func Handler(o Options) func(c *peer.Conn, protocol string) peer.Handler {
	if o.Clock == nil {
		o.Clock = time.Now
	}
	o.applicants = new(ingest.Applicants[applicant])
	return func(c *peer.Conn, protocol string) peer.Handler {
		return &handler{o: &o, conn: c, protocol: protocol, other: o.Others(c, protocol)}
	}
}

// handler passes the events of a connection either to an applicant or to the hub.
type handler struct {
	o        *Options
	conn     *peer.Conn
	protocol string
	other    peer.Handler

	forHub    bool                      // used only by the goroutines that read the connection
	applicant atomic.Pointer[applicant] // Watch reads it from another goroutine
}

var _ peer.Negotiator = (*handler)(nil)

// credentials returns what is known of an applicant before it has sent a token.
func (h *handler) credentials(n name) ingest.Applicant {
	return ingest.Applicant{
		Protocol: h.protocol, Listener: peer.ListenerOf(h.protocol), Scope: n.scope, ID: n.id,
		Remote: h.conn.Remote(), PeerCertificates: h.conn.Certificates(),
	}
}

// Plain implements peer.Handler.
func (h *handler) Plain(ctx context.Context, user, password string) error {
	n, ok := parseUser(user)
	if !ok {
		h.forHub = true
		return h.other.Plain(ctx, user, password)
	}
	credentials := h.credentials(n)
	credentials.Token = password
	return h.signIn(ctx, credentials)
}

// signIn ends a SASL negotiation. If the credentials are valid, the connection is an applicant's.
func (h *handler) signIn(ctx context.Context, credentials ingest.Applicant) error {
	if err := h.o.Registrar.Authenticate(ctx, &credentials); err != nil {
		return signInError(err)
	}
	a := newApplicant(h.o, h.conn, credentials)
	h.applicant.Store(a)
	a.trust()
	return nil
}

// signInError turns an error of the registrar into one from which package peer can tell whether the
// client should try again.
func signInError(err error) error {
	if errors.Is(err, ingest.ErrUnauthorized) {
		return fmt.Errorf("%w; %w", err, peer.ErrReported)
	}
	return peer.Errorf(peer.Internal, "cannot check the credentials of a registration: %v", err)
}

// Attach implements peer.Handler.
func (h *handler) Attach(l *peer.Link) {
	a := h.applicant.Load()
	if a == nil && !h.forHub {
		if n, ok := parseLink(l.Attach); ok {
			a = newApplicant(h.o, h.conn, h.credentials(n))
			h.applicant.Store(a)
			a.checkCertificate()
		}
	}
	if a == nil {
		h.forHub = true
		h.other.Attach(l)
		return
	}
	a.attach(l)
}

// Watch implements peer.Handler.
func (h *handler) Watch(now time.Time) {
	if a := h.applicant.Load(); a != nil {
		a.watch(now)
		return
	}
	h.other.Watch(now)
}

// Closed implements peer.Handler.
func (h *handler) Closed() {
	if a := h.applicant.Load(); a != nil {
		a.close()
	}
	h.other.Closed()
}
