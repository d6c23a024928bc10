package agent

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/edge/agent/lifecycle"
)

type metrics struct {
	deploymentCode     prometheus.Gauge
	deploymentFailures prometheus.Counter
	modules            *prometheus.GaugeVec
	exits              *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer) *metrics {
	m := &metrics{
		deploymentCode: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "gemello_edge_deployment_code",
			Help: "Status of the gateway's latest deployment: 200 applied, 400 unreadable, 412 unknown schema version, 417 no deployment, 500 failed, or 0 if it has not been checked yet.",
		}),
		deploymentFailures: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_edge_deployment_failures_total", Help: "Failed attempts to apply a deployment on the gateway.",
		}),
		modules: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "gemello_edge_modules", Help: "Modules of the gateway's deployment, by status: unknown, running, backoff, stopped or failed.",
		}, []string{"status"}),
		exits: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_edge_module_exits_total", Help: "Times that a module exited without being told to, or could not be started.",
		}, []string{"module"}),
	}
	if r != nil {
		r.MustRegister(m.deploymentCode, m.deploymentFailures, m.modules, m.exits)
	}
	return m
}

func (m *metrics) count(states []lifecycle.State) {
	counts := map[lifecycle.Status]float64{lifecycle.Unknown: 0, lifecycle.Running: 0, lifecycle.BackingOff: 0, lifecycle.Stopped: 0, lifecycle.Failed: 0}
	for _, s := range states {
		counts[s.Status]++
	}
	for status, n := range counts {
		m.modules.WithLabelValues(string(status)).Set(n)
	}
}
