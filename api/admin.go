package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/openapi"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/profiles"
	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// AdminOptions says what an Admin works with. Parties that are nil are answered
// with 501.
type AdminOptions struct {
	// Token is the bearer token of all of /api/v1, at least 16 characters.
	Token string
	// Users stores the users and the console's sign-ins. If it is nil, only Token is accepted.
	Users access.Store
	// SignOn lets people sign in through an identity provider. It may be nil.
	SignOn *access.SignOn
	// Groups finds the devices of limited users. If it is nil, those users can reach no device.
	Groups group.Finder
	// GroupDevices lists and counts the devices of a group.
	GroupDevices GroupDevices
	// Tags protects tags from limited users. If it is nil, those users can change no tag.
	Tags TagGuard
	// UserWarnings implements [access.Options.Warnings]. It may be nil.
	UserWarnings func(context.Context, users.User) []string
	// AlarmTopic returns the name of the topic of alarm events, which limited users cannot read. It may be nil.
	AlarmTopic func() string
	// Hosts are the names and addresses, without port, that a Host header may
	// carry; others are refused, which stops web pages that point a name of
	// theirs at this node.
	Hosts []string
	// Hostnames are the hub's names; the first is HostName of connection strings.
	Hostnames []string
	// HubName is the prefix of the hub's own topics, which not every user may read.
	HubName string

	Hub       Hub
	Moves     Moves
	Methods   Methods
	Commands  Commands
	Jobs      Jobs
	GroupJobs GroupJobs
	// Configurations manages desired properties of many devices.
	Configurations Configurations
	Backups        Backups
	Histories      Histories
	Verdicts       Verdicts
	Policies       Policies
	Queries        Queries
	Live           LiveQueries
	Latest         LatestValues
	Writable       WritableFields // may be nil
	Indexes        Indexes
	Sealer         *credential.Sealer
	Pipelines      pipelineapi.Pipelines
	Schemas        SchemaRegistries
	ActorStates    pipelineapi.ActorStates
	References     pipelineapi.References
	Topics         Topics
	Exports        export.Exporter
	Doubts         Doubts // nil if no table has doubtful windows
	Health         Health
	Status         NodeStatus
	Cluster        Cluster
	Roster         Roster
	Authority      Authority
	// Drain has the node hand over what it does, and end. It returns at once.
	Drain   func()
	Metrics http.Handler // of /metrics
	// OpenMetrics serves /metrics without a token, which is for a listener on loopback.
	OpenMetrics bool
	Console     http.Handler // of all paths that are not the API's
	// PolicyStore manages what Policies finds.
	PolicyStore  PolicyStore
	Routing      Routing
	TopicManager topicapi.Manager
	Resources    resourceapi.Catalog
	IPFilters    IPFilters
	Files        Files
	Figures      Figures
	Refusals     Refusals
	Peers        nodecall.Peers // nil: there are no other nodes
	// AuditTopic is the device log, of which the audit trail is a view.
	AuditTopic string
	// Node is the name of this node.
	Node string
	// Pools lists the limits that the node's callers share, to which the Admin adds its own. It may be nil.
	Pools *share.Registry

	// Routes returns the routes of the node's features. NewAdmin calls it once, and the handlers may
	// keep the Admin for [Admin.Permit] and [Admin.Endless]. It may be nil.
	Routes func(*Admin) []rest.Route
	// Revoked is [NonAdminHub.Revoked].
	Revoked func(ctx context.Context, deviceID string) (bool, error)
	// KeySource describes what could give a device its keys later, such as "the enrollment serial". It
	// returns empty text if nothing could. It may be nil.
	KeySource func(ctx context.Context, deviceID string) (string, error)
	// SensorGateways finds the gateways that a limited user must not use. It may be nil.
	SensorGateways group.Gateways
	// SensorMoves adds the assignments of sensors to exports and imports. It may be nil.
	SensorMoves SensorMoves
	// IsGateway is true if the node is an edge gateway.
	IsGateway bool

	// Stopping is closed when the node stops. Answers without an end, for which an orderly
	// shutdown would wait, end then. nil: never.
	Stopping <-chan struct{}

	Now        func() time.Time      // nil: time.Now
	Random     io.Reader             // nil: crypto/rand; used from many goroutines
	Timeout    time.Duration         // of one call on the hub; zero: 30 s
	Trouble    func() error          // why the node can't write, nil while it can; nil: not known
	Logger     *slog.Logger          // nil: discard
	Registerer prometheus.Registerer // nil: metrics are not exposed
}

