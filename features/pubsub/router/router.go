package router

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/loglimit"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/eventlog"
)

// ErrStopped is the error of a Router whose Run has returned.
var ErrStopped = errors.New("the MQTT broker is not running on this node; try again")

// Router is one node's part of the MQTT broker. The caller runs [Router.Run] once, and then calls
// [Router.Close].
//
// The order of locks is Router.mu, session.mu, and then whatever an Outlet takes.
type Router struct {
	o        Options
	metrics  *Metrics
	appender *eventlog.Appender
	pool     *share.Pool // of subscriptions
	cache    *cache
	ready    readyQueue
	ends     endQueries
	loaders  chan struct{} // has a token for each read of the log on behalf of subscribers
	warnings loglimit.Limiter
	sweeper  sweeper
	logBytes atomic.Int64
	round    atomic.Pointer[round] // that this node is running

	recordLists sync.Pool // of *[]eventlog.Record, which the appender copies
	idSets      sync.Pool // of *idSet

	running    context.Context // ends when Run returns
	stop       context.CancelFunc
	progressed atomic.Bool // a persistent session may have moved since the last Progress record

	tasksMu sync.Mutex // guards closed, and the start of tasks
	closed  bool
	tasks   sync.WaitGroup

	mu      sync.RWMutex // guards the following; Run holds it while it applies a batch
	state   *state.State
	moved   chan struct{}       // closed and replaced after each batch
	local   map[uint64]*session // by connection
	filters mqtttopic.Tree[subscriber]
	matched []*session // that have new messages in the current batch
	growth  growth
}

type subscriber struct {
	session *session
	sub     *state.Subscription
}

var (
	_ bus.Broker    = (*Router)(nil)
	_ bus.Publisher = (*Router)(nil)
)

// New returns a Router that passes on no message until Run is called.
func New(o Options) (*Router, error) {
	o.ensureDefaults()
	appender, err := o.Log.NewAppender(eventlog.AppenderOptions{
		MaxBytes: int(o.CacheBytes / 2), MaxRecords: int(o.CacheBytes / 512),
		// Only messages have a key. They may wait for the sync that also stores the device's telemetry.
		CanWait: func(r *eventlog.Record) bool { return len(r.Key) > 0 },
	})
	if err != nil {
		return nil, err
	}
	r := &Router{
		o: o, metrics: o.Metrics, appender: appender, state: o.State,
		pool:    o.Pools.New(share.Options{Name: "mqtt-subscriptions", What: "MQTT subscriptions", Bytes: true, Size: o.SubscriptionBytes, Largest: 64 << 10}),
		cache:   newCache(o.CacheBytes),
		loaders: make(chan struct{}, maxLoaders),
		moved:   make(chan struct{}), local: map[uint64]*session{},
	}
	r.SetLogBytes(o.LogBytes)
	r.recordLists.New = func() any { return new([]eventlog.Record) }
	r.idSets.New = func() any { return new(idSet) }
	r.ready.wake.L = &r.ready.mu
	r.ends.wanted = make(chan struct{}, 1)
	r.running, r.stop = context.WithCancel(context.Background())
	return r, nil
}

// Run follows the log until ctx ends, and then closes all connections. It returns an error only if the
// log does not have the state's position: eventlog.ErrOffsetOutOfRange or eventlog.ErrNoTopic.
func (r *Router) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wg.Go(r.deliverAll)
	}
	wg.Go(r.answerEndQueries)
	wg.Go(r.storeProgress)
	err := r.follow(ctx)
	r.stop()
	r.ready.close()
	wg.Wait()
	reason := ingest.ReasonShutdown
	if err != nil {
		reason = ingest.ReasonBusy
	}
	for _, s := range r.sessions() {
		s.out.Close(reason)
	}
	return err
}

// farewellTime is how long a Router that stops tries to store the ends of its connections.
const farewellTime = 2 * time.Second

// Close stores how far the remaining connections have come, and releases the Router's resources.
func (r *Router) Close() {
	r.stop()
	for _, s := range r.sessions() {
		s.Close(bus.Farewell{Reason: ingest.ReasonShutdown, Will: true, SessionExpiry: s.hello.SessionExpiry})
	}
	r.tasksMu.Lock()
	r.closed = true
	r.tasksMu.Unlock()
	giveUp := time.AfterFunc(farewellTime, r.appender.Close)
	r.tasks.Wait()
	if giveUp.Stop() {
		r.appender.Close()
	}
}

// spawn runs a task that Close waits for. It reports false if the Router is closed.
func (r *Router) spawn(task func()) bool {
	r.tasksMu.Lock()
	defer r.tasksMu.Unlock()
	if !r.closed {
		r.tasks.Go(task)
	}
	return !r.closed
}

func (r *Router) sessions() []*session {
	r.mu.RLock()
	defer r.mu.RUnlock()
	all := make([]*session, 0, len(r.local))
	for _, s := range r.local {
		all = append(all, s)
	}
	return all
}

// View calls read with the state. No message is passed on meanwhile, so read must be quick, and must not
// call the Router.
func (r *Router) View(read func(*state.State)) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	read(r.state)
}

// HasSession implements bus.Broker.
func (r *Router) HasSession(who bus.Principal) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.state.Session(state.KeyOf(who, "")) != nil
}

// Append writes records to the log, and returns when this node has applied them.
func (r *Router) Append(ctx context.Context, records ...state.Record) error {
	if r.running.Err() != nil {
		return ErrStopped
	}
	if err := r.write(ctx, records...); err != nil {
		return err
	}
	return r.CatchUp(ctx)
}

// upgradeRecords returns a state.Upgrade record if that is due, and otherwise none. mu must be held.
func (r *Router) upgradeRecords() []state.Record {
	if r.state.Upgraded() {
		return nil
	}
	return []state.Record{&state.Upgrade{}}
}

// write returns when records are durable.
func (r *Router) write(ctx context.Context, records ...state.Record) error {
	all := make([]eventlog.Record, len(records))
	for i, record := range records {
		all[i] = eventlog.Record{Topic: r.o.Topic.Name, Value: state.Encode(record)}
	}
	return r.appendAndWait(ctx, all)
}

func (r *Router) appendAndWait(ctx context.Context, all []eventlog.Record) error {
	done := make(chan error, 1)
	r.appender.AppendAll(ctx, all, func(err error) { done <- err })
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("cannot write to the MQTT broker's log: %w", ctx.Err())
	}
}

// warn logs a few lines per minute, because what fails for one client usually fails for all.
func (r *Router) warn(message string, args ...any) {
	if ok, suppressed := r.warnings.Allow(r.o.Now, 10); ok {
		r.o.Logger.Warn(message, append(args, "suppressed", suppressed)...)
	}
}
