package https

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/bodies"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// registrationRoute is a request to the provisioning service (azure-iot-wire 10.3).
type registrationRoute struct {
	scope, id string
	operation string // the operation that is polled
	method    string // the only method of the path
	label     string // in the metrics
}

// parseRegistrationPath reads a path of the form /SCOPE/registrations/ID/…, and reports whether it
// is one. The route's method is empty if the rest of the path is unknown.
//
// Any first segment counts as a scope, so that a wrong scope is refused like a wrong key. The
// exceptions are the words that begin other routes, in which "registrations" is an ordinary ID.
func parseRegistrationPath(escaped string) (r registrationRoute, ok bool) {
	p := device.PathSegments(escaped)
	if len(p) < 3 || !strings.EqualFold(p[1], "registrations") {
		return r, false
	}
	r.scope, r.id, r.label = ingest.Unescape(p[0]), ingest.Unescape(p[2]), "unknown"
	switch strings.ToLower(r.scope) {
	case "devices", "twins", "digitaltwins", "jobs", "configurations", "messages", "statistics",
		"enrollments", "enrollmentgroups", "registrations":
		return registrationRoute{}, false
	}
	switch {
	case len(p) == 3:
		r.method, r.label = http.MethodPost, "get_registration"
	case len(p) == 4 && strings.EqualFold(p[3], "register"):
		r.method, r.label = http.MethodPut, "register"
	case len(p) == 5 && strings.EqualFold(p[3], "operations"):
		r.method, r.label, r.operation = http.MethodGet, "poll_registration", ingest.Unescape(p[4])
	}
	return r, true
}

// HandlesRegistration reports whether a request is for Server.ServeRegistration.
func HandlesRegistration(r *http.Request) bool {
	_, ok := parseRegistrationPath(r.URL.EscapedPath())
	return ok
}

// ServeRegistration answers a request of a device to the provisioning service. Options.Registrar
// must be set. Every response has a JSON body.
func (s *Server) ServeRegistration(w http.ResponseWriter, r *http.Request) {
	start := s.clock()
	route, _ := parseRegistrationPath(r.URL.EscapedPath())
	res := s.answerRegistration(w, r, route)
	h := w.Header()
	h.Set("Content-Type", "application/json; charset=utf-8")
	h.Set("Content-Length", strconv.Itoa(len(res.Body)))
	if res.RetryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int((res.RetryAfter+time.Second-1)/time.Second)))
	}
	if res.Operation != "" {
		poll := url.URL{
			Scheme: "https", Host: r.Host, Path: "/" + route.scope + "/registrations/" + route.id + "/operations/" + res.Operation,
			RawQuery: "api-version=" + device.APIVersion(r.URL.Query()),
		}
		h.Set("Location", poll.String())
	}
	w.WriteHeader(res.Status)
	w.Write(res.Body)
	s.metrics.observe(route.label, res.Status, s.clock().Sub(start))
}

func (s *Server) answerRegistration(w http.ResponseWriter, r *http.Request, route registrationRoute) ingest.RegistrationResponse {
	switch {
	case route.method == "":
		return ingest.RegistrationError(404000, "The provisioning service has no such path.", s.clock())
	case r.Method != route.method:
		w.Header().Set("Allow", route.method)
		return ingest.RegistrationError(405000, "This path accepts only the method "+route.method+".", s.clock())
	case !device.KnownAPIVersion(device.APIVersion(r.URL.Query())):
		return ingest.RegistrationError(400001, "The api-version is missing or unknown. Add ?api-version=2019-03-31 to the URL.", s.clock())
	}
	a := &ingest.Applicant{Protocol: "https", Listener: "https", Scope: route.scope, ID: route.id, Token: r.Header.Get("Authorization")}
	a.Remote, _ = netip.ParseAddrPort(r.RemoteAddr) // an address that cannot be read is left out
	if r.TLS != nil {
		a.PeerCertificates = r.TLS.PeerCertificates
	}
	ctx, cancel := context.WithTimeout(r.Context(), s.limits.RequestTime)
	defer cancel()
	switch r.Method {
	case http.MethodGet:
		return s.registrar.Poll(ctx, a, route.operation)
	case http.MethodPost:
		return s.registrar.Lookup(ctx, a)
	}
	// A handler under test may have no connection.
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(s.limits.RequestTime))
	return s.register(ctx, a, r)
}

// maxDiscarded is how much more is read of a body that is too large. Many clients do not look
// at the response until they have sent the whole request.
const maxDiscarded = 8 << 20

// register reads the body and passes it to the registrar. A TPM authenticates with the body, so the
// body is read before the client is known. It therefore has a budget apart from that of telemetry.
func (s *Server) register(ctx context.Context, a *ingest.Applicant, r *http.Request) ingest.RegistrationResponse {
	meter := &connlimit.Meter{Pool: s.registrations, Holder: share.Address(r.RemoteAddr)}
	defer meter.Release()
	body, err := bodies.Read(ctx, r, ingest.MaxRegistrationBytes, meter)
	switch _, tooLarge := errors.AsType[*http.MaxBytesError](err); {
	case tooLarge:
		meter.Release()
		_, _ = io.CopyN(io.Discard, r.Body, maxDiscarded) // the response is the same if this fails
		return ingest.RegistrationTooLarge(s.clock())
	case isRefusal(err):
		res := ingest.RegistrationError(503000, "Too many large requests are in progress: "+err.Error()+".", s.clock())
		res.RetryAfter = retryAfter
		return res
	case err != nil:
		return ingest.RegistrationError(400004, "The request body is incomplete.", s.clock())
	}
	return s.registrar.Register(ctx, a, body)
}