// minToken keeps tokens out of reach of guessing.
const minToken = 16

// Admin answers the node's own interface. It is an http.Handler for the admin
// listener.
type Admin struct {
	rest.Surface
	o     AdminOptions
	pools adminPools
	mover *Mover
	open  openCalls

	statusCalls statusCalls

	gate    *access.Gate
	origins *http.CrossOriginProtection // against pages of others

	routes   []adminRoute             // of /api/v1
	topicOf  map[string]func() string // rest.Route.Topic of the features' operations, by name
	groupOf  map[string]rest.GroupUse // by the operation's name
	hubOnly  map[string]bool          // names of the features' operations that an edge gateway refuses
	document []byte                   // openapi.json
	probes   map[string]http.Handler  // by the only segment of their path
}

// NewAdmin checks the options and returns the handler.
func NewAdmin(o AdminOptions) (*Admin, error) {
	switch {
	case len(o.Token) < minToken:
		return nil, fmt.Errorf("the admin token has %d characters; at least %d are required", len(o.Token), minToken)
	case len(o.Hosts) == 0:
		return nil, errors.New("the admin API requires at least one host name, or it would reject every request")
	case o.Hub != nil && (o.Sealer == nil || o.Policies == nil):
		return nil, errors.New("internal error: the admin API was created with AdminOptions.Hub, but without Sealer or Policies")
	}
	m, err := rest.NewMetrics(o.Registerer, "admin")
	if err != nil {
		return nil, fmt.Errorf("cannot register the admin API's metrics: %w", err)
	}
	document, err := openapi.Document()
	if err != nil {
		return nil, fmt.Errorf("cannot load the OpenAPI description of the admin API: %w", err)
	}
	a := &Admin{
		origins:  http.NewCrossOriginProtection(),
		Surface:  rest.NewSurface(o.Logger, m, o.Now, o.Random, o.Timeout, o.Trouble),
		o:        o,
		pools:    newAdminPools(o.Pools),
		document: document,
	}
	a.mover = NewMover(MoverOptions{Hub: o.Hub, Moves: o.Moves, Sensors: o.SensorMoves, Sealer: o.Sealer, Random: a.Random, Trouble: o.Trouble})
	a.gate, err = access.New(access.Options{
		Surface: &a.Surface, Token: o.Token, Hub: o.HubName, Store: o.Users, SignOn: o.SignOn, Operations: a.operationsOf, Warnings: o.UserWarnings,
		Registerer: o.Registerer,
	})
	if err != nil {
		return nil, fmt.Errorf("api: %w", err)
	}
	var added []rest.Route
	if o.Routes != nil {
		added = o.Routes(a)
	}
	mounted := slices.Concat(a.gate.Routes(), a.mountedRoutes(), a.o.Resources.Routes(), added)
	for i, route := range mounted {
		if route.Edits {
			mounted[i].Handle = a.o.Resources.Edit(route.Handle)
		}
	}
	a.topicOf, a.groupOf = routeTopics(added), groupUses(mounted)
	a.routes, a.hubOnly, a.probes = a.allRoutes(mounted), hubOnlyNames(added), a.allProbes()
	return a, nil
}

// ServeHTTP answers one request.
func (a *Admin) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	c := a.NewCall(w, r)
	if err := a.comesFromHere(r); err != nil {
		a.Answer(c, func(context.Context, *rest.Call) error { return err }, a.render(c))
		return
	}
	if probe := a.probes[strings.ToLower(c.Path[0])]; probe != nil && len(c.Path) == 1 {
		probe.ServeHTTP(w, r)
		return
	}
	switch {
	case c.Word(0, "metrics") && len(c.Path) == 1 && a.o.Metrics != nil:
		a.Answer(c, a.serveMetrics, a.render(c))
	case c.Word(0, "api"):
		h.Set(headerLevel, apiLevel)
		a.Answer(c, a.serve, a.render(c))
	case profiles.Matches(c):
		a.Answer(c, a.serveProfile, a.render(c))
	case a.o.SignOn != nil && a.o.SignOn.Handles(r):
		a.Answer(c, func(ctx context.Context, c *rest.Call) error { return a.o.SignOn.Serve(ctx, a.gate, c) }, a.render(c))
	case a.o.Console != nil:
		clear(h) // the pages have headers of their own
		a.o.Console.ServeHTTP(w, r)
	default:
		a.Answer(c, func(context.Context, *rest.Call) error { return rest.ErrRoute }, a.render(c))
	}
}

