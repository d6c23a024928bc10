package access

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/users"
)

// Store keeps the users and sign-ins that all nodes of a hub share. Its methods are safe for
// concurrent use.
type Store interface {
	// Users returns the accounts as this node knows them. It must not block.
	Users() *users.Directory
	// CreateUser adds an account. The error wraps rest.ErrConflict if the name is taken.
	CreateUser(ctx context.Context, a users.Account, by device.Audit) error
	// UpdateUser stores the role, topics and devices that change returns for the stored user. Like
	// RotateUser and DeleteUser, it returns an error that wraps device.ErrNoObject if the user does not exist.
	UpdateUser(ctx context.Context, name string, change func(users.User) (users.User, error), by device.Audit) (users.Account, error)
	// RotateUser replaces a user's credentials.
	RotateUser(ctx context.Context, name string, c users.Credentials, at time.Time, by device.Audit) (users.Account, error)
	DeleteUser(ctx context.Context, name string, by device.Audit) error

	// SignIns returns the newest value of StoreSignIns that this node knows, or nil. It must not block.
	SignIns() []byte
	// StoreSignIns stores what value returns. It calls value when SignIns is up
	// to date, and calls it again if another node has stored a value in the meantime.
	StoreSignIns(ctx context.Context, value func() []byte) error
	// ChangeSignIns is like StoreSignIns, and also adds the change to the audit trail.
	ChangeSignIns(ctx context.Context, change device.SettingChange, value func() []byte) error
	// Audit adds lines to the audit trail, and returns when they are durable.
	Audit(ctx context.Context, lines ...device.SettingChange) error

	// CatchUp waits until this node knows the changes that other nodes have completed, or ctx ends.
	CatchUp(ctx context.Context)
}

// Options configure a Gate.
type Options struct {
	// Surface provides the clock, the random source, the logger and the metrics.
	Surface *rest.Surface
	Token   string // the admin token
	Hub     string // the hub's name
	// Store may be nil. Then the hub has no users, and sign-ins end with the process.
	Store Store
	// SignOn is nil without single sign-on.
	SignOn *SignOn
	// Operations returns the names of the operations that a user may call.
	Operations func(users.User) []string
	// Warnings returns what the admin who creates or updates a limited user should know. It may be nil.
	Warnings   func(context.Context, users.User) []string
	Registerer prometheus.Registerer // nil: metrics are not exposed
}

// The kinds of credentials, as the audit trail names them.
const (
	credentialToken   = "token"
	credentialSecret  = "secret"
	credentialSession = "session"
	credentialLogin   = "login"
)

const (
	// reviewEvery is how often running requests are checked against the users and sessions.
	reviewEvery = 500 * time.Millisecond
	// storeTimeout limits how long a request waits for the Store before it goes on without it.
	storeTimeout = 2 * time.Second
	// cutOffAfter is how long a revoked request may take to finish its response. After that, its
	// connection is broken, because the handler is probably blocked by a client that does not read.
	cutOffAfter = 3 * time.Second
)

// Gate authenticates requests and revokes them. Its methods are safe for concurrent use.
type Gate struct {
	*rest.Surface
	o              Options
	token          [sha256.Size]byte
	tokenID        string // ties sessions to the current admin token
	signIns        *table
	guesses        limiter[netip.Prefix] // failed sign-ins
	writes         limiter[string]       // sign-ins and links, by user
	writesOfPeople limiter[string]       // the same for single sign-on
	begun          *prometheus.CounterVec
	failed, ended  prometheus.Counter

	successes, failures *trail // of sign-ins

	admitted chan struct{} // holds one token after a request was added to running

	mu      sync.Mutex // guards running
	running map[*request]struct{}
}

// identity is an authenticated user with the credential that was used.
type identity struct {
	users.User
	credential string // the ID of the user's secret or of the admin token; see also SignOn
	kind       string // such as credentialToken
	session    string // the ID of the session, or ""
}

// request is a request in progress.
type request struct {
	identity
	cancel  func(cause error)
	control *http.ResponseController

	// Gate.mu guards the following.
	cause   error // why the request was revoked; nil while it is valid
	revoked time.Time
}

// New returns a Gate. The caller must call Run.
func New(o Options) (*Gate, error) {
	id := sha256.Sum256([]byte("credential ID\n" + o.Token))
	g := &Gate{
		Surface: o.Surface, o: o, token: sha256.Sum256([]byte(o.Token)), tokenID: hex.EncodeToString(id[:16]),
		signIns: newTable(o.Store, o.Surface.Now), running: map[*request]struct{}{}, admitted: make(chan struct{}, 1),
		guesses: limiter[netip.Prefix]{most: maxGuesses}, writes: limiter[string]{most: maxWrites}, writesOfPeople: limiter[string]{most: maxWrites},
		begun: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_api_sessions_total", Help: "Sign-ins to the console, by the credential used: code, token or secret.",
		}, []string{"credential"}),
		failed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_api_failed_sign_ins_total", Help: "Failed sign-ins, including admin requests with a wrong secret or token.",
		}),
		ended: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_api_ended_sessions_total", Help: "Console sessions and logins that admins have ended through this node.",
		}),
		successes: newTrail(auditedSignIns, "sign-in", linesPerUser, maxCounted),
		failures:  newTrail(AuditedFailures, "sign-in", linesPerAddress, maxFailingAddresses),
	}
	open := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "gemello_api_open_sessions", Help: "Console sessions and logins of the whole hub.",
	}, func() float64 { return float64(len(g.sessions())) })
	if r := o.Registerer; r != nil {
		if err := errors.Join(r.Register(g.begun), r.Register(g.failed), r.Register(g.ended), r.Register(open)); err != nil {
			return nil, fmt.Errorf("cannot register the sign-in metrics: %w", err)
		}
	}
	return g, nil
}

