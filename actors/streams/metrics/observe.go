package metrics

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// Observe publishes the statistics of the core of one partition of a source. Counters grow by what the
// core has added since the previous call. busy is how long the core has worked on records since then.
func (m *Metrics) Observe(source string, p int32, list []partition.PipelineFigures, busy time.Duration) {
	number := strconv.Itoa(int(p))
	shares := make([]cpuShare, 0, len(list))

	for i := range list {
		now := &list[i]
		s := series{pipeline: now.Name, partition: number}
		x := m.metricsOf(source, s)
		if x == nil {
			continue
		}

		old, all := m.update(source, s, x, now)
		rows := partition.Growth(now.Out, old.Out)
		m.count(s, now, &old)
		x.rows.Add(float64(rows))
		m.setGauges(x, &all)

		shares = append(shares, cpuShare{cpu: x.cpu, work: partition.Growth(now.Work, old.Work) + rows})
	}

	splitCPU(shares, busy)
}

// cpuShare is the work of one pipeline between two calls of Observe, with the counter of its time.
type cpuShare struct {
	cpu  prometheus.Counter
	work int64
}

// splitCPU divides the time of a core among its pipelines, in proportion to their work.
func splitCPU(shares []cpuShare, busy time.Duration) {
	var total int64
	for _, s := range shares {
		total += s.work
	}

	for _, s := range shares {
		if s.work > 0 {
			s.cpu.Add(busy.Seconds() * float64(s.work) / float64(total))
		}
	}
}

// update stores the statistics of one source, and maintains the gauges that not every series has. It
// returns the previous statistics of that source, and the combined statistics of all sources.
func (m *Metrics) update(source string, s series, x *seriesMetrics, now *partition.PipelineFigures) (old, all partition.PipelineFigures) {
	m.mu.Lock()
	defer m.mu.Unlock()

	old = x.last[source]
	x.last[source] = *now
	all = m.combine(x.last)

	if x.delay == nil && all.Watermark != windows.Unset {
		x.delay = m.delay.WithLabelValues(s.pipeline, s.partition)
	}
	m.setActorKeys(s, x, &all)
	return old, all
}

// combine returns the values of the gauges for all sources of a series. The caller holds m.mu.
func (m *Metrics) combine(bySource map[string]partition.PipelineFigures) partition.PipelineFigures {
	all := partition.PipelineFigures{Watermark: windows.Unset}
	for _, f := range bySource {
		all.OpenWindows += f.OpenWindows
		all.OpenKeys += f.OpenKeys
		all.StateBytes += f.StateBytes
		all.ActorKeys += f.ActorKeys
		all.Actors = all.Actors || f.Actors
		all.Suspended = all.Suspended || f.Suspended
		all.SlowsOthers = max(all.SlowsOthers, f.SlowsOthers)

		if f.Watermark == windows.Unset {
			continue
		}

		// A receiver without work hears no watermarks, and is not behind. Its senders report their own lag.
		if knowsNextWork := f.Due != 0; knowsNextWork {
			f.Watermark = max(f.Watermark, min(f.Due-1, windows.TickOf(m.now())))
		}

		// The source that is furthest behind gives the lag.
		if all.Watermark == windows.Unset || f.Watermark < all.Watermark {
			all.Watermark = f.Watermark
		}
	}
	return all
}

// setGauges publishes the combined statistics of a series.
func (m *Metrics) setGauges(x *seriesMetrics, all *partition.PipelineFigures) {
	if all.Watermark != windows.Unset {
		x.delay.Set(m.now().Sub(all.Watermark.Time()).Seconds())
	}

	x.windows.Set(float64(all.OpenWindows))
	x.keys.Set(float64(all.OpenKeys))
	x.state.Set(float64(all.StateBytes))
	x.slows.Set(float64(min(all.SlowsOthers, 1)))

	suspended := 0.0
	if all.Suspended {
		suspended = 1
	}
	x.suspended.Set(suspended)
}

// setActorKeys exports the number of keys while a pipeline has actors. The caller holds m.mu.
func (m *Metrics) setActorKeys(s series, x *seriesMetrics, all *partition.PipelineFigures) {
	if all.Actors {
		x.actorKeys = m.actorKeys.WithLabelValues(s.pipeline, s.partition)
		x.actorKeys.Set(float64(all.ActorKeys))
	} else if x.actorKeys != nil {
		m.actorKeys.DeleteLabelValues(s.pipeline, s.partition)
		x.actorKeys = nil
	}
}

// count adds the growth from old to now to the counters of records and of calls of actors.
func (m *Metrics) count(s series, now, old *partition.PipelineFigures) {
	for _, c := range [...]struct {
		result      string
		now, before int64
	}{
		{result: "in", now: now.In, before: old.In},
		{result: "late", now: now.Late, before: old.Late},
		{result: "out_of_order", now: now.OutOfOrder, before: old.OutOfOrder},
		{result: "early", now: now.Early, before: old.Early},
		{result: "adjusted", now: now.Adjusted, before: old.Adjusted},
		{result: "dropped", now: now.Dropped, before: old.Dropped},
		{result: "past_grace", now: now.PastGrace, before: old.PastGrace},
		{result: "ts_invalid", now: now.TsInvalid, before: old.TsInvalid},
		{result: "row_error", now: now.RowErrors, before: old.RowErrors},
		{result: "dead_letter", now: now.DeadLetters, before: old.DeadLetters},
		{result: "key_mismatch", now: now.KeyMismatch, before: old.KeyMismatch},
		{result: "no_window", now: now.NoWindow, before: old.NoWindow},
		{result: "idle_advance", now: now.IdleTicks, before: old.IdleTicks},
		{result: "duplicate", now: now.Duplicates, before: old.Duplicates},
		{result: "tombstone", now: now.Tombstones, before: old.Tombstones},
		{result: "malformed", now: now.Malformed, before: old.Malformed},
		{result: "too_large", now: now.TooLarge, before: old.TooLarge},
	} {
		if grown := partition.Growth(c.now, c.before); grown > 0 {
			m.records.WithLabelValues(s.pipeline, s.partition, c.result).Add(float64(grown))
		}
	}

	if now.Actors {
		m.calls.WithLabelValues(s.pipeline, s.partition, "onMessage").Add(float64(partition.Growth(now.ActorMessages, old.ActorMessages)))
		m.calls.WithLabelValues(s.pipeline, s.partition, "onTimer").Add(float64(partition.Growth(now.ActorTimers, old.ActorTimers)))
	}
}

// ObserveSkipped publishes how many records a pipeline has skipped in one partition of a source.
func (m *Metrics) ObserveSkipped(source string, p int32, pipeline string, total int64) {
	x := m.metricsOf(source, series{pipeline: pipeline, partition: strconv.Itoa(int(p))})
	if x == nil {
		return
	}

	m.mu.Lock()
	if x.skippedIn == nil {
		x.skippedIn = map[string]int64{}
	}
	x.skippedIn[source] = total
	var sum int64
	for _, n := range x.skippedIn {
		sum += n
	}
	m.mu.Unlock()

	x.skipped.Set(float64(sum))
}
