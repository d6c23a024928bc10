package memory

import (
	"context"
	"log/slog"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Guard tells the sources of a node to wait while more is in use than the
// budget has room for: pipelines read nothing, and new connections stay in the
// system's queue. So a node that is asked for too much gets slow and says why,
// where it would otherwise be ended by the system.
type Guard struct {
	Shares Shares
	misfit error // what is wrong with the shares, nil for nothing
	logger *slog.Logger
	// What is in use is known as of the newest collection, which may be long ago
	// when nothing allocates any more because all wait.
	InUse   func() int64
	collect func()

	limit *collectorLimit // follows what is in use; nil: nothing does

	full          atomic.Bool  // more than Shares.fullAbove is in use
	overfull      atomic.Bool  // more than Shares.overfullAbove is in use
	fleetWhenFull atomic.Int64 // the device limit while full; 0: not determined yet

	Since     atomic.Int64 // when memory ran short, Unix nanoseconds; 0: there is enough
	said      time.Time    // this and the following are run's own
	collected time.Time
	counted   time.Time // how much of the shortage the counter includes
	time      prometheus.Counter
}

func newMemoryGuard(s Shares, logger *slog.Logger, r prometheus.Registerer) *Guard {
	g := &Guard{Shares: s, logger: logger, InUse: memoryInUse, collect: runtime.GC, time: prometheus.NewCounter(prometheus.CounterOpts{
		Name: "gemello_memory_short_seconds_total", Help: "Time during which pipelines and new connections had to wait because memory was low.",
	})}
	r.MustRegister(g.time,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "gemello_memory_budget_bytes", Help: "Total memory that the node is allowed to use."},
			func() float64 { return float64(s.Total) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "gemello_memory_used_bytes", Help: "Memory in use, not counting uncollected garbage, operating system buffers and file caches."},
			func() float64 { return float64(g.InUse()) }))
	return g
}

// IsShort reports whether sources have to wait.
func (g *Guard) IsShort() bool { return g.Since.Load() != 0 }

// run looks until ctx ends. connections returns the number of open device connections.
func (g *Guard) run(ctx context.Context, connections func() int) {
	burst := newBurstEnd(g.Shares.Total)
	var fleet fleetGrowth
	watchMemory(ctx, func() bool {
		now := time.Now()
		g.look(now)
		if allocated := allocatedBytes(); burst.reached(now, allocated, g.InUse()) {
			releaseMemory()
		} else if fleet.reached(connections(), allocated) {
			g.collect()
		}
		return g.IsShort()
	})
}

// look compares what is in use with the budget. Sources go on when an eighth of
// it is free again, so that they do not stop and go with each collection.
func (g *Guard) look(now time.Time) {
	used, room := g.InUse(), g.Shares.Live()
	if g.limit != nil {
		g.limit.follow(used)
	}
	g.noteFull(used)
	switch {
	case g.IsShort():
		// Collections and a busy CPU delay the checks, so CheckInterval would be too little.
		g.time.Add(max(now.Sub(g.counted), 0).Seconds())
		g.counted = now
		if used >= room-room/8 && now.Sub(g.collected) > time.Second {
			g.collect()
			g.collected, used = now, g.InUse()
		}
		if used < room-room/8 {
			g.Since.Store(0)
		}
	case used > room:
		g.Since.Store(now.UnixNano())
		g.collected, g.counted = now, now
		if now.Sub(g.said) > time.Minute {
			g.said = now
			g.logger.Warn("memory is low, so pipelines and new connections are paused; "+memoryRemedy,
				"in_use", megabytes(used), "room", megabytes(room), "total", megabytes(g.Shares.Total))
		}
	}
}

// memoryRemedy is what to do when memory is short.
const memoryRemedy = "give the node more memory (limits.total_memory or its cgroup limit), or use fewer devices, fewer pipelines or shorter windows"
