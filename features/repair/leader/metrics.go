package leader

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/features/repair/schedule"
)

type metrics struct {
	pending                    *prometheus.GaugeVec
	pieces, rows               *prometheus.CounterVec
	records, seconds, failures prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	return &metrics{
		pending: f.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_repair_due_ranges",
			Help: "Ranges of closed windows that wait for a repair. Only the node that runs the repairs reports them."}, []string{"pipeline"}),
		pieces: f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_repair_pieces_total",
			Help: "Finished pieces of automatic and requested repairs. Each piece is one scan of the past."}, []string{"pipeline"}),
		rows: f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_repair_rows_total",
			Help: "Rows that repairs have added, changed, withdrawn, found unchanged, or kept because they could not be computed."}, []string{"pipeline", "outcome"}),
		records: f.NewCounter(prometheus.CounterOpts{Name: "gemello_repair_read_records_total",
			Help: "Input records that the finished pieces of repairs have read."}),
		seconds: f.NewCounter(prometheus.CounterOpts{Name: "gemello_repair_seconds_total",
			Help: "Time during which pieces of repairs were running."}),
		failures: f.NewCounter(prometheus.CounterOpts{Name: "gemello_repair_failures_total",
			Help: "Failed attempts to compute or store a repair."}),
	}
}

func (m *metrics) count(pipeline string, r schedule.Result) {
	for outcome, n := range map[string]int64{"added": r.Added, "changed": r.Changed, "withdrawn": r.Withdrawn, "unchanged": r.Unchanged} {
		m.rows.WithLabelValues(pipeline, outcome).Add(float64(n))
	}
	for _, k := range r.Kept {
		m.rows.WithLabelValues(pipeline, "kept").Add(float64(k.Rows))
	}
}

func (m *metrics) forget(pipeline string) {
	m.pending.DeleteLabelValues(pipeline)
	m.pieces.DeleteLabelValues(pipeline)
	m.rows.DeletePartialMatch(prometheus.Labels{"pipeline": pipeline})
}
