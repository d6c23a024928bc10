package registration

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Limits of an applicant's connection.
const (
	// maxLinks counts all links that were ever attached. It therefore also limits the requests in
	// flight, which outlive their links.
	maxLinks = 8
	// maxWaiting is how many bytes of responses may wait for link credit.
	maxWaiting = 4 * enrollment.MaxPayload
	// requestTimeout is how long the registrar may take. The SDKs give up after 30 s.
	requestTimeout = 25 * time.Second
	// maxIdle is the longest time between two requests.
	maxIdle = 5 * time.Minute
	// maxLifetime is generous, because a device polls on one connection for as long as its hub is down.
	maxLifetime = time.Hour
)

// applicant is the connection of a device that registers.
type applicant struct {
	o           *Options
	conn        *peer.Conn
	credentials ingest.Applicant
	began       time.Time

	ctx      context.Context // ends with the connection
	cancel   context.CancelFunc
	requests sync.WaitGroup
	trusted  sync.Once

	// These are used only by the goroutine that reads the connection.
	links   int
	refused bool // the certificate is not enrolled

	mu          sync.Mutex  // guards the following
	responses   *peer.Queue // of the latest link on which the client receives; nil if that has ended
	lastRequest time.Time
}

func newApplicant(o *Options, conn *peer.Conn, credentials ingest.Applicant) *applicant {
	now := o.Clock()
	a := &applicant{o: o, conn: conn, credentials: credentials, began: now, lastRequest: now}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	return a
}

// checkCertificate authenticates an applicant that has not used SASL. A refused applicant still gets
// its links, and its requests are rejected: the SDKs for Java and .NET report the error of a request,
// but wait in vain or lose the reason when a link is refused. The connection stays untrusted, so it
// ends with the handshake timeout.
func (a *applicant) checkCertificate() {
	ctx, cancel := context.WithTimeout(a.ctx, signInTimeout)
	defer cancel()
	credentials := a.credentials
	err := a.o.Registrar.Authenticate(ctx, &credentials)
	if err == nil {
		a.trust()
	}
	a.refused = errors.Is(err, ingest.ErrUnauthorized)
}

// trust lifts the limits of a handshake from a connection whose credentials are valid.
func (a *applicant) trust() {
	a.trusted.Do(func() {
		a.conn.Trust()
		if oldest := a.o.applicants.Add(a.credentials.ID, a); oldest != nil {
			oldest.conn.Close(peer.Errorf(peer.LimitExceeded, "a registration ID can have at most %d connections, and this is the oldest", ingest.MaxApplicantsPerID))
		}
	})
}

func (a *applicant) attach(l *peer.Link) {
	if a.links++; a.links > maxLinks {
		a.conn.Close(peer.Errorf(peer.LimitExceeded, "a connection for a registration can attach at most %d links", maxLinks))
		return
	}
	own := name{a.credentials.Scope, a.credentials.ID}
	if n, ok := parseLink(l.Attach); !ok || !n.equal(own) {
		l.Refuse(peer.Errorf(peer.Unauthorized, "this connection can use only the address %s; open another connection for other addresses", own))
		return
	}
	if !l.Attach.Receiver {
		l.Take(peer.Inbound{Credit: 1, MaxSize: ingest.MaxRegistrationBytes, Take: a.take})
		return
	}
	q := &peer.Queue{Link: l, Most: maxWaiting}
	a.mu.Lock()
	a.responses = q
	a.mu.Unlock()
	q.Give(peer.OnClosed(func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.responses == q {
			a.responses = nil
		}
	}))
}

func (a *applicant) watch(now time.Time) {
	a.mu.Lock()
	idle := now.Sub(a.lastRequest)
	a.mu.Unlock()
	switch {
	case idle > maxIdle:
		a.conn.Close(peer.Errorf(peer.ConnectionForced, "idle timeout: the client sent no registration request for %v", maxIdle))
	case now.Sub(a.began) > maxLifetime:
		a.conn.Close(peer.Errorf(peer.ConnectionForced, "a connection for a registration lasts at most %v; reconnect", maxLifetime))
	}
}

// close cancels the requests in flight and waits for them. The device's next request, on any node,
// continues a registration that was interrupted.
func (a *applicant) close() {
	a.cancel()
	a.requests.Wait()
	a.o.applicants.Remove(a.credentials.ID, a)
}
