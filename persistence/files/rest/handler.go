package rest

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/turns"
	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
)

// Options configure a Handler. Store and Key are required.
type Options struct {
	Store *store.Store
	// Key returns the account's current key. It is called for every request.
	Key          func() (sas.Key, error)
	CheckBinding CheckBinding // nil refuses all signatures with a binding
	// CheckWrite is called before each request that stores something. Its error rejects the request,
	// and its text is sent to the client. If CheckWrite is nil, all writes are allowed.
	CheckWrite func() error
	// Hostnames are the names of the hub that the source URL of a copy may have, in addition to the
	// host that the request was sent to.
	Hostnames []string
	// ReadOnly reports whether clients can only read a container. If it is nil, they can change all.
	ReadOnly func(container string) bool
	// Accepts says which addresses may come; nil: all.
	Accepts    func(netip.Addr) bool
	Pools      *share.Registry       // lists the shared limits; may be nil
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
	Now        func() time.Time      // nil is time.Now
}

// Handler is the blob endpoint.
type Handler struct {
	store        *store.Store
	currentKey   func() (sas.Key, error)
	checkBinding CheckBinding
	writable     func() error
	hostnames    []string
	readOnly     func(container string) bool
	accepts      func(netip.Addr) bool
	log          *slog.Logger
	now          func() time.Time
	metrics      *metrics

	folders    turns.ByKey
	large      *share.Pool
	fullLogged atomic.Int64 // when a full disk was logged last, in Unix seconds
}

// New returns a Handler.
func New(o Options) *Handler {
	h := &Handler{store: o.Store, currentKey: o.Key, checkBinding: o.CheckBinding, writable: o.CheckWrite, hostnames: o.Hostnames, readOnly: o.ReadOnly, accepts: o.Accepts, log: o.Logger, now: o.Now, metrics: newMetrics(o.Registerer, o.Store.Used)}
	h.folders.Limit = folderTurns
	h.large = o.Pools.New(share.Options{Name: "block-lists", What: "large block lists and blob batches", Size: largeTurns})
	if h.log == nil {
		h.log = slog.New(slog.DiscardHandler)
	}
	if h.now == nil {
		h.now = time.Now
	}
	return h
}

// Handles reports whether a request is for a blob endpoint: those of devices and services are
// signed in another way.
func Handles(r *http.Request) bool {
	return sas.IsSharedKey(r) || strings.Contains(r.URL.RawQuery, "sig=") && r.URL.Query().Has("sig")
}

// exchange is one request on its way.
type exchange struct {
	*Handler
	w       http.ResponseWriter
	r       *http.Request
	id      string
	from    netip.Addr
	key     sas.Key
	store   *store.Store // the handler's, or the view of it that the signature's binding allows
	target  target
	ref     store.Ref
	grant   *sas.Grant // nil: who has the key may do all
	leaseID string     // from x-ms-lease-id, in canonical form
	status  int        // that was answered

	structured bool // the content is uploaded or downloaded as a structured message
}

// answer sends the status and what was set of the headers.
func (x *exchange) answer(status int) {
	x.status = status
	x.w.WriteHeader(status)
}

// ServeHTTP answers one request.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	start := h.now()
	x := &exchange{Handler: h, w: w, r: r, id: rand.Text(), store: h.store}
	head := w.Header()
	head.Set("x-ms-request-id", x.id)
	head.Set("x-ms-version", cmp.Or(r.Header.Get("x-ms-version"), r.URL.Query().Get("sv"), "2021-08-06"))
	if id := r.Header.Get("x-ms-client-request-id"); id != "" && len(id) <= 1024 {
		head.Set("x-ms-client-request-id", id)
	}
	op, err := x.serve()
	if err != nil {
		x.fail(op.name, err)
	}
	h.metrics.observe(op.name, x.status, h.now().Sub(start))
}