// Run revokes the requests whose credentials are no longer valid, and stores and audits the sign-ins,
// until ctx ends.
func (g *Gate) Run(ctx context.Context) {
	var wg sync.WaitGroup
	// A slow log must not delay a revocation, so the jobs have separate goroutines.
	wg.Go(func() { g.keepReviewing(ctx) })
	wg.Go(func() { g.keepAuditing(ctx) })
	for pause.Tick(ctx, storeTimeout) {
		_ = g.signIns.flush(ctx) // the next round tries again
	}
	wg.Wait()
}

// keepReviewing reviews the running requests until ctx ends. It sleeps while no request runs.
func (g *Gate) keepReviewing(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.admitted:
		}
		for more := true; more && pause.Tick(ctx, reviewEvery); {
			more = g.review() > 0
		}
	}
}

// Admit authenticates a request, and sets c.User and c.Audit. The returned context and the context
// of c.R end when the credential is revoked, with a cause that wraps rest.ErrUnauthorized. Unless
// there is an error, the caller must call leave after it has answered the request.
func (g *Gate) Admit(ctx context.Context, c *rest.Call) (_ context.Context, leave func(), err error) {
	id, ok := g.identify(c.R)
	if !ok && mayBeNew(c.R) && g.catchUp(ctx) {
		id, ok = g.identify(c.R)
	}
	if !ok {
		c.W.Header().Set("WWW-Authenticate", `Bearer realm="gemello"`)
		g.offerSignOn(c)
		if token, bearer := bearerToken(c.R); loginID(token) != "" {
			return nil, nil, g.refuse("login_over", errLoginOver)
		} else if !bearer && showsSession(c.R) {
			return nil, nil, g.refuse("session", errSessionOver)
		} else if name, _, basic := c.R.BasicAuth(); bearer || basic {
			g.Failed(c, g.knownName(name), "secret")
		}
		return nil, nil, g.Deny("token")
	}
	c.User, c.Audit.Actor, c.Audit.Credential = id.User, id.Name, id.kind

	original := c.R
	ctx, cancelCall := context.WithCancelCause(ctx)
	stream, cancelStream := context.WithCancelCause(original.Context())
	c.R = original.WithContext(stream)
	r := &request{identity: id, control: http.NewResponseController(c.W), cancel: func(cause error) {
		cancelStream(cause)
		cancelCall(cause)
	}}
	g.mu.Lock()
	g.running[r] = struct{}{}
	select {
	case g.admitted <- struct{}{}:
	default:
	}
	g.mu.Unlock()
	g.signIns.use(id.session)
	return ctx, func() {
		g.mu.Lock()
		delete(g.running, r)
		g.mu.Unlock()
		g.signIns.use(id.session)
		r.cancel(nil)
		c.R = original // whose context tells whether the client is still there
	}, nil
}

// review revokes the running requests whose credential or session is no longer valid. A session
// with a running request, such as an open stream, counts as being in use. It returns the number of
// running requests.
func (g *Gate) review() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	for r := range g.running {
		if r.cause == nil {
			if r.cause = g.whyInvalid(r.identity); r.cause != nil {
				r.revoked = time.Now()
				r.cancel(r.cause)
			}
		} else if time.Since(r.revoked) >= cutOffAfter {
			// The handler has not returned, because leave waits for g.mu. A connection without
			// deadlines cannot be cut off.
			_ = r.control.SetWriteDeadline(time.Now())
			_ = r.control.SetReadDeadline(time.Now())
		}
	}
	return len(g.running)
}

// whyInvalid returns why a running request must end, or nil.
func (g *Gate) whyInvalid(id identity) error {
	u, ok := g.userOf(id.Name, id.credential)
	switch {
	case !ok && !isPerson(id.Name):
		return errRevoked
	case ok && !u.SameRights(id.User):
		return errRightsChanged
	case ok && (id.session == "" || g.signIns.use(id.session)):
		return nil
	case id.kind == credentialLogin:
		return errLoginOver
	}
	return errSessionOver
}

// Revoked returns why the credential or the rights of a running request are no longer valid, or nil.
func Revoked(c *rest.Call) error {
	if cause := context.Cause(c.R.Context()); errors.Is(cause, rest.ErrUnauthorized) || errors.Is(cause, errRightsChanged) {
		return cause
	}
	return nil
}
