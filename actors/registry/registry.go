package registry

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// RequestTimeout bounds a request, also one whose caller set no deadline.
const RequestTimeout = 30 * time.Second

// Options configure a Registry. All but Registerer are required.
type Options struct {
	Group     *host.Group
	Feed      *host.Feed // of the device log
	Appender  *eventlog.Appender
	Hub       string
	Node      string
	Commands  device.CommandRules
	HeldBelow int64 // see devices.DevicesOptions
	Codec     *wire.Codec
	Requests  []RequestType // that other processes may send
	// Forward sends replies of a partition to the process that waits for them, and Alive
	// tells whether a process is there; nil: there is this one alone.
	Forward    func(process string, p int32, m any)
	Alive      func(process string) bool
	Twins      TwinHistory           // nil: the cores write no twin history
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
	// Orphaned, if not nil, is called for each device that stayed away after its process had died.
	Orphaned func(device.Ref)
	// Sealer seals the registry passwords of edge deployments; nil: they are stored as they are.
	Sealer *credential.Sealer
}

// Router says where messages of devices go.
type Router interface {
	// Plan is the one in force.
	Plan() *devices.RoutingPlan
	Topics() devices.RoutingTopics
	// Refused suspends the endpoint whose topic refuses records. It is false when the
	// topic belongs to no endpoint.
	Refused(*eventlog.SinkError) bool
}

// Watcher follows the changes in the cores. It is called on their goroutines and must not
// block.
type Watcher interface {
	// CoreStarted is called before a new core of the partition serves requests.
	CoreStarted(p int32, c *devices.Core)
	// CoreAdvanced is called after the core has applied records.
	CoreAdvanced(p int32, c *devices.Core)
}

// Registry sends requests to the cores of devices: it appends changes to the device log,
// and reads from the cores on their goroutines. Its methods are safe for concurrent use.
type Registry struct {
	// Set by New.
	options  Options
	group    *host.Group
	log      *eventlog.Log
	topics   eventlog.TopicNames
	logger   *slog.Logger
	appender *eventlog.Appender
	pending  *pendingRequests
	metrics  *metrics
	hosts    []*host.Host                                           // by partition of the device log
	orphans  []*orphanedSessions                                    // likewise
	serve    map[reflect.Type]func(*devices.Core, any) (any, error) // by type of request

	appendErr    atomic.Pointer[error] // of the newest append; nil when it succeeded
	feedbackNext atomic.Int32          // the partition that ReceiveFeedback asks first
	filesNext    atomic.Int32          // likewise of ReceiveFile
	sessionSeq   atomic.Uint64         // number of the newest session

	drivers         atomic.Pointer[Drivers]
	identityChanged atomic.Pointer[func(context.Context, device.Ref)]
	latestPeriod    atomic.Uint32 // the latest.Period that the cores should be in

	feedbackWaits, fileWaits *noticeWaits
	noticesReady             []noticesReady // by partition
	batches                  sync.Pool      // *recordSlices

	// Set by Run, before the cores run.
	router  Router
	watcher Watcher
	notify  func(partition.Notice) error
	ctx     context.Context // ends with the cores

	background sync.WaitGroup // goroutines that hooks have started
}

// New returns a registry whose cores do not run yet.
func New(o Options) *Registry {
	g := o.Group
	reg := &Registry{
		options: o, group: g, log: g.Log, topics: g.Topics, logger: g.Logger, appender: o.Appender,
		pending: newPendingRequests(g.Life), metrics: newMetrics(o.Registerer),
		serve: map[reflect.Type]func(*devices.Core, any) (any, error){},
	}
	for _, q := range o.Requests {
		reg.serve[q.of] = q.serve
	}
	for p := range g.Partitions {
		reg.hosts = append(reg.hosts, host.New(g, reg.devicesHost(p)))
		reg.noticesReady = append(reg.noticesReady, noticesReady{})
	}
	reg.feedbackWaits, reg.fileWaits = newNoticeWaits(reg, device.KindFeedback), newNoticeWaits(reg, device.KindFiles)
	return reg
}

// Run starts the cores, which run until ctx ends. notify sends a notice to the session of a
// device.
func (reg *Registry) Run(ctx context.Context, r Router, w Watcher, notify func(partition.Notice) error) {
	reg.ctx, reg.router, reg.watcher, reg.notify = ctx, r, w, notify
	for _, h := range reg.hosts {
		reg.group.Run(ctx, h)
	}
}

