package children

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	scopeReads, lookups, reported *prometheus.CounterVec
	writes                        prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	results := func(name, help string, values ...string) *prometheus.CounterVec {
		v := f.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{"result"})
		for _, value := range values {
			v.WithLabelValues(value)
		}
		return v
	}
	return &metrics{
		scopeReads: results("gemello_edge_scope_reads_total",
			"Attempts of a gateway to read all of its children on the hub, by result: read or failed.", "read", "failed"),
		lookups: results("gemello_edge_identity_lookups_total",
			"Requests of a gateway for one identity on the hub, by result: found, unknown, failed, or limited if the gateway had asked too often and did not ask.",
			"found", "unknown", "failed", "limited"),
		reported: results("gemello_edge_reported_patches_total",
			"Patches of reported properties that a gateway sent to the hub, by result: accepted or refused.", "accepted", "refused"),
		writes: f.NewCounter(prometheus.CounterOpts{Name: "gemello_edge_identity_writes_total",
			Help: "Changes that a gateway made to its copies of the hub's identities and twins."}),
	}
}
