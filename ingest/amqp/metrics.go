package amqp

import "github.com/prometheus/client_golang/prometheus"

// metrics count what devices do; those of connections are package peer's.
type metrics struct {
	devices         prometheus.Gauge
	messages, bytes prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	m := &metrics{
		devices:  prometheus.NewGauge(prometheus.GaugeOpts{Name: "gemello_amqp_devices", Help: "Devices and modules connected over AMQP. One connection can carry many devices."}),
		messages: prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_amqp_messages_received_total", Help: "Telemetry messages received over AMQP. Each message in a batch counts separately."}),
		bytes:    prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_amqp_received_bytes_total", Help: "Bytes of telemetry message bodies received over AMQP."}),
	}
	if r != nil {
		r.MustRegister(m.devices, m.messages, m.bytes)
	}
	return m
}

func (m *metrics) received(messages, bytes int) {
	m.messages.Add(float64(messages))
	m.bytes.Add(float64(bytes))
}
