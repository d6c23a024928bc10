package est

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

// Enroller registers a device and gets its first certificate.
type Enroller interface {
	// Enroll signs the applicant in with key, or with its certificate if key is empty. It fills in
	// the applicant's scope, and lists its own refusals. The error wraps ingest.ErrUnauthorized if
	// the credentials are wrong. It can also be an *enrollment.Failure, an *ingest.Throttled, or an
	// error of an issuance.Issuer.
	Enroll(ctx context.Context, a *ingest.Applicant, key string, csr []byte) (*issuance.Certificate, error)
}

// Options configure a Server. All fields are required unless their comment says otherwise.
type Options struct {
	Issuer   issuance.Issuer
	Enroller Enroller
	// ServerCAs returns the CAs of the server's certificate. The list may be empty.
	ServerCAs func() ([]*x509.Certificate, error)
	// Accepts is the IP filter for devices.
	Accepts func(netip.Addr) bool
	// Refused lists a refusal. It must not block.
	Refused func(ingest.Refusal)
	// Elapsed is a monotonic clock for the limits on wrong passwords.
	Elapsed    func() time.Duration
	Registerer prometheus.Registerer // nil registers nothing
}

// Server answers EST requests. It is an http.Handler for the HTTPS listener.
type Server struct {
	o        Options
	guesses  guesses
	requests *prometheus.CounterVec
}

// New returns a Server.
func New(o Options) *Server {
	s := &Server{o: o, guesses: newGuesses(o.Elapsed), requests: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_est_requests_total", Help: "EST requests, by operation and HTTP status.",
	}, []string{"operation", "status"})}
	s.requests.WithLabelValues("simpleenroll", "200")
	if o.Registerer != nil {
		o.Registerer.MustRegister(s.requests)
	}
	return s
}

const (
	prefix = "/.well-known/est/"
	// requestTime bounds a request, from reading its body to storing the certificate.
	requestTime = 30 * time.Second
)

// Handles reports whether a request is for a Server.
func Handles(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, prefix) || r.URL.Path+"/" == prefix
}

// operation is the last segment of a path, with its method and handler.
type operation struct {
	name, method string
	handle       func(*exchange) error
}

// operationOf returns the operation of a path. The hub has one CA for devices, so the optional label
// before the operation has no effect (RFC 7030, section 3.2.2).
func operationOf(path string) operation {
	name := strings.TrimPrefix(path, prefix)
	if _, afterLabel, ok := strings.Cut(name, "/"); ok {
		name = afterLabel
	}
	switch name {
	case "cacerts":
		return operation{name, http.MethodGet, (*exchange).caCertificates}
	case "csrattrs":
		return operation{name, http.MethodGet, (*exchange).attributes}
	case "simpleenroll":
		return operation{name, http.MethodPost, (*exchange).enroll}
	case "simplereenroll":
		return operation{name, http.MethodPost, (*exchange).reenroll}
	}
	return operation{name: "unknown"}
}

// exchange is one request in flight.
type exchange struct {
	*Server
	w      http.ResponseWriter
	r      *http.Request
	remote netip.AddrPort
	client string // as in ingest.Refusal; empty until the request has named a device
	status int    // of the response; 0 until it is sent
	// oneLine is set for a client that sends base64 without white space, and has no user agent. That is
	// the pki tool of strongSwan 5.9.8, which cannot read line breaks. OpenSSL needs them.
	oneLine bool
}

// ServeHTTP answers a request that Handles accepts.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTime)
	defer cancel()
	x, op := &exchange{Server: s, w: w, r: r.WithContext(ctx)}, operationOf(r.URL.Path)
	x.remote, _ = netip.ParseAddrPort(r.RemoteAddr) // an address that cannot be read is left out
	if err := x.serve(op); err != nil {
		x.fail(err)
	}
	s.requests.WithLabelValues(op.name, strconv.Itoa(x.status)).Inc()
}

func (x *exchange) serve(op operation) error {
	switch {
	case !x.o.Accepts(x.remote.Addr()):
		x.note("ip_filter", "the IP filter rejects the address; check the rules with gemello ipfilter list")
		return errUnauthorized
	case op.handle == nil:
		return &statusError{http.StatusNotFound, fmt.Sprintf("%.100q is not an EST operation of this hub; use cacerts, csrattrs, simpleenroll or simplereenroll", x.r.URL.Path)}
	case x.r.Method != op.method && (x.r.Method != http.MethodHead || op.method != http.MethodGet):
		x.w.Header().Set("Allow", op.method)
		return &statusError{http.StatusMethodNotAllowed, op.name + " requires the method " + op.method}
	}
	return op.handle(x)
}

// respond sends a whole response. Some EST clients cannot read a chunked body.
func (x *exchange) respond(status int, contentType string, body []byte) {
	h := x.w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("Cache-Control", "no-store")
	x.status = status
	x.w.WriteHeader(status)
	if x.oneLine {
		// That client also reads only twice, so the body must not be split between two TLS records.
		_ = http.NewResponseController(x.w).Flush() // if the client has gone, the write fails too
	}
	x.w.Write(body)
}

// sendCertificates sends a list of certificates. RFC 8951 drops the header Content-Transfer-Encoding,
// but clients that follow RFC 7030 require it.
func (x *exchange) sendCertificates(contentType string, list []*x509.Certificate) error {
	body, err := EncodeCertificates(list)
	if err != nil {
		return err
	}
	if x.oneLine {
		body = withoutSpace(body)
	}
	x.w.Header().Set("Content-Transfer-Encoding", "base64")
	x.respond(http.StatusOK, contentType, body)
	return nil
}