// comesFromHere refuses requests that a page of somebody else's has a browser send: those
// to a name that is none of the node's, and those that could change something. Programs send
// no Origin, and are not meant.
func (a *Admin) comesFromHere(r *http.Request) error {
	if !a.ownHost(r.Host) {
		return rest.ErrHost
	}
	if a.origins.Check(r) != nil {
		a.Metrics.Denied.WithLabelValues("origin").Inc()
		return fmt.Errorf("%w: cross-origin requests cannot make changes; open the console at the node's own address, or omit the Origin header", rest.ErrForbidden)
	}
	return nil
}

func (a *Admin) render(c *rest.Call) func(rest.Failure, string) []byte {
	return func(f rest.Failure, message string) []byte { return f.AdminShape(message, c.RequestID) }
}

func (a *Admin) ownHost(host string) bool {
	name := host
	if h, port, err := net.SplitHostPort(host); err == nil {
		if _, err := strconv.ParseUint(port, 10, 16); err != nil {
			return false
		}
		name = h
	}
	name = strings.Trim(name, "[]")
	for _, h := range a.o.Hosts {
		if strings.EqualFold(name, h) {
			return true
		}
	}
	return false
}

// Run ends the requests of deleted users and ended sessions, and shares the sign-ins with the other
// nodes, until ctx ends.
func (a *Admin) Run(ctx context.Context) { a.gate.Run(ctx) }

func (a *Admin) serve(ctx context.Context, c *rest.Call) error {
	if handle := a.gate.WithoutCredential(c); handle != nil {
		return handle(ctx, c)
	}
	ctx, leave, err := a.gate.Admit(ctx, c)
	if err != nil {
		return err
	}
	defer leave()
	c.User = a.withAlarmTopics(c.User)
	if err := setGroup(c); err != nil {
		return err
	}
	caller := HolderOf(c.User)
	if err := connlimit.Identify(ctx, caller); err != nil {
		return err
	}
	ctx = c.ChargeTo(ctx, caller, a.pools.bodies)
	defer c.ReleaseBodies()
	if err := a.dispatch(ctx, c); err != nil {
		return cmp.Or(access.Revoked(c), WithoutHints(c.User, err))
	}
	return nil
}

// dispatch finds the operation of an authenticated request, checks its right and calls it.
func (a *Admin) dispatch(ctx context.Context, c *rest.Call) error {
	if !c.Word(1, "v1") || len(c.Path) < 3 {
		return rest.ErrRoute
	}
	route := a.route(c.Path[2:])
	if route == nil {
		return rest.ErrRoute
	}
	o, ok := route.methods[c.R.Method]
	if !ok {
		return fmt.Errorf("%w: %.16q", rest.ErrMethod, c.R.Method)
	}
	c.Operation = o.name
	if err := a.permitRoute(c, route, o, c.Path[2:]); err != nil {
		return err
	}
	if a.onlyOnHub(route, o) {
		return errOnlyOnHub
	} else if route.missing {
		return rest.ErrNotYet
	}
	if err := await(ctx, c, a.o.Queries); err != nil {
		return err
	}
	place, err := a.pools.admit(ctx, c)
	if err != nil {
		return err
	}
	defer place.Release()
	return a.handleInGroup(ctx, c, route, o)
}

func (a *Admin) status(ctx context.Context, c *rest.Call) error {
	s, err := a.o.Status.Status(ctx)
	if err == nil && c.Group != nil {
		s = a.statusOfGroup(ctx, c.Group, &s)
	}
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(s))
}
