package bridge

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	connected prometheus.Gauge
	standby   prometheus.Gauge
	connects  prometheus.Counter
	failures  prometheus.Counter
	inflight  prometheus.Gauge
	appended  prometheus.Counter
	bytes     prometheus.Counter
	retried   prometheus.Counter
	refused   *prometheus.CounterVec
}

func newMetrics(name string, r prometheus.Registerer) (*metrics, error) {
	labels := prometheus.Labels{"bridge": name}
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "gemello_bridge_" + name, Help: help, ConstLabels: labels})
	}
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_bridge_" + name, Help: help, ConstLabels: labels})
	}
	m := &metrics{
		connected: gauge("connected", "1 if the bridge is connected and subscribed to its MQTT broker, otherwise 0."),
		standby:   gauge("standby", "1 if the bridge runs on one node at a time and another node currently runs it, otherwise 0."),
		connects:  counter("connections_total", "Connections that the bridge opened to its MQTT broker."),
		failures:  counter("connection_failures_total", "Failed attempts by the bridge to connect or subscribe to its MQTT broker."),
		inflight:  gauge("inflight_messages", "Messages that the bridge has received and that are not yet stored in the log."),
		appended:  counter("messages_total", "Messages that the bridge stored in the log."),
		bytes:     counter("message_bytes_total", "Bytes of message bodies that the bridge stored in the log."),
		retried:   counter("retries_total", "Messages that the bridge could not store in the log and left for the MQTT broker to send again."),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_bridge_refused_messages_total",
			Help: "Messages that the bridge rejected permanently, by reason: topic, device_id, name_collision, too_large, properties, unknown_device, not_authorized or invalid.", ConstLabels: labels}, []string{"reason"}),
	}
	for _, reason := range reasons {
		m.refused.WithLabelValues(string(reason))
	}
	if r == nil {
		return m, nil
	}
	for _, c := range []prometheus.Collector{m.connected, m.standby, m.connects, m.failures, m.inflight, m.appended, m.bytes, m.retried, m.refused} {
		if err := r.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}
