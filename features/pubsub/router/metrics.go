package router

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics are the metrics of a node's Router.
type Metrics struct {
	clients, subscriptions                 prometheus.Gauge
	sessions, sessionBytes                 prometheus.Gauge
	retained, retainedBytes                prometheus.Gauge
	published, delivered, wills, loads     prometheus.Counter
	lost, copied                           prometheus.Counter
	forbidden, expired, tooLarge           prometheus.Counter
	noSession, noSubscription, notRetained prometheus.Counter
}

// NewMetrics registers the metrics with r, unless r is nil.
func NewMetrics(r prometheus.Registerer) *Metrics {
	f := promauto.With(r)
	gauge := func(name, help string) prometheus.Gauge {
		return f.NewGauge(prometheus.GaugeOpts{Name: "gemello_pubsub_" + name, Help: help})
	}
	counter := func(name, help string) prometheus.Counter {
		return f.NewCounter(prometheus.CounterOpts{Name: "gemello_pubsub_" + name, Help: help})
	}
	skipped := f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_pubsub_skipped_total",
		Help: "Messages that a subscriber did not get because it may not read the topic, the message had expired, or the client takes no packet of that size."}, []string{"reason"})
	refused := f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_pubsub_refused_total",
		Help: "Sessions, subscriptions and retained messages that a limit of the MQTT broker refused."}, []string{"kind"})
	return &Metrics{
		clients:       gauge("clients", "MQTT connections on this node that can publish and subscribe."),
		subscriptions: gauge("subscriptions", "Subscriptions of this node's MQTT clients."),
		sessions:      gauge("sessions", "MQTT sessions that the broker stores, whether connected or not. All nodes report the same number."),
		sessionBytes:  gauge("session_bytes", "Memory that stored MQTT sessions take on each node."),
		retained:      gauge("retained_messages", "Retained MQTT messages. All nodes report the same number."),
		retainedBytes: gauge("retained_bytes", "Memory that retained MQTT messages take on each node."),
		published:     counter("published_total", "Messages that this node's devices, users and sinks published to subscribers."),
		delivered:     counter("delivered_total", "Messages sent to this node's subscribers."),
		wills:         counter("wills_total", "Wills that this node published."),
		loads:         counter("log_reads_total", "Reads of the broker's log for subscribers that had fallen behind the cache."),
		copied:        counter("copied_bytes_total", "Bytes of queued messages that this node copied to the end of the broker's log, to keep them from retention."),
		lost:          counter("lost_total", "Queued messages that the log's retention removed before their subscriber got them. The count is an upper bound."),

		forbidden: skipped.WithLabelValues("forbidden"), expired: skipped.WithLabelValues("expired"), tooLarge: skipped.WithLabelValues("too_large"),
		noSession: refused.WithLabelValues("session"), noSubscription: refused.WithLabelValues("subscription"), notRetained: refused.WithLabelValues("retained"),
	}
}

// CountLost adds to the queued messages that no subscriber will get.
func (m *Metrics) CountLost(messages int64) { m.lost.Add(float64(messages)) }
