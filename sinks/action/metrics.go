package action

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// outcome says what became of a row. It is the label of a metric.
type outcome string

const (
	applied  outcome = "applied"
	repeated outcome = "repeated"
	backfill outcome = "backfill"
	expired  outcome = "expired"
	overflow outcome = "overflow"
	invalid  outcome = "invalid"
	failed   outcome = "failed"
)

// Metrics are shared by the action sinks of a node.
type Metrics struct {
	rows     *prometheus.CounterVec
	limited  *prometheus.CounterVec
	feedback *prometheus.CounterVec

	mu    sync.Mutex     // guards users
	users map[string]int // sinks that have opened a writer, by name
}

// NewMetrics registers the metrics of actions. With a nil registerer they are not exposed.
func NewMetrics(r prometheus.Registerer) *Metrics {
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return promauto.With(r).NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	return &Metrics{
		users: map[string]int{},
		rows: counter("gemello_action_rows_total",
			"Rows that an action sink has handled, by outcome: applied, repeated, backfill, expired, overflow, invalid or failed.", "sink", "outcome"),
		limited: counter("gemello_action_rate_limited_total",
			"Rows of an action sink that exceeded the rate limit of their device.", "sink"),
		feedback: counter("gemello_action_feedback_total",
			"Rows of an action sink that appear to be caused by the sink's own twin updates.", "sink"),
	}
}

// counters are the metrics of one sink. They exist from the sink's first writer until the last sink
// of that name is closed, so a sink that only checks a new definition does not reset them.
type counters struct {
	metrics *Metrics
	sink    string
	opened  bool // guarded by metrics.mu
}

func (c *counters) count(o outcome) { c.metrics.rows.WithLabelValues(c.sink, string(o)).Inc() }

func (c *counters) open() {
	m := c.metrics
	m.mu.Lock()
	defer m.mu.Unlock()
	if c.opened {
		return
	}
	c.opened = true
	m.users[c.sink]++
	for _, o := range []outcome{applied, repeated, backfill, expired, overflow, invalid, failed} {
		m.rows.WithLabelValues(c.sink, string(o))
	}
	m.limited.WithLabelValues(c.sink)
	m.feedback.WithLabelValues(c.sink)
}

func (c *counters) close() {
	m := c.metrics
	m.mu.Lock()
	defer m.mu.Unlock()
	if !c.opened {
		return
	}
	c.opened = false
	if m.users[c.sink]--; m.users[c.sink] == 0 {
		delete(m.users, c.sink)
		for _, v := range []*prometheus.CounterVec{m.rows, m.limited, m.feedback} {
			v.DeletePartialMatch(prometheus.Labels{"sink": c.sink})
		}
	}
}
