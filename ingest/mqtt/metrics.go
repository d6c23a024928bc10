package mqtt

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/ingest"
)

type metrics struct {
	connections prometheus.Gauge
	applicants  prometheus.Gauge
	handshakes  prometheus.Gauge
	connects    *prometheus.CounterVec
	disconnects *prometheus.CounterVec
	refused     *prometheus.CounterVec
	received    [3]prometheus.Counter // by QoS
	bytes       prometheus.Counter
	repeats     prometheus.Counter
	ack         prometheus.Histogram
	twin        *prometheus.CounterVec
	desired     *prometheus.CounterVec
	methods     *prometheus.CounterVec
	takeovers   prometheus.Counter
	flapping    prometheus.Counter
	evicted     prometheus.Counter
	delayed     prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_mqtt_" + name, Help: help})
	}
	vec := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_mqtt_" + name, Help: help}, labels)
	}
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "gemello_mqtt_" + name, Help: help})
	}
	received := vec("messages_received_total", "Telemetry messages received over MQTT, by QoS level.", "qos")
	m := &metrics{
		connections: gauge("connections", "Open MQTT connections that have been authenticated."),
		applicants:  gauge("registration_connections", "Open MQTT connections of devices that are registering with the provisioning service. They are not counted in gemello_mqtt_connections."),
		handshakes:  gauge("pending_handshakes", "MQTT connections that have been accepted but have not received a CONNACK yet."),
		connects:    vec("connects_total", "MQTT connection attempts, by result (accepted, refused or failed) and reason.", "result", "reason"),
		disconnects: vec("disconnects_total", "Authenticated MQTT connections that were closed, by reason.", "reason"),
		refused:     vec("refused_total", "MQTT packets and messages that were rejected, by reason.", "reason"),
		received:    [3]prometheus.Counter{received.WithLabelValues("0"), received.WithLabelValues("1"), received.WithLabelValues("2")},
		bytes:       counter("received_bytes_total", "Bytes of telemetry message bodies received over MQTT."),
		repeats:     counter("bridge_repeats_total", "Retained messages that a bridge repeated just after connecting. They reached subscribers, but were not stored as telemetry again."),
		ack: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "gemello_mqtt_publish_ack_seconds",
			Help:    "Time from receiving an MQTT message until the log confirms that the message is stored.",
			Buckets: prometheus.ExponentialBuckets(0.0005, 2, 15),
		}),
		twin:      vec("twin_requests_total", "Device twin requests handled over MQTT, by status code.", "status"),
		desired:   vec("desired_notifications_total", "Updates of desired properties that the hub tried to send to devices over MQTT, by outcome.", "outcome"),
		methods:   vec("method_requests_total", "Direct method requests that the hub tried to send over MQTT, by outcome. A request is dropped if the device is not subscribed, is disconnecting or is not reading.", "outcome"),
		takeovers: counter("session_takeovers_total", "MQTT connections that were closed because the same device or module connected again."),
		flapping:  counter("session_flapping_total", "Times that a device or module replaced its own MQTT connection 10 times within a minute. This usually means that two clients use the same ID."),
		evicted:   counter("sessions_evicted_total", "Always 0. MQTT sessions are stored with their devices and are never evicted."),
		delayed:   counter("refusals_delayed_total", "Rejected MQTT connections whose response was delayed to slow down the guessing of credentials."),
	}
	if r != nil {
		r.MustRegister(m.connections, m.applicants, m.handshakes, m.connects, m.disconnects, m.refused, received,
			m.bytes, m.repeats, m.ack, m.twin, m.desired, m.methods, m.takeovers, m.flapping, m.evicted, m.delayed)
	}
	return m
}

// open returns the gauge that counts a connection.
func (m *metrics) open(c *conn) prometheus.Gauge {
	if c.applicant != nil {
		return m.applicants
	}
	return m.connections
}

func (m *metrics) accepted()             { m.connects.WithLabelValues("accepted", "").Inc() }
func (m *metrics) rejected(why string)   { m.connects.WithLabelValues("refused", why).Inc() }
func (m *metrics) failed(why string)     { m.connects.WithLabelValues("failed", why).Inc() }
func (m *metrics) refuse(why string)     { m.refused.WithLabelValues(why).Inc() }
func (m *metrics) ended(r ingest.Reason) { m.disconnects.WithLabelValues(string(r)).Inc() }
