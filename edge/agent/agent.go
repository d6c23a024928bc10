package agent

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/edge/builtin"
)

// Client is the session of a system module. *builtin.Client implements it.
type Client interface {
	Run(ctx context.Context)
	Twin(ctx context.Context) (builtin.Twin, error)
	NextDesired(ctx context.Context, seen builtin.Twin) (builtin.Twin, error)
	PatchReported(ctx context.Context, patch []byte) error
}

// Hub is the parent hub.
type Hub interface {
	// DesiredVersion returns the $version of the desired properties that one of the gateway's
	// modules has on the hub. It waits while the gateway is offline.
	DesiredVersion(ctx context.Context, module string) (int64, error)
}

// Identities keeps the identities of the gateway's modules. *children.Hub implements it.
type Identities interface {
	// EnsureModules names all modules that need an identity, and creates the identities that are
	// missing on the hub and on the gateway. It needs the hub only if an identity is missing.
	EnsureModules(ctx context.Context, ids []string) error
	// RefreshModules is EnsureModules, but always asks the hub, and stores the modules' current twins.
	RefreshModules(ctx context.Context, ids []string) error
	// PruneModules deletes the identities that the gateway manages, except those in keep.
	PruneModules(ctx context.Context, keep []string) error
	// ModulesChanged returns a channel that is closed when an identity of a module changes.
	ModulesChanged() <-chan struct{}
	ModuleKey(ctx context.Context, id string) (generationID string, key credential.Key, err error)
}

// Sockets serves the workload API to modules. *workload.Server implements it.
type Sockets interface {
	Open(module string) (path string, err error)
	Keep(modules []string) error
}

// Options configure an Agent. All fields are required unless their comment gives a zero value.
type Options struct {
	DeviceID        string
	HubHostname     string
	GatewayHostname string
	Version         string // of the program

	// File keeps the last good deployment, sealed with Sealer. Its directory must exist.
	File   string
	Sealer *credential.Sealer

	// Connect returns the client of a system module. methods is nil if the module has none.
	Connect    func(module string, methods builtin.Handler) Client
	Hub        Hub
	Identities Identities
	Sockets    Sockets
	Drivers    map[manifest.Type]driver.Driver
	// Allow is the value of edge.allow. The agent reports it, so that the hub can check a deployment.
	Allow []string
	// CompileRoutes checks routes without side effects, and returns a function that switches to
	// them. nil stands for the routes of a gateway without a deployment.
	CompileRoutes func(*manifest.Hub) (apply func(context.Context) error, err error)
	// Applied is called with the names of the modules when the newest deployment runs and is saved, also
	// after a restart. It is not called while the newest deployment fails. It may be nil.
	Applied func(modules []string)

	// Connections lists the gateway's clients, and Store describes the messages for the hub. Each
	// also returns a channel that is closed at the next change.
	Connections func() ([]Connection, <-chan struct{})
	Store       func() (Store, <-chan struct{})

	Now     func() time.Time      // nil: time.Now
	Logger  *slog.Logger          // nil discards
	Metrics prometheus.Registerer // nil registers nothing
}

// Agent applies deployments and supervises modules.
type Agent struct {
	o          Options
	started    time.Time
	events     *events
	metrics    *metrics
	supervisor *supervisor
	agent, hub *half
	readsLogs  chan struct{} // holds a token while GetModuleLogs runs, which bounds its memory

	// desiredChanged fires when either twin has new desired properties, and statusChanged when
	// there may be something new to report.
	desiredChanged, statusChanged signal

	// Only the deploy loop uses the following.
	saved     documents         // what the file holds
	attempted documents         // the last pair that the hub has confirmed, even if its attempt was superseded
	unused    []manifest.Module // modules that may have left something behind since the last cleanup
	unpruned  bool              // the hub may still have the identity of a dropped module

	mu       sync.Mutex // guards the following, and the mutable fields of both halves
	current  deployment // what runs; only the deploy loop writes it
	activity string     // what the deploy loop is doing or waiting for
}

// half is one of the two system modules, each of which has half of a deployment in its twin.
type half struct {
	id     string
	client Client

	desired []byte  // nil until the twin has been read
	outcome Outcome // of the last attempt; at first, what an earlier run of the gateway reported
}

// New returns an agent that does nothing until Run is called.
func New(o Options) *Agent {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	a := &Agent{o: o, started: o.Now(), readsLogs: make(chan struct{}, 1), metrics: newMetrics(o.Metrics)}
	a.events = &events{logger: o.Logger, now: o.Now}
	a.supervisor = &supervisor{o: &a.o, events: a.events, metrics: a.metrics, changed: &a.statusChanged, runs: map[string]*run{}}
	a.agent = &half{id: manifest.AgentID, client: o.Connect(manifest.AgentID, a.method)}
	a.hub = &half{id: manifest.HubID, client: o.Connect(manifest.HubID, nil)}
	return a
}

// Run starts the last good deployment and then follows the twins. When ctx ends, Run stops the
// modules and returns.
func (a *Agent) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, h := range []*half{a.agent, a.hub} {
		all.Go(func() { h.client.Run(ctx) })
		all.Go(func() { a.follow(ctx, h) })
	}
	identitiesChanged := a.o.Identities.ModulesChanged()
	// Reports wait for the restore, or they would first claim that there are no modules.
	a.restore(ctx)
	all.Go(func() { a.supervisor.followIdentities(ctx, identitiesChanged) })
	all.Go(func() { a.supervisor.run(ctx) })
	all.Go(func() { a.report(ctx, a.agent, a.agentDocument) })
	all.Go(func() { a.report(ctx, a.hub, a.hubDocument) })
	a.deployAll(ctx)
}

// follow keeps the desired properties of a system module current.
func (a *Agent) follow(ctx context.Context, h *half) {
	var twin builtin.Twin
	for {
		var err error
		if twin, err = h.client.NextDesired(ctx, twin); err != nil {
			return
		}
		a.mu.Lock()
		if h.desired == nil {
			h.outcome = reportedOutcome(twin.Reported)
		}
		h.desired = append([]byte{}, twin.Desired...)
		a.desiredChanged.fire()
		a.mu.Unlock()
		a.statusChanged.fire()
	}
}

// signal wakes any number of goroutines. A waiter calls next before it reads the state that the
// signal stands for, so it cannot miss a change. The zero value is ready for use.
type signal struct {
	mu sync.Mutex
	c  chan struct{}
}

func (s *signal) next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.c == nil {
		s.c = make(chan struct{})
	}
	return s.c
}

func (s *signal) fire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.c != nil {
		close(s.c)
		s.c = nil
	}
}
