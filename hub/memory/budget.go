package memory

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/logserver"
)

// Total returns the memory that a node may use, and where that number comes from.
func Total(c *config.Config) (int64, string) {
	total, from := int64(c.Limits.TotalMemory), "limits.total_memory"
	if total == 0 {
		total, from = systemMemory(os.DirFS("/"))
	}
	if total == 0 {
		// Without a number nothing is divided: each part has its most.
		total, from = 1<<40, "unknown; set limits.total_memory"
	}
	return total, from
}

// Budget divides the memory of a node. The guard reports no shortage until [Guard.Watch] is called.
func Budget(c *config.Config, logger *slog.Logger, r prometheus.Registerer) *Guard {
	total, from := Total(c)
	s := shareMemory(total, c)
	logger.Info("memory budget of the node", "total", megabytes(total), "from", from, "windows", megabytes(s.Windows), "in_use_at_most", megabytes(s.Live()), "devices_at_most", s.devices())

	g := newMemoryGuard(s, logger, r)
	if g.misfit = s.fits(); g.misfit != nil {
		logger.Warn("the node may run out of memory", "err", g.misfit)
	}
	return g
}

// Watch sets the collector's limit, and compares the memory in use with the budget until ctx ends.
// Both apply to the whole process.
func (g *Guard) Watch(ctx context.Context, c *config.Config, connections func() int) {
	ceiling := g.Shares.ceiling()
	if c.Origin["limits.memory"] != "" {
		ceiling = max(ceiling, int64(c.Limits.Memory))
	}
	g.limit = newCollectorLimit(int64(c.Limits.Memory), ceiling)

	go g.run(ctx, connections)
}

// Cores returns o with bounds for what the cores hold.
func (g *Guard) Cores(o actors.Options) actors.Options {
	s := &g.Shares
	o.StateBudget, o.CommitBytes = s.Windows, int(s.Rows/3)
	o.CacheBytes = min(48<<20+memtableBytes(int(o.Partitions)), s.Stores) // Pebble takes the memtables of all stores out of the cache
	o.Live.QueueBytes = int(min(4<<20, s.Total/512))                      // for each of about 64 live queries
	o.DeviceLimit, o.MaxActors = g.DeviceLimit, actorsPerDevice*s.devices()
	o.Appender.MaxBytes = int(s.Appends)
	o.Memory = host.MemoryOptions{Turns: s.turns(), InputBytes: int(s.Input), TwinBytes: s.Total / 8, Short: g.IsShort}
	return o
}

// BoundLog bounds what the embedded log holds: its cache, as much in tables, and of the
// rest two thirds for requests and one for answers.
func (s Shares) BoundLog(o *logserver.Options) {
	o.CacheBytes = min(32<<20, s.Log/4)
	rest := s.Log - 2*o.CacheBytes
	o.MaxInflightBytes, o.MaxFetchBytes = rest*2/3, rest/3
	o.MaxGroupBytes = int(min(64<<20, s.Log/4))
}

// Component tells health how the node gets by with its memory.
func (g *Guard) Component(started time.Time) api.Component {
	c := api.Component{Name: "memory", State: api.Available, Since: started}
	if since := g.Since.Load(); since != 0 {
		c.State, c.Since = api.Degraded, time.Unix(0, since)
		c.Cause = megabytes(g.InUse()) + " of memory are in use; with a total of " + megabytes(g.Shares.Total) + ", the node should use at most " + megabytes(g.Shares.Live())
		c.Impact, c.Next = "pipelines and new connections are paused until memory is available", memoryRemedy
	} else if g.misfit != nil {
		c.State, c.Cause, c.Impact = api.Degraded, g.misfit.Error(), "pipelines and new connections may be delayed"
	}
	return c
}