func (x *exchange) serve() (operation, error) {
	var err error
	if x.key, err = x.currentKey(); err != nil {
		return operation{name: "unknown"}, err
	}
	x.target = targetOf(x.r.URL, x.key.Account)
	op, err := x.operation()
	if err != nil {
		return op, err
	}
	if err := x.admit(op); err != nil {
		return op, err
	}
	if err := connlimit.Identify(x.r.Context(), x.caller()); err != nil {
		return op, err
	}
	if x.r.Method != http.MethodGet && x.r.Method != http.MethodHead && x.readOnly != nil && x.readOnly(x.ref.Container) {
		return op, &failure{http.StatusForbidden, "InsufficientAccountPermissions", "the container " + x.ref.Container + " is read-only because the hub manages its content"}
	}
	if x.r.Method == http.MethodPut && x.writable != nil {
		if err := x.writable(); err != nil { // Azure uses this code for an account that is read-only.
			return op, &failure{http.StatusForbidden, "InsufficientAccountPermissions", err.Error()}
		}
	}
	for _, name := range unsupported {
		if x.r.Header.Get(name) != "" {
			return op, &failure{400, "UnsupportedHeader", name + " is not supported by the hub's blob storage"}
		}
	}
	if x.leaseID, err = x.guid("x-ms-lease-id"); err != nil {
		return op, err
	}
	if x.structured, err = x.wantsStructuredBody(op); err != nil {
		return op, err
	}
	return op, op.do(x)
}

// unsupported headers ask for something that must not be left out in silence.
var unsupported = []string{
	"x-ms-encryption-key", "x-ms-tags", "x-ms-if-tags",
	"x-ms-copy-source-authorization", "x-ms-source-encryption-key", "x-ms-source-if-tags",
	"x-ms-immutability-policy-until-date", "x-ms-legal-hold",
}

// admit verifies the signature and what it permits, and so learns the blob's name.
func (x *exchange) admit(op operation) error {
	from, _ := netip.ParseAddrPort(x.r.RemoteAddr) // zero under test
	x.from = from.Addr()
	if x.accepts != nil && !x.accepts(from.Addr()) {
		return &failure{403, "AuthorizationFailure", "the hub's ip_filter does not allow clients from " + from.Addr().String()}
	}
	x.ref.Container = x.target.container
	if len(x.target.blobs) > 0 {
		x.ref.Blob = x.target.blobs[0]
	}
	if sas.IsSharedKey(x.r) {
		return x.key.VerifyRequest(x.r, x.now())
	}
	if !Handles(x.r) { // Only a sub-request of a batch gets here without a signature.
		return &failure{401, "NoAuthenticationInformation", "the request has no credentials; sign it with the account key or add a SAS token"}
	}
	g, err := x.key.Verify(x.r.URL.Query(), x.target.container, x.target.blobs, from.Addr(), x.now())
	if err != nil {
		return err
	}
	if op.account && g.Container != "" || !g.May(op.letters, op.kind) {
		return &failure{403, "AuthorizationPermissionMismatch", fmt.Sprintf("the SAS token has the permissions %q, but %s requires one of %q", g.Permissions, op.name, op.letters)}
	}
	x.ref.Blob = cmp.Or(g.Blob, x.ref.Blob)
	x.grant = g
	since, err := x.checkBound()
	x.store = x.store.Since(since)
	return err
}

// caller returns the holder of an admitted request. A signature for a single blob stands for the
// device that owns the blob's folder. Other signatures name nobody, so the address stands in.
func (x *exchange) caller() share.Holder {
	if x.grant == nil || x.grant.Blob == "" {
		return share.Address(x.r.RemoteAddr)
	}
	folder, _, _ := strings.Cut(x.grant.Blob, "/")
	return share.Device(folder)
}

// mayReplace reports whether the client may change a blob that there is, and not only make one.
func (x *exchange) mayReplace() bool { return x.grant == nil || x.grant.May("w", "o") }

// length is how long the body is; storage clients always say that.
func (x *exchange) length() (int64, error) {
	if x.r.ContentLength < 0 {
		return 0, &failure{411, "MissingContentLengthHeader", "Content-Length is missing"}
	}
	return x.r.ContentLength, nil
}
