package metrics

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/partition"
)

// Metrics has the Prometheus series of all pipelines on a node. It is safe for concurrent use.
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
	actorKeys *prometheus.GaugeVec
	calls     *prometheus.CounterVec

	now func() time.Time

	mu     sync.Mutex                // guards the following and what they hold; nothing blocks while it is held
	of     map[series]*seriesMetrics // what was observed last
	wanted map[input]bool            // nil before the first call of Retain

	confirmed map[string][]string // by pipeline: remark.Tally.Confirmed of all partitions of this node
}

// input is a source that a pipeline reads.
type input struct{ pipeline, source string }

// series are the labels of a pipeline's metrics. Its queries can have several sources, whose
// partitions of one number share them.
type series struct{ pipeline, partition string }

// seriesMetrics are the metrics with the labels of one series. They are looked up only once, because
// each of a thousand pipelines has ten in each partition.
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

// New returns the metrics of a node, and registers them unless r is nil. The lag of watermarks is
// measured against the clock now.
func New(r prometheus.Registerer, now func() time.Time) *Metrics {
	pipe := []string{"pipeline", "partition"}
	m := &Metrics{
		records: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "pipe_records_total",
			Help: "Input records of a pipeline, by result. A record that holds several events counts once per event.",
		}, append(pipe, "result")),
		rows: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "pipe_records_out_total",
			Help: "Result rows that a pipeline produced.",
		}, pipe),
		delay: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_watermark_lag_seconds",
			Help: "How far the watermark of a pipeline is behind the wall clock.",
		}, pipe),
		windows: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_open_windows",
			Help: "Windows of a pipeline that contain data and have not closed yet.",
		}, pipe),
		keys: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_state_keys",
			Help: "Group keys for which a pipeline currently holds state.",
		}, pipe),
		state: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_state_bytes",
			Help: "Size of the window state of a pipeline, both in memory and spilled to disk.",
		}, pipe),
		suspended: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_suspended",
			Help: "1 if a pipeline is suspended because its output rejects rows or a user function exceeded a limit, otherwise 0.",
		}, pipe),
		skipped: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_skipped_records",
			Help: "Records that a pipeline skipped because retention deleted them while it was suspended or catching up, counted since the pipeline was created. The count survives restarts.",
		}, pipe),
		slows: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_slows_others",
			Help: "1 if a pipeline takes so much processing time that it delays the other pipelines that read the same topic, otherwise 0.",
		}, pipe),
		cpu: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "pipe_cpu_seconds_total",
			Help: "Estimated processing time of a pipeline. Pipelines that share a partition split its processing time in proportion to their input records and result rows.",
		}, pipe),
		affected: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_affected_records",
			Help: "Records and values of the last 10 minutes that a pipeline did not use as they were sent, by kind."}, []string{"pipeline", "partition", "source", "kind"}),
		actorKeys: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "pipe_actor_keys",
			Help: "Keys for which the actors of a pipeline have state or timers.",
		}, pipe),
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "pipe_actor_calls_total",
			Help: "Calls of the actors of a pipeline, by handler: onMessage or onTimer.",
		}, append(pipe, "handler")),

		confirmed: map[string][]string{},
		now:       now,
		of:        map[series]*seriesMetrics{},
	}

	if r != nil {
		prometheus.WrapRegistererWithPrefix("gemello_", r).MustRegister(
			m.records, m.rows, m.delay, m.windows, m.keys, m.state, m.suspended,
			m.skipped, m.slows, m.affected, m.cpu, m.actorKeys, m.calls,
		)
	}
	return m
}

// metricsOf returns the metrics with these labels. It returns nil if the pipeline no longer reads
// the source, which a core finds out a moment later.
func (m *Metrics) metricsOf(source string, s series) *seriesMetrics {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.wanted != nil && !m.wanted[input{pipeline: s.pipeline, source: source}] {
		return nil
	}

	old := m.of[s]
	if old != nil && !old.left {
		return old
	}

	x := &seriesMetrics{
		last:      map[string]partition.PipelineFigures{},
		rows:      m.rows.WithLabelValues(s.pipeline, s.partition),
		cpu:       m.cpu.WithLabelValues(s.pipeline, s.partition),
		windows:   m.windows.WithLabelValues(s.pipeline, s.partition),
		keys:      m.keys.WithLabelValues(s.pipeline, s.partition),
		state:     m.state.WithLabelValues(s.pipeline, s.partition),
		suspended: m.suspended.WithLabelValues(s.pipeline, s.partition),
		skipped:   m.skipped.WithLabelValues(s.pipeline, s.partition),
		slows:     m.slows.WithLabelValues(s.pipeline, s.partition),
	}
	if old != nil {
		x.last = old.last // the counters continue from there
	}
	m.of[s] = x
	return x
}
