package registry

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/internal/fanout"
)

// FollowLatestPeriod makes the cores switch to a period of latest values, unless they have reached it.
func (reg *Registry) FollowLatestPeriod(p latest.Period) {
	for old := reg.latestPeriod.Load(); uint32(p) > old; old = reg.latestPeriod.Load() {
		if reg.latestPeriod.CompareAndSwap(old, uint32(p)) {
			for _, h := range reg.hosts {
				h.Tell()
			}
		}
	}
}

// hasNewerLatestRules reports whether upgradeLatestRules would change a core.
func hasNewerLatestRules(d *devices.Core) bool { return d.SkipsNaN() || d.SkipsTopics() }

// upgradeLatestRules switches a core to the present rules for latest values, and reports whether that is new.
func upgradeLatestRules(d *devices.Core) bool {
	nan := d.ReadNaN()
	topics := d.ReadTopics()
	return nan || topics
}

func (reg *Registry) wantedLatestPeriod() latest.Period {
	return latest.Period(reg.latestPeriod.Load())
}

// Latest returns the latest values of a device or module. The errors are those of Identity.
func (reg *Registry) Latest(ctx context.Context, ref device.Ref) (latest.Report, error) {
	if reg.wantedLatestPeriod() == 0 { // the node keeps no latest values
		_, err := reg.Identity(ctx, ref)
		return latest.Report{}, err
	}
	return ReadDevice(ctx, reg, ref.Device, getLatest{ref})
}

type getLatest struct{ Ref device.Ref }

func (q getLatest) Serve(c *devices.Core) (latest.Report, error) { return c.Latest(q.Ref) }

// TooOld returns the counts of old readings by device.Ref.String, from the partitions that answer in time.
func (reg *Registry) TooOld(ctx context.Context) map[string]latest.TooOld {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	parts, _ := fanout.Gather(reg.Partitions(), func(p int32) (map[string]latest.TooOld, error) { return Ask(ctx, reg, p, getTooOld{}) })
	all := map[string]latest.TooOld{}
	for _, part := range parts {
		for key, old := range part {
			all[device.ParseKey(key).String()] = old
		}
	}
	return all
}

type getTooOld struct{}

func (getTooOld) Serve(c *devices.Core) (map[string]latest.TooOld, error) { return c.TooOld(), nil }

// latestMetrics count the messages that the cores have read for latest values.
type latestMetrics struct {
	messages *prometheus.CounterVec
	tooOld   prometheus.Counter

	mu   sync.Mutex // guards last
	last map[int32]partition.LatestFigures
}

func newLatestMetrics() *latestMetrics {
	return &latestMetrics{
		messages: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "latest_messages_total",
			Help: "Device messages that were read for latest values, by outcome: merged, truncated (merged, but the device has exceeded a limit within a day) or skipped (no JSON fields).",
		}, []string{"outcome"}),
		tooOld: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "latest_too_old_total",
			Help: "Readings with a value that was older than the latest value of its field, because of a late upload or a clock that has jumped back.",
		}),
		last: map[int32]partition.LatestFigures{},
	}
}

// observe adds what a core has counted since the last call. A new core counts from zero.
func (m *latestMetrics) observe(p int32, f partition.LatestFigures) {
	m.mu.Lock()
	old := m.last[p]
	m.last[p] = f
	m.mu.Unlock()
	if f == old {
		return
	}
	m.messages.WithLabelValues("merged").Add(float64(partition.Growth(f.Merged, old.Merged)))
	m.messages.WithLabelValues("truncated").Add(float64(partition.Growth(f.Truncated, old.Truncated)))
	m.messages.WithLabelValues("skipped").Add(float64(partition.Growth(f.Skipped, old.Skipped)))
	m.tooOld.Add(float64(partition.Growth(f.TooOld, old.TooOld)))
}
