package metrics

import (
	"maps"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows"
)

// Metrics are by pipeline and partition; pipelines are few.
type Metrics struct {
	records   *prometheus.CounterVec // by what became of them
	rows      *prometheus.CounterVec
	delay     *prometheus.GaugeVec
	windows   *prometheus.GaugeVec
	keys      *prometheus.GaugeVec
	state     *prometheus.GaugeVec
	suspended *prometheus.GaugeVec
	skipped   *prometheus.GaugeVec
	slows     *prometheus.GaugeVec
	affected  *prometheus.GaugeVec
	cpu       *prometheus.CounterVec
	outdated  prometheus.Gauge
	actorKeys *prometheus.GaugeVec
	calls     *prometheus.CounterVec

	now func() time.Time

	mu     sync.Mutex                // guards the following and what they hold; nothing blocks while it is held
	of     map[series]*seriesMetrics // what was observed last
	wanted map[input]bool            // nil before the first call of retain

	confirmed map[string][]string // by pipeline: remark.Tally.Confirmed of all partitions of this node
}

// input is a source that a pipeline reads.
type input struct{ pipeline, source string }

// series are the labels of a pipeline's metrics. Its queries can have several sources, whose
// partitions of one number share them.
type series struct{ pipeline, partition string }

// seriesMetrics are the metrics with these labels, which are found once: a thousand pipelines
// have ten in each partition.
type seriesMetrics struct {
	last      map[string]partition.PipelineFigures // by source
	skippedIn map[string]int64                     // by source; nil until a record is skipped
	left      bool                                 // the partition has moved away, and the gauges are no longer exported

	rows, cpu                       prometheus.Counter
	windows, keys, state, suspended prometheus.Gauge
	skipped, slows                  prometheus.Gauge
	delay                           prometheus.Gauge // nil before there is a watermark
	actorKeys                       prometheus.Gauge // nil unless the pipeline has an actor
}

// metricsOf returns the metrics with these labels. It returns nil if the pipeline no longer reads
// the source, which a core finds out a moment later.
func (m *Metrics) metricsOf(source string, s series) *seriesMetrics {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.wanted != nil && !m.wanted[input{s.pipeline, source}] {
		return nil
	}
	old := m.of[s]
	if old != nil && !old.left {
		return old
	}
	x := &seriesMetrics{
		last: map[string]partition.PipelineFigures{},
		rows: m.rows.WithLabelValues(s.pipeline, s.partition), cpu: m.cpu.WithLabelValues(s.pipeline, s.partition),
		windows: m.windows.WithLabelValues(s.pipeline, s.partition), keys: m.keys.WithLabelValues(s.pipeline, s.partition),
		state: m.state.WithLabelValues(s.pipeline, s.partition), suspended: m.suspended.WithLabelValues(s.pipeline, s.partition),
		skipped: m.skipped.WithLabelValues(s.pipeline, s.partition), slows: m.slows.WithLabelValues(s.pipeline, s.partition),
	}
	if old != nil {
		x.last = old.last // the counters continue from there
	}
	m.of[s] = x
	return x
}

