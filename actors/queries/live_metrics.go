package queries

import "github.com/prometheus/client_golang/prometheus"

// liveMetrics are the metrics of live queries.
type liveMetrics struct {
	queries prometheus.Gauge
	events  *prometheus.CounterVec // live_query_events_total{event}
	cuts    *prometheus.CounterVec // live_query_cuts_total{reason}
	resyncs prometheus.Counter
}

func newLiveMetrics() *liveMetrics {
	return &liveMetrics{
		queries: prometheus.NewGauge(prometheus.GaugeOpts{Name: "live_queries", Help: "Live device queries that are currently open."}),
		events:  prometheus.NewCounterVec(prometheus.CounterOpts{Name: "live_query_events_total", Help: "Events queued for the clients of live queries, by event: added, changed, removed or reset."}, []string{"event"}),
		cuts:    prometheus.NewCounterVec(prometheus.CounterOpts{Name: "live_query_cuts_total", Help: "Live queries that this node closed, by reason: slow (the client did not keep up), rows (the node's live queries held too many rows), stopping (the node was stopping), missed (changes were missed while the query resumed) or failed (a stored twin was unreadable)."}, []string{"reason"}),
		resyncs: prometheus.NewCounter(prometheus.CounterOpts{Name: "live_query_resyncs_total", Help: "Times that a live query read a partition again because it had missed changes, for example after the partition moved to another node."}),
	}
}

func (m *liveMetrics) register(r prometheus.Registerer, rows func() float64) {
	r.MustRegister(m.queries, m.events, m.cuts, m.resyncs,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "live_query_rows", Help: "Rows in the results of all open live queries. The node keeps a key and a checksum in memory for each row."}, rows))
}
