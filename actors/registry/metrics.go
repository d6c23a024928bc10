package registry

import "github.com/prometheus/client_golang/prometheus"

// metrics are those of requests to the cores of devices, and of what these do.
type metrics struct {
	busy     prometheus.Counter
	commands *commandMetrics
	routing  *routingMetrics
	sessions *sessionMetrics
	latest   *latestMetrics
}

func newMetrics(r prometheus.Registerer) *metrics {
	m := &metrics{
		busy:     prometheus.NewCounter(prometheus.CounterOpts{Name: "core_requests_refused_total", Help: "Requests that were rejected because the request queue of a partition was full."}),
		commands: newCommandMetrics(), routing: newRoutingMetrics(), sessions: newSessionMetrics(), latest: newLatestMetrics(),
	}
	if r != nil {
		r = prometheus.WrapRegistererWithPrefix("gemello_", r)
		m.commands.register(r)
		m.routing.register(r)
		r.MustRegister(m.busy, m.sessions.stored, m.latest.messages, m.latest.tooOld)
	}
	return m
}