func New(r prometheus.Registerer, now func() time.Time) *Metrics {
	pipe := []string{"pipeline", "partition"}
	m := &Metrics{
		records:   prometheus.NewCounterVec(prometheus.CounterOpts{Name: "pipe_records_total", Help: "Input records of a pipeline, by result. A record that holds several events counts once per event."}, append(pipe, "result")),
		rows:      prometheus.NewCounterVec(prometheus.CounterOpts{Name: "pipe_records_out_total", Help: "Result rows that a pipeline produced."}, pipe),
		delay:     prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_watermark_lag_seconds", Help: "How far the watermark of a pipeline is behind the wall clock."}, pipe),
		windows:   prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_open_windows", Help: "Windows of a pipeline that contain data and have not closed yet."}, pipe),
		keys:      prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_state_keys", Help: "Group keys for which a pipeline currently holds state."}, pipe),
		state:     prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_state_bytes", Help: "Size of the window state of a pipeline, both in memory and spilled to disk."}, pipe),
		suspended: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_suspended", Help: "1 if a pipeline is suspended because its output rejects rows or a user function exceeded a limit, otherwise 0."}, pipe),
		skipped:   prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_skipped_records", Help: "Records that a pipeline skipped because retention deleted them while it was suspended or catching up, counted since the pipeline was created. The count survives restarts."}, pipe),
		slows:     prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_slows_others", Help: "1 if a pipeline takes so much processing time that it delays the other pipelines that read the same topic, otherwise 0."}, pipe),
		cpu:       prometheus.NewCounterVec(prometheus.CounterOpts{Name: "pipe_cpu_seconds_total", Help: "Estimated processing time of a pipeline. Pipelines that share a partition split its processing time in proportion to their input records and result rows."}, pipe),
		affected:  prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_affected_records", Help: "Records and values of the last 10 minutes that a pipeline did not use as they were sent, by kind."}, []string{"pipeline", "partition", "source", "kind"}),
		outdated:  prometheus.NewGauge(prometheus.GaugeOpts{Name: "pipe_older_rules", Help: "Pipelines of the hub that keep an older version of the SQL rules, and could give other rows under the newest version."}),
		actorKeys: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_actor_keys", Help: "Keys for which the actors of a pipeline have state or timers."}, pipe),
		calls:     prometheus.NewCounterVec(prometheus.CounterOpts{Name: "pipe_actor_calls_total", Help: "Calls of the actors of a pipeline, by handler: onMessage or onTimer."}, append(pipe, "handler")),
		confirmed: map[string][]string{},
		now:       now,
		of:        map[series]*seriesMetrics{},
	}
	if r != nil {
		prometheus.WrapRegistererWithPrefix("gemello_", r).MustRegister(m.records, m.rows, m.delay, m.windows, m.keys, m.state, m.suspended, m.skipped, m.slows, m.affected, m.cpu, m.outdated, m.actorKeys, m.calls)
	}
	return m
}

