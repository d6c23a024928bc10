package budget

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/destination"
)

const (
	// admitWait lets the panels of a dashboard take turns, and ends well before their requests time out.
	admitWait = 15 * time.Second
	// yieldAfter is how long an admin waits for a piece of a repair to end by itself. It leaves the
	// repair most of admitWait to stop.
	yieldAfter = 5 * time.Second
	// maxWaiting is how many queries of one holder can wait, which is enough for several dashboards.
	maxWaiting = 64
	maxMemory  = 1 << 30
	// workerMemory is the memory of a query that justifies one more worker, each of which holds the
	// pages of a file.
	workerMemory = 16 << 20
	maxDisk      = 16 << 30
)

// Options describe the node.
type Options struct {
	// Memory is all memory that the node may use.
	Memory int64
	// MemoryShort reports whether the node is low on memory. If it is nil, the node never is.
	MemoryShort func() bool
	// Scratch is the directory for the temporary files of queries. A query creates it when needed.
	Scratch string
	// KeepFree is the setting files.keep_free.
	KeepFree int64
	// DiskFree returns the free bytes on the disk of Scratch. If it is nil, they are unknown.
	DiskFree   func() (int64, bool)
	Pools      *share.Registry       // may be nil
	Registerer prometheus.Registerer // may be nil
}

// Budget admits the reads of the past. It is safe for concurrent use.
//
// Every query gets the same memory, whatever else runs, so that a query which works once works
// always. All places together have three eighths of the node's memory. The node's other parts are
// not made smaller for that, because most nodes run no query most of the time. Instead, a query is
// stopped if the node runs low on memory, which would otherwise pause the pipelines.
//
// A query gets half of the disk space that is neither kept free nor promised to other queries. It
// can use one half of that for sorting, and the other half for its result.
type Budget struct {
	o       Options
	queries *share.Pool
	reads   *share.Pool
	results *share.Pool
	memory  int64 // of one query
	cpu     *gate

	mu       sync.Mutex // guards the following fields
	promised int64      // bytes of disk
	admins   []*waitingAdmin
}

// New returns the budget of a node.
func New(o Options) (*Budget, error) {
	if o.MemoryShort == nil {
		o.MemoryShort = func() bool { return false }
	}
	if o.DiskFree == nil {
		o.DiskFree = func() (int64, bool) { return 0, false }
	}
	const reserved = 1
	places := min(max(o.Memory>>30, 2), 8)
	b := &Budget{
		o: o, memory: min(o.Memory/8*3/(places+reserved), maxMemory), cpu: newGate(),
		queries: o.Pools.New(share.Options{Name: "sql-queries", What: "running SQL queries", Size: places, Reserved: reserved, Waiting: maxWaiting}),
		results: o.Pools.New(share.Options{Name: "sql-results", What: "downloads of finished SQL queries", Size: 4 * places, Reserved: reserved, PerHolder: 2}),
		reads:   o.Pools.New(share.Options{Name: "history-reads", What: "reads of a device's history", Size: 2 * places, Reserved: reserved}),
	}
	if o.Registerer != nil {
		if err := o.Registerer.Register(b.cpu.yielded); err != nil {
			return nil, fmt.Errorf("cannot register the metrics of queries: %w", err)
		}
	}
	return b, nil
}

// AdmitRead waits briefly for a place to read one device's history, for the caller of ctx.
func (b *Budget) AdmitRead(ctx context.Context) (*share.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, admitWait)
	defer cancel()
	return b.reads.Wait(ctx, share.FromContext(ctx), 1)
}

// Pace leaves the CPU to the node's other work for a moment, if there is any. A reader calls it after
// about a millisecond of work. It returns an error once ctx has ended.
func (b *Budget) Pace(ctx context.Context) error { return b.cpu.pass(ctx) }

// Grant is what one query may use.
type Grant struct {
	Workers int
	Memory  int64
	// SortDisk and ResultDisk are the bytes that the query may write below Dir. They are at least 1.
	SortDisk, ResultDisk int64
	Dir                  string
	// Disk keeps a file within files.keep_free, even if the disk fills up while the query runs.
	Disk destination.Disk

	budget *Budget
	place  *share.Lease
	yields bool // to an admin who waits for a place
}

// AdmitQuery waits briefly for a place to run a query, for the caller of ctx. The caller must release
// the grant.
func (b *Budget) AdmitQuery(ctx context.Context) (*Grant, error) {
	ctx, cancel := context.WithTimeout(ctx, admitWait)
	defer cancel()
	return b.QueueQuery(ctx)
}

// QueueQuery is like AdmitQuery, but waits until ctx ends.
func (b *Budget) QueueQuery(ctx context.Context) (*Grant, error) {
	place, err := b.awaitPlace(ctx)
	if err != nil {
		return nil, err
	}
	if err := b.checkMemory(); err != nil {
		place.Release()
		return nil, err
	}
	half := b.promiseDisk()
	return &Grant{
		Workers: min(runtime.GOMAXPROCS(0), int(max(b.memory/workerMemory, 1))), Memory: b.memory,
		SortDisk: half, ResultDisk: half, Dir: b.o.Scratch,
		Disk:   destination.Disk{KeepFree: b.o.KeepFree, Free: func(string) (int64, bool) { return b.o.DiskFree() }, For: "the result of a query"},
		budget: b, place: place,
	}, nil
}

// promiseDisk reserves the disk space of a query, and returns the size of each of its two halves.
func (b *Budget) promiseDisk() (half int64) {
	free, known := b.o.DiskFree()
	b.mu.Lock()
	defer b.mu.Unlock()
	if half = maxDisk; known {
		half = min(max((free-b.o.KeepFree-b.promised)/4, 1), maxDisk)
	}
	b.promised += 2 * half
	return half
}

func (b *Budget) checkMemory() error {
	if b.o.MemoryShort() {
		return fmt.Errorf("the node is low on memory, so it cannot run the query; try again later, or give the node more memory%.0w", device.ErrUnavailable)
	}
	return nil
}

// Pace is like [Budget.Pace], and also returns an error if the node is low on memory, or if a repair
// must give up its place.
func (g *Grant) Pace(ctx context.Context) error {
	if g.yields && g.budget.adminIsStuck() {
		return errYield
	}
	if err := g.budget.checkMemory(); err != nil {
		return err
	}
	return g.budget.Pace(ctx)
}

// Finish gives the place of a finished query to the next query, while the client downloads the
// result. If the caller has no room for another download, the query keeps its place.
func (g *Grant) Finish(ctx context.Context) {
	if download := g.budget.results.OpenFor(ctx); download.TryGrow(1) {
		g.Release()
		g.place, g.SortDisk, g.ResultDisk = download, 0, 0
	}
}

// Release ends the grant. It must be called exactly once.
func (g *Grant) Release() {
	g.budget.mu.Lock()
	g.budget.promised -= g.SortDisk + g.ResultDisk
	g.budget.mu.Unlock()
	g.place.Release()
}
