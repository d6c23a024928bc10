package pipelines

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct{ published, dropped *prometheus.CounterVec }

func newMetrics(r prometheus.Registerer) metrics {
	f := promauto.With(r)
	return metrics{
		published: f.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_edge_output_rows_total", Help: "Rows of a pipeline module that became messages.",
		}, []string{"module", "output"}),
		dropped: f.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_edge_output_dropped_total",
			Help: "Rows of a pipeline module that were dropped, by reason: too_large for a message, or store_full while the module was stopped (an upper bound).",
		}, []string{"module", "output", "reason"}),
	}
}

func (m metrics) forget(module string) {
	m.published.DeletePartialMatch(prometheus.Labels{"module": module})
	m.dropped.DeletePartialMatch(prometheus.Labels{"module": module})
}
