package actors

import (
	"context"
	"log/slog"
	"math"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/queries"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/schemastore"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Cluster says where device actors live and carries messages to them; errors
// say that a bounded queue was full, or that the actor can't be reached.
type Cluster interface {
	Request(ctx context.Context, deviceID string, msg any) (any, error)
	Send(deviceID string, msg any) error
	// Notify is Send to an actor that is there; without one nothing happens.
	Notify(deviceID string, msg any) error
	// Retire ends the actors of a partition.
	Retire(partition int32)
	Stop(ctx context.Context) error
}

// ClusterNeeds are what a node gives to the place of its device actors.
type ClusterNeeds struct {
	Members    func() int                  // of the hub; nil: this process alone
	Partitions func(deviceID string) int32 // negative: not a device id
	Devices    func() *deviceactor.System  // for [deviceactor.Props]
	MaxActors  int                         // see Options.MaxActors
	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Options configure a Node. Log, Cluster, Hub and Data are required.
type Options struct {
	Log *eventlog.Log
	// Cluster makes the place of the device actors of this process.
	Cluster func(ClusterNeeds) (Cluster, error)
	// NewHubSettings are stored together with the ID of a new hub, and are ignored for an existing hub.
	NewHubSettings []settings.Entry
	// Peers joins the other processes of the hub; nil: there are none, and this one has all
	// partitions. Weight, Zone and Standbys are those of package placement then.
	Peers    func(PeerNeeds) (Peers, error)
	Weight   int
	Zone     string
	Standbys int

	// Sealer seals the registry passwords of edge deployments; nil: they are stored as they are.
	Sealer *credential.Sealer
	// SealWebhook is that of migration.Hub. It may be nil if no earlier release has run the hub.
	SealWebhook func(*settings.Settings, *devices.Webhook) error
	// Network connects to schema registries; nil: none can be used.
	Network schemastore.Network

	Hub  string // prefix of topics and transactional ids
	Data string // directory of the stores
	Node string // this node's name in checkpoints; empty: "node"

	Partitions   int32         // of the device log; 0: 8
	CommitEvery  time.Duration // 0: 500 ms
	CommitBytes  int           // effects that force a commit, shared by the cores of the node; 0: 32 MiB
	IdleTick     time.Duration // 0: 1 s
	Heartbeat    time.Duration // an idle owner commits this often; 0: never, the log has no other owner
	StateBudget  int64         // bytes of window state in memory on this node; 0: 256 MiB
	CacheBytes   int64         // block cache that all stores share; 0: 32 MiB
	FlushRecords int64         // input that a restart may have to replay; 0: 200,000 records a core

	// Trouble returns why the embedded log cannot store messages, or nil if it can. Trouble may be nil.
	Trouble func() error

	// DeviceLimit returns how many devices and modules may be connected to this node, given how many
	// are. It must not block. nil means no limit.
	DeviceLimit func(connected int) int
	// MaxActors is the number of device actors above which this node's partitions accept no new
	// sessions. Sessions that move here with their partition are always accepted. 0: the Cluster's default.
	MaxActors int

	// Compress has the cores of devices compress what they write, and the device log what
	// many devices send at a time: all of that repeats itself. Results of pipelines stay as any client reads them.
	Compress bool

	Appender eventlog.AppenderOptions // bounds of what is on its way into the device log
	Topics   eventlog.HubTopicOptions // retention of the hub's topics
	Reader   eventlog.ReaderOptions   // bounds of what is fetched ahead
	Memory   host.MemoryOptions       // bounds of all cores together

	Routing  devices.RoutingLimits // zero values: Azure's
	Commands device.CommandRules   // zero values: Azure's
	Webhooks routing.WebhookOptions
	Live     queries.LiveOptions // bounds of live queries

	JobHistory time.Duration // how long a job is kept after its end; 0: device.JobHistory

	ReleaseTimeout time.Duration // for the last commit at a stop; 0: 10 s

	// NewTerm is for a checker that has to find a broken guarantee; nil: Log.NewTerm.
	NewTerm host.NewTerm
	// PipelineDelay makes every pipelines core wait before each record, so that
	// a slow query can be seen to delay nothing else. For tests and benchmarks.
	PipelineDelay time.Duration

	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
	// Pools lists the limits that the node's callers share. It may be nil.
	Pools *share.Registry
	// OwnedTopics are the topics of features, which the node backs up.
	OwnedTopics []backup.OwnedTopic
	// GenericMQTT allows commands and method calls on MQTT topics other than Azure's.
	GenericMQTT bool
	// NoLatestValues keeps the latest values of devices off, whatever the hub's setting says.
	NoLatestValues bool
	// Clock reads the wall clock and the stamp that a record gets at that moment; nil: that
	// of Log.
	Clock func() (at, stamp time.Time)
}

// EnsureDefaults returns o with zero values replaced.
func (o Options) EnsureDefaults() Options {
	setDefault(&o.Node, "node")
	setDefault(&o.Partitions, 8)
	setDefault(&o.CommitEvery, 500*time.Millisecond)
	setDefault(&o.CommitBytes, 32<<20)
	setDefault(&o.IdleTick, time.Second)
	setDefault(&o.StateBudget, 256<<20)
	setDefault(&o.CacheBytes, 32<<20)
	setDefault(&o.FlushRecords, 200_000)
	setDefault(&o.Reader.MaxBytes, 4<<20)
	setDefault(&o.Reader.MaxPartitionBytes, 512<<10)
	o.Memory.EnsureDefaults()
	o.Commands = o.Commands.OrDefaults()
	setDefault(&o.JobHistory, device.JobHistory)
	setDefault(&o.ReleaseTimeout, 10*time.Second)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.DeviceLimit == nil {
		o.DeviceLimit = func(int) int { return math.MaxInt32 }
	}
	if o.Clock == nil {
		o.Clock = o.Log.Now
	}
	if o.NewTerm == nil {
		o.NewTerm = func(ctx context.Context, log *eventlog.Log, core string, t eventlog.TermOptions) (host.Producer, error) {
			return log.NewTerm(ctx, core, t)
		}
	}
	return o
}

// groupOptions returns the options of the group of hosts.
func (o *Options) groupOptions(topics eventlog.TopicNames, life string) host.GroupOptions {
	return host.GroupOptions{
		Log: o.Log, Topics: topics, Clock: o.Clock, NewTerm: o.NewTerm,
		Dir: o.coresDir(), Life: life, Partitions: o.Partitions,
		CommitEvery: o.CommitEvery, CommitBytes: o.CommitBytes, IdleTick: o.IdleTick, Heartbeat: o.Heartbeat,
		FlushRecords: o.FlushRecords, CacheBytes: o.CacheBytes, ReleaseTimeout: o.ReleaseTimeout, Compress: o.Compress,
		Reader: o.Reader, Memory: o.Memory, Logger: o.Logger, Registerer: o.Registerer,
	}
}

func (o *Options) coresDir() string { return filepath.Join(o.Data, "cores") }

func setDefault[T comparable](v *T, to T) {
	var zero T
	if *v == zero {
		*v = to
	}
}