// Observe publishes the figures of a core of a source; counters move by what was added since
// the last time, and start anew with each core.
// busy is how long the core has worked on records since then.
func (m *Metrics) Observe(source string, p int32, list []partition.PipelineFigures, busy time.Duration) {
	work, total := make([]int64, len(list)), int64(0)
	of, number := make([]*seriesMetrics, len(list)), strconv.Itoa(int(p))
	for i := range list {
		n := &list[i]
		s := series{n.Name, number}
		x := m.metricsOf(source, s)
		if x == nil {
			continue
		}
		of[i] = x
		m.mu.Lock()
		old := x.last[source]
		x.last[source] = *n
		all := partition.PipelineFigures{Watermark: windows.Unset}
		for _, f := range x.last {
			all.OpenWindows, all.OpenKeys, all.StateBytes = all.OpenWindows+f.OpenWindows, all.OpenKeys+f.OpenKeys, all.StateBytes+f.StateBytes
			all.Actors, all.ActorKeys = all.Actors || f.Actors, all.ActorKeys+f.ActorKeys
			all.Suspended, all.SlowsOthers = all.Suspended || f.Suspended, max(all.SlowsOthers, f.SlowsOthers)
			// A receiver without work hears no watermarks, and is not behind. Its senders report their own lag.
			if f.Due != 0 && f.Watermark != windows.Unset {
				f.Watermark = max(f.Watermark, min(f.Due-1, windows.TickOf(m.now())))
			}
			if all.Watermark == windows.Unset || f.Watermark != windows.Unset && f.Watermark < all.Watermark {
				all.Watermark = f.Watermark
			}
		}
		if x.delay == nil && all.Watermark != windows.Unset {
			x.delay = m.delay.WithLabelValues(s.pipeline, s.partition)
		}
		m.setActorKeys(s, x, &all)
		m.mu.Unlock()
		m.count(s, n, &old)
		x.rows.Add(float64(partition.Growth(n.Out, old.Out)))
		work[i] = partition.Growth(n.Work, old.Work) + partition.Growth(n.Out, old.Out)
		total += work[i]
		if all.Watermark != windows.Unset {
			x.delay.Set(m.now().Sub(all.Watermark.Time()).Seconds())
		}
		x.windows.Set(float64(all.OpenWindows))
		x.keys.Set(float64(all.OpenKeys))
		x.state.Set(float64(all.StateBytes))
		suspended := 0.0
		if all.Suspended {
			suspended = 1
		}
		x.suspended.Set(suspended)
		x.slows.Set(float64(min(all.SlowsOthers, 1)))
	}
	for i := range list {
		if work[i] > 0 {
			of[i].cpu.Add(busy.Seconds() * float64(work[i]) / float64(total))
		}
	}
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

// ObserveSkipped publishes how many records a pipeline has skipped in one partition of a source.
func (m *Metrics) ObserveSkipped(source string, p int32, pipeline string, total int64) {
	x := m.metricsOf(source, series{pipeline, strconv.Itoa(int(p))})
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

// SetOutdated publishes how many pipelines could give other rows under the newest SQL rules.
func (m *Metrics) SetOutdated(n int) { m.outdated.Set(float64(n)) }

// count adds what counters have grown by.
func (m *Metrics) count(s series, now, old *partition.PipelineFigures) {
	for _, c := range [...]struct {
		result      string
		now, before int64
	}{
		{"in", now.In, old.In}, {"late", now.Late, old.Late}, {"out_of_order", now.OutOfOrder, old.OutOfOrder},
		{"early", now.Early, old.Early}, {"adjusted", now.Adjusted, old.Adjusted}, {"dropped", now.Dropped, old.Dropped},
		{"past_grace", now.PastGrace, old.PastGrace}, {"ts_invalid", now.TsInvalid, old.TsInvalid},
		{"row_error", now.RowErrors, old.RowErrors}, {"dead_letter", now.DeadLetters, old.DeadLetters},
		{"key_mismatch", now.KeyMismatch, old.KeyMismatch}, {"no_window", now.NoWindow, old.NoWindow},
		{"idle_advance", now.IdleTicks, old.IdleTicks}, {"duplicate", now.Duplicates, old.Duplicates}, {"tombstone", now.Tombstones, old.Tombstones},
		{"malformed", now.Malformed, old.Malformed}, {"too_large", now.TooLarge, old.TooLarge},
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

// Forget drops the series of a pipeline that is gone.
func (m *Metrics) Forget(pipeline string) {
	m.mu.Lock()
	delete(m.confirmed, pipeline)
	maps.DeleteFunc(m.of, func(s series, _ *seriesMetrics) bool { return s.pipeline == pipeline })
	m.mu.Unlock()
	labels := prometheus.Labels{"pipeline": pipeline}
	for _, v := range []interface {
		DeletePartialMatch(prometheus.Labels) int
	}{m.records, m.rows, m.delay, m.windows, m.keys, m.state, m.suspended, m.skipped, m.slows, m.affected, m.cpu, m.actorKeys, m.calls} {
		v.DeletePartialMatch(labels)
	}
}

// Retain drops what is known of pipelines that do not read their source any more. wanted holds the
// pipelines by source. This is how a node learns of a pipeline that was deleted through another node.
func (m *Metrics) Retain(wanted map[string][]pipelines.Definition) {
	inputs, gone := map[input]bool{}, map[string]bool{}
	for source, list := range wanted {
		for i := range list {
			inputs[input{list[i].Name, source}] = true
		}
	}
	m.mu.Lock()
	for in := range m.wanted {
		gone[in.pipeline] = true
		if !inputs[in] {
			m.affected.DeletePartialMatch(prometheus.Labels{"pipeline": in.pipeline, "source": in.source})
		}
	}
	for in := range inputs {
		delete(gone, in.pipeline)
	}
	if !maps.Equal(m.wanted, inputs) {
		for s, x := range m.of {
			maps.DeleteFunc(x.last, func(source string, _ partition.PipelineFigures) bool { return !inputs[input{s.pipeline, source}] })
		}
	}
	m.wanted = inputs
	m.mu.Unlock()
	for pipeline := range gone {
		m.Forget(pipeline)
	}
}

// Leave drops the gauges of a partition that has moved to another node. They would keep their last
// values, so sums over the nodes would be too high, and an alert on a suspended pipeline would never
// end. The counters stay, because they count what this node has done.
func (m *Metrics) Leave(p int32) {
	number := strconv.Itoa(int(p))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.affected.DeletePartialMatch(prometheus.Labels{"partition": number})
	for s, x := range m.of {
		if s.partition != number {
			continue
		}
		x.left = true
		// Another source's partition with this number may stay here, and sets the gauges again.
		for source, f := range x.last {
			f.OpenWindows, f.OpenKeys, f.StateBytes, f.ActorKeys = 0, 0, 0, 0
			f.Suspended, f.SlowsOthers, f.Watermark = false, 0, windows.Unset
			x.last[source] = f
		}
		for _, v := range []*prometheus.GaugeVec{m.delay, m.windows, m.keys, m.state, m.suspended, m.skipped, m.slows, m.actorKeys} {
			v.DeleteLabelValues(s.pipeline, s.partition)
		}
	}
}
