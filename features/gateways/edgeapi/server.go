package edgeapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/edgewire"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/share"
)

const (
	maxBody = 32 << 10
	// maxPerGateway and maxWorking bound the requests in flight, and so the memory of their responses.
	maxPerGateway = 8
	maxWorking    = 16
)

// Options configure a Server. Node, Hub and File are required.
type Options struct {
	Node *actors.Node
	Hub  *admission.Hub
	// File returns a deployment's file, or an error that wraps device.ErrNoObject.
	File func(ctx context.Context, edgeDeviceID, sha256 string) (io.Reader, error)
	// Refused is told of gateways and children that are refused; nil: nobody is. It must not block.
	Refused    func(ingest.Refusal)
	Pools      *share.Registry       // lists the shared limits; may be nil
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
	Now        func() time.Time      // nil is time.Now
}

// Server answers the requests of gateways.
type Server struct {
	o       Options
	surface rest.Surface
	working *share.Pool

	mu       sync.Mutex     // guards inFlight
	inFlight map[string]int // by gateway
}

// New returns a Server.
func New(o Options) (*Server, error) {
	metrics, err := rest.NewMetrics(o.Registerer, "edge")
	if err != nil {
		return nil, err
	}
	return &Server{o: o, surface: rest.NewSurface(o.Logger, metrics, o.Now, nil, 0, nil),
		working: o.Pools.New(share.Options{Name: "gateway-responses", What: "responses that are being prepared for gateways", Size: maxWorking}), inFlight: map[string]int{}}, nil
}

// route is one operation.
type route struct {
	operation, method string
	handle            handler
}

type handler func(*Server, context.Context, *rest.Call, *admission.Edge) error

func routeOf(r *http.Request) (route, bool) {
	p := device.PathSegments(r.URL.EscapedPath())
	word := func(i int, w string) bool { return strings.EqualFold(ingest.Unescape(p[i]), w) }
	ofHubModule := len(p) == 5 && word(2, "modules") && word(3, edgewire.HubModule)
	switch {
	case len(p) < 3 || !word(0, "devices"):
	case ofHubModule && word(4, edgewire.ScopeRoute):
		return route{"scope", http.MethodPost, withJSON((*Server).scope)}, true
	case ofHubModule && word(4, edgewire.IdentityRoute):
		return route{"identity", http.MethodPost, withJSON((*Server).identity)}, true
	case len(p) == 3 && word(2, edgewire.ModulesRoute):
		return route{"modules", http.MethodPut, withJSON((*Server).modules)}, true
	case len(p) == 3 && word(2, edgewire.CertificateUseRoute):
		return route{"certificate_use", http.MethodPost, withJSON((*Server).certificateUse)}, true
	case len(p) == 4 && word(2, edgewire.FilesRoute):
		return route{"file", http.MethodGet, (*Server).file}, true
	}
	return route{}, false
}

// Handles reports whether a request is for one of the routes.
func Handles(r *http.Request) bool {
	_, ok := routeOf(r)
	return ok
}

// ServeHTTP answers one request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := s.surface.NewCall(w, r)
	s.surface.Answer(c, s.serve, func(f rest.Failure, message string) []byte { return f.Shape1(message, c.RequestID, s.surface.Now()) })
}

func (s *Server) serve(ctx context.Context, c *rest.Call) error {
	route, ok := routeOf(c.R)
	if !ok {
		return rest.ErrRoute
	}
	c.Operation = route.operation
	if c.R.Method != route.method {
		c.W.Header().Set("Allow", route.method)
		return fmt.Errorf("%w: use %s", rest.ErrMethod, route.method)
	}
	edge, err := s.admit(ctx, c)
	if err != nil {
		return err
	}
	if !s.enter(edge.ID) {
		return fmt.Errorf("%w: gateway %s already has %d requests in flight; try again later", device.ErrBusy, edge.ID, maxPerGateway)
	}
	defer s.leave(edge.ID)
	if err := connlimit.Identify(ctx, share.Device(edge.ID)); err != nil {
		return busy(err)
	}
	return route.handle(s, ctx, c, edge)
}

func (s *Server) admit(ctx context.Context, c *rest.Call) (*admission.Edge, error) {
	edge, err := s.o.Hub.AdmitEdge(c.R.WithContext(ctx), c.Path[1])
	if errors.Is(err, ingest.ErrUnauthorized) {
		s.refuse(c, device.Ref{Device: c.Path[1]}, err)
		if errors.Is(err, admission.ErrNotEdge) {
			return nil, refusal(http.StatusForbidden, edgewire.NotEdgeCode, c.Path[1]+" is not an edge device")
		}
		return nil, s.surface.Deny("credentials")
	}
	c.Audit.Actor, c.Audit.Credential = "device:"+c.Path[1], "token"
	return edge, err
}

// refuse lists a client in gemello refusals.
func (s *Server) refuse(c *rest.Call, client device.Ref, err error) {
	if s.o.Refused == nil {
		return
	}
	remote, _ := netip.ParseAddrPort(c.R.RemoteAddr) // shown as unknown
	s.o.Refused(ingest.Refusal{Listener: "https", Client: printable.Text(fmt.Sprintf("%.260s", client)), Remote: remote, Cause: "credentials", Err: err})
}

func refusal(status int, name, text string) error {
	return &rest.Refusal{Failure: rest.Failure{Status: status, Number: status * 1000, Name: name, Text: text}}
}

func (s *Server) enter(gateway string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inFlight[gateway] == maxPerGateway {
		return false
	}
	s.inFlight[gateway]++
	return true
}

func (s *Server) leave(gateway string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inFlight[gateway]--; s.inFlight[gateway] == 0 {
		delete(s.inFlight, gateway)
	}
}

// work waits until the node has room for work that takes memory. After a restart of the hub, all
// gateways read their scopes at once. Work must not include waiting for the client.
func (s *Server) work(ctx context.Context, e *admission.Edge) (done func(), err error) {
	lease, err := s.working.Wait(ctx, share.Device(e.ID), 1)
	if err != nil {
		return nil, busy(err)
	}
	return lease.Release, nil
}

// busy turns the refusal of a pool into the error after which gateways try again.
func busy(refused error) error { return fmt.Errorf("%w: %s", device.ErrBusy, refused.Error()) }
