package monitor

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api"
)

// level turns a condition into the value of a metric. Like /healthz, it counts a component in an
// unknown condition as degraded.
func level(c api.Condition) float64 {
	switch c {
	case api.Available:
		return 0
	case api.Unavailable:
		return 2
	default:
		return 1
	}
}

// components is a reading of a node's health.
type components []api.Component

func (c components) Components() []api.Component { return c }

// healthGauges exports what /healthz and /readyz answer. The components named in usual are exported
// as available when /healthz does not list them.
func healthGauges(health api.Health, usual ...string) *gauges {
	g := &gauges{}
	status := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_health_status", Help: "Status of this node in /healthz: 0 for available, 1 for degraded, 2 for unavailable.",
	}, []string{}))
	ready := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_health_ready", Help: "1 if this node can serve clients, so that /readyz returns 200, otherwise 0.",
	}, []string{}))
	component := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_health_component_status", Help: "State of each component in /healthz: 0 for available, 1 for degraded or unknown, 2 for unavailable.",
	}, []string{"component"}))
	g.fill = func() func() {
		list := components(health.Components())
		return func() {
			probes := api.Probes{Health: list}
			status.WithLabelValues().Set(level(probes.Status()))
			if r := ready.WithLabelValues(); probes.Ready() {
				r.Set(1)
			}
			worst := map[string]float64{} // two problems can have one name
			for _, name := range usual {
				worst[name] = 0
			}
			for _, c := range list {
				name := label(c.Name)
				worst[name] = max(worst[name], level(c.State))
			}
			for name, value := range worst {
				component.WithLabelValues(name).Set(value)
			}
		}
	}
	return g
}