// ExpireRequests ends requests that get no reply in time, until ctx ends.
func (reg *Registry) ExpireRequests(ctx context.Context) error { return reg.pending.runExpiry(ctx) }

// Wait waits for the goroutines that hooks have started. It is called once the cores have
// ended.
func (reg *Registry) Wait() { reg.background.Wait() }

// RoutesChanged has all cores switch to the router's plan.
func (reg *Registry) RoutesChanged() {
	for _, h := range reg.hosts {
		h.Tell()
	}
}

// Runs reports whether the core of a partition runs in this process.
func (reg *Registry) Runs(p int32) bool { return reg.hosts[p].Status().State == "running" }

// MayAnswer is [host.Host.MayAnswer] of the core of a partition.
func (reg *Registry) MayAnswer(p int32) bool { return reg.hosts[p].MayAnswer() }

// CoreName names the core of a partition on topics that it shares with others.
func (reg *Registry) CoreName(p int32) string { return reg.hosts[p].Name }

// CountRefused counts a request that met a full queue.
func (reg *Registry) CountRefused() { reg.metrics.busy.Inc() }

// Partitions is how many partitions the device log has.
func (reg *Registry) Partitions() int32 { return int32(len(reg.hosts)) }

// PartitionOf is the partition of a device id, negative for an invalid id.
func (reg *Registry) PartitionOf(deviceID string) int32 {
	if deviceID == "" {
		return -1
	}
	return eventlog.Partition([]byte(deviceID), reg.Partitions())
}

// KeyIn returns a key that begins with a prefix and is hashed to partition p. Records for
// all devices of a partition need one.
func (reg *Registry) KeyIn(prefix string, p int32) string { return KeyIn(prefix, p, reg.Partitions()) }

// KeyIn is [Registry.KeyIn] for a device log with the given number of partitions.
func KeyIn(prefix string, p, partitions int32) string {
	for i := 0; ; i++ {
		if k := fmt.Sprintf("%s/%d", prefix, i); eventlog.Partition([]byte(k), partitions) == p {
			return k
		}
	}
}

// Do runs fn on the goroutine of a core that runs in this process.
func (reg *Registry) Do(ctx context.Context, p int32, fn func(*devices.Core)) error {
	return reg.hosts[p].Do(ctx, func(c host.Core) { fn(c.(*devicesCore).Core) })
}

// AppliedUpTo returns the offset after the last record that the core of a partition has applied.
func (reg *Registry) AppliedUpTo(ctx context.Context, p int32) (int64, error) {
	return Ask(ctx, reg, p, getPosition{})
}

// Bounds of the pause of Await between two reads of a core's position.
const (
	minAwaitPoll = time.Millisecond
	maxAwaitPoll = 50 * time.Millisecond
)

// Await returns when the cores have applied the log up to the positions, or with
// device.ErrUnavailable when ctx ends first.
func (reg *Registry) Await(ctx context.Context, positions []device.LogPosition) error {
	for _, want := range positions {
		if want.Partition < 0 || want.Partition >= reg.Partitions() {
			return fmt.Errorf("%w: partition %d does not exist; the hub has %d partitions", device.ErrArgument, want.Partition, reg.Partitions())
		}
		poll := pause.Backoff{First: minAwaitPoll, Max: maxAwaitPoll}
		for {
			at, err := Ask(ctx, reg, want.Partition, getPosition{})
			if err == nil && at >= want.Next {
				break
			}
			if !poll.Wait(ctx) {
				return fmt.Errorf("the latest device changes are not visible yet: timed out waiting for partition %d to catch up from offset %d to offset %d: %w", want.Partition, at, want.Next, device.ErrUnavailable)
			}
		}
	}
	return nil
}

// AwaitCommits returns when the cores have committed all that they have applied so far.
func (reg *Registry) AwaitCommits(ctx context.Context) error {
	positions, err := AskAll(ctx, reg, getPosition{})
	if err != nil {
		return err
	}

	for p, applied := range positions {
		if err := reg.hosts[p].AwaitCommitted(ctx, applied); err != nil {
			return err
		}
	}
	return nil
}

// IntakeError returns why appends to the log fail, nil while they succeed.
func (reg *Registry) IntakeError() error {
	if err := reg.appendErr.Load(); err != nil {
		return *err
	}
	return nil
}
