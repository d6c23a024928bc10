package peer

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	connections prometheus.Gauge
	refused     prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	m := &metrics{
		connections: prometheus.NewGauge(prometheus.GaugeOpts{Name: "gemello_amqp_connections", Help: "Open AMQP connections from devices, services and event readers."}),
		refused:     prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_amqp_refused_total", Help: "AMQP connections that were rejected or closed before their handshake finished."}),
	}
	if r != nil {
		r.MustRegister(m.connections, m.refused)
	}
	return m
}
