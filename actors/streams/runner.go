package streams

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/actors/streams/metrics"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// Options configure a Runner. All but Delay and Registerer are required.
type Options struct {
	Feed *host.Feed
	// Routing returns the node's routing.
	Routing func() *devices.RoutingPlan
	// DeletedSince is that of the registry.
	DeletedSince func(ctx context.Context, id string, at device.LogPosition) (bool, error)
	// StateBudget is how many bytes of window state are held in memory.
	StateBudget int64
	// CorrectClock reports whether the log refused a row because the node's clock for
	// timestamps was wrong, and corrects that clock.
	CorrectClock func(context.Context, *eventlog.SinkError) bool
	// Delay makes every core wait before each record, so that a slow query can be seen
	// to delay nothing else.
	Delay time.Duration

	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// Runner runs the pipelines of the settings on this node. Its methods are safe for
// concurrent use, but for Reconcile, which one goroutine calls.
type Runner struct {
	// Set by New.
	Options
	catalog.Env
	catalog    *catalog.Catalog
	growth     *growth.Planner
	budget     *windows.Budget
	metrics    *metrics.Metrics
	demand     demand
	awaited    awaitedEnds
	beginnings beginnings
	ctx        context.Context // ends when hosts must stop

	compressors sync.Pool // see remarkWeeks.encode

	reconciled atomic.Uint64                 // version of the settings that the sources have been given
	warned     map[pipelines.Definition]bool // whose warnings were logged; only Reconcile uses it
	noticed    map[string]settings.Width     // by topic: see noticeGrowth; only Reconcile uses it

	chains      atomic.Pointer[chains]
	chainsFound chan struct{}            // wakes FollowChains
	published   lockedMap[string, int64] // by topic: see NotePublished

	mu          sync.Mutex                        // guards the following; nothing blocks while it is held
	sources     map[string]*source                // running pipelines by input topic
	wanted      map[string][]pipelines.Definition // the runs that Reconcile gives to each source
	setupErrors map[string]string                 // why pipelines can't run, by name
	stopped     bool                              // no more cores start
}

// New returns a runner whose cores end with ctx.
func New(ctx context.Context, cat *catalog.Catalog, o Options) *Runner {
	rn := &Runner{
		Options:     o,
		Env:         cat.Env,
		catalog:     cat,
		growth:      growth.NewPlanner(cat),
		budget:      windows.NewBudget(o.StateBudget),
		metrics:     metrics.New(o.Registerer, cat.Group.Now),
		ctx:         ctx,
		noticed:     map[string]settings.Width{},
		chainsFound: make(chan struct{}, 1),
		sources:     map[string]*source{},
		setupErrors: map[string]string{},
	}
	rn.chains.Store(&chains{replaced: make(chan struct{})})
	return rn
}

// Close prevents that more cores start: nobody would wait for their end.
func (rn *Runner) Close() {
	rn.mu.Lock()
	rn.stopped = true
	rn.mu.Unlock()
}

// ForgetMetrics drops the series of a deleted pipeline at once, before the next Reconcile would.
func (rn *Runner) ForgetMetrics(name string) { rn.metrics.Forget(name) }
