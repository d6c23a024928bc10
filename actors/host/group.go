package host

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/store"
)

// GroupOptions say how the cores of a node run. All but Registerer are required.
type GroupOptions struct {
	Log    *eventlog.Log
	Topics eventlog.TopicNames
	// Clock reads the wall clock and the stamp that a record gets at that moment.
	Clock   func() (at, stamp time.Time)
	NewTerm NewTerm

	Dir        string // of the stores
	Life       string // this process among those of the same node name, which [NewLife] made
	Partitions int32  // of the device log

	CommitEvery    time.Duration
	CommitBytes    int // effects that force a commit, shared by the cores
	IdleTick       time.Duration
	Heartbeat      time.Duration // an idle owner commits this often; 0: never, the log has no other owner
	FlushRecords   int64         // input that a restart may have to replay
	CacheBytes     int64         // block cache that all stores share
	ReleaseTimeout time.Duration // for the last commit at a stop
	Compress       bool          // what cores of devices write
	Reader         eventlog.ReaderOptions
	Memory         MemoryOptions
	Snapshots      SnapshotOptions

	// BeforeActions returns the result topics whose rows lead to actions, each with the time before
	// which its queries' input is replayed history. Such a row says so if it was computed from old
	// input. The caller must not change the map. nil: there are no such topics.
	BeforeActions func() map[string]time.Time

	// Owners is nil where this process has all partitions. Else AwaitSettings returns when
	// the cores would start on a version of the settings or a later one.
	Owners        Owners
	AwaitSettings func(ctx context.Context, version uint64) error

	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// Owners says which process has the cores of a partition of the device log, and with them
// those of other topics that [Group.BookPartition] folds onto it.
type Owners interface {
	// Here reports whether this process has them.
	Here(partition int32) bool
	// Ask sends a message to the process that has them and returns its answer. Both are of
	// types that the codec knows. The errors are device.ErrUnavailable, device.ErrBusy and
	// those of the other process.
	Ask(ctx context.Context, partition int32, m any) (any, error)
	// Confirm reads the checkpoints to their end, and reports whether this process is still
	// to have the partition.
	Confirm(ctx context.Context, partition int32) bool
	// Seen returns how long ago the newest checkpoint of a core was committed, if this
	// process has seen it.
	Seen(core string) (ago time.Duration, ok bool)
}

// NewTerm begins to write as the owner of a core, as eventlog.Log.NewTerm does.
type NewTerm func(ctx context.Context, log *eventlog.Log, core string, o eventlog.TermOptions) (Producer, error)

// Producer writes as the owner of a core: it is an [eventlog.Term].
type Producer interface {
	CommitParts(ctx context.Context, next func() []eventlog.Row) error
	Close()
}

// Group runs the cores of a node. It holds what they share, so that a node with many
// partitions needs hardly more than one with few, and knows which there are.
type Group struct {
	GroupOptions
	metrics *coreMetrics
	cache   *store.Cache
	turns   *turns
	fences  fenceTurns
	buffers buffers
	speed   speed
	running atomic.Int64 // hosts
	ended   sync.WaitGroup

	hasSnapshotTopic atomic.Bool

	urgency     atomic.Pointer[Urgency] // nil before SetUrgency
	urgentQuota urgentQuota

	mu      sync.Mutex // guards the following; nothing is called while it is held
	hosts   []*Host
	byName  map[string]*Host
	tenures map[int32]*tenure // of the partitions whose cores run here, if there are other processes
	copies  map[int32]bool    // partitions whose cores are copied here while others have them
	taken   chan struct{}     // closed and renewed when one of the two changes
}

func NewGroup(o GroupOptions) *Group {
	return &Group{
		GroupOptions: o, metrics: newCoreMetrics(o.Registerer),
		cache: store.NewCache(o.CacheBytes), turns: newTurns(o.Memory.Turns), fences: make(fenceTurns, maxFences),
		byName: map[string]*Host{}, tenures: map[int32]*tenure{}, copies: map[int32]bool{}, taken: make(chan struct{}),
	}
}

// Run has a host own its core until ctx ends or the host is retired, whenever this process
// has the core's partition.
func (g *Group) Run(ctx context.Context, h *Host) {
	ctx, h.cancel = context.WithCancel(ctx)
	g.mu.Lock()
	g.hosts, g.byName[h.Name] = append(g.hosts, h), h
	g.mu.Unlock()
	g.ended.Go(func() {
		defer close(h.stopped)
		h.run(ctx)
		h.setStatus("stopped", "")
	})
}

// Retire ends hosts whose cores are not needed any more. Their last terms commit what
// the change of their cores brings.
func (g *Group) Retire(hosts []*Host) {
	g.mu.Lock()
	g.hosts = slices.DeleteFunc(g.hosts, func(h *Host) bool { return slices.Contains(hosts, h) })
	for _, h := range hosts {
		delete(g.byName, h.Name)
	}
	g.mu.Unlock()
	for _, h := range hosts {
		h.gone.Store(true)
	}
	for _, h := range hosts {
		h.cancel()
	}
	for _, h := range hosts {
		<-h.stopped
	}
}

// Close waits until all hosts have ended.
func (g *Group) Close() {
	g.ended.Wait()
	g.cache.Close()
}

// All lists the hosts by kind, source and partition.
func (g *Group) All() []*Host {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.SortedFunc(slices.Values(g.hosts), func(a, b *Host) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Source, b.Source), cmp.Compare(a.Partition, b.Partition))
	})
}

// where lists the matching hosts in no particular order. Unlike All, it is cheap enough to be called
// for each partition. matches is called with the group's lock held.
func (g *Group) where(matches func(*Host) bool) (hosts []*Host) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, h := range g.hosts {
		if matches(h) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// readersOf lists the hosts that read a partition of a topic.
func (g *Group) readersOf(topic string, partition int32) []*Host {
	return g.where(func(h *Host) bool { return h.Partition == partition && h.Source == topic })
}

// Statuses returns what the hosts are doing whose cores run in this process.
func (g *Group) Statuses() []Status {
	var all []Status
	for _, h := range g.All() {
		if s := h.Status(); s.State != "elsewhere" && s.State != "copying" {
			all = append(all, s)
		}
	}
	return all
}

// Reading is what the clocks said at one moment: the node's, and stamp, what a record gets
// that is appended then. What cores keep by the times of records, such as the ends of
// locks, is compared with stamps and not with the wall clock, which may have been set
// meanwhile. A stamp must not be made later of a moment that was kept: it would be off by
// all that the wall clock was set by since.
type Reading struct{ At, Stamp time.Time }

// Clocks reads both clocks.
func (g *Group) Clocks() Reading {
	at, stamp := g.Clock()
	return Reading{at, stamp}
}

// Now returns the wall clock.
func (g *Group) Now() time.Time { return g.Clocks().At }

// leastCommit keeps a node with many cores from committing every few rows.
const leastCommit = 1 << 20

// commitShare is a core's part of the effects that force a commit, so that the
// node's memory does not grow with the number of its partitions. What is under
// way exists several times: as bytes of rows that fill and that are committed, and
// as record batches on their way.
func (g *Group) commitShare() int {
	return max(leastCommit, g.CommitBytes/4/max(1, int(g.running.Load())))
}

// BookPartition is where a core of an input partition writes its checkpoints and
// journal: the same number, folded where a user's topic has more partitions than
// the hub's. Records of several cores in one partition differ by their key.
func (g *Group) BookPartition(p int32) int32 { return p % g.Partitions }

// Book returns the partition of the device log that the core belongs to; see [Group.BookPartition].
func (h *Host) Book() int32 { return h.group.BookPartition(h.Partition + h.Shift) }

// storeOptions places the store of a core; the folder name is the core's name
// with what a file system may refuse escaped.
func (h *Host) storeOptions() store.Options {
	g := h.group
	return store.Options{
		Dir:          filepath.Join(g.Dir, fileName(h.Name)),
		Cache:        g.cache,
		BloomFilters: h.Kind == KindDevices,
		Metrics:      g.metrics.stores,
		Logger:       g.Logger,
	}
}

func fileName(core string) string {
	var b strings.Builder
	for _, c := range []byte(core) {
		switch {
		case c >= 'a' && c <= 'z', c >= '0' && c <= '9', c == '.', c == '-', c == '_':
			b.WriteByte(c)
		default:
			const hex = "0123456789ABCDEF"
			b.Write([]byte{'%', hex[c>>4], hex[c&15]})
		}
	}
	return b.String()
}
