package logserver

import "github.com/prometheus/client_golang/prometheus"

// metrics of a server. What the storage does is counted there.
type metrics struct {
	connections prometheus.Gauge
	accepted    prometheus.Counter
	requests    *prometheus.CounterVec // by name of the request
	received    prometheus.Counter
	sent        prometheus.Counter
	appends     prometheus.Counter
	appended    prometheus.Counter
	fetched     prometheus.Counter
	throttled   prometheus.Counter
	refused     prometheus.Counter
	anonymous   prometheus.Counter
	panics      prometheus.Counter
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_log_" + name, Help: help})
	}
	m := &metrics{
		connections: prometheus.NewGauge(prometheus.GaugeOpts{Name: "gemello_log_connections", Help: "Open client connections to the embedded log."}),
		accepted:    counter("connections_accepted_total", "Client connections that the embedded log accepted."),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_log_requests_total", Help: "Kafka protocol requests that the embedded log handled, by request type.",
		}, []string{"request"}),
		received:  counter("received_bytes_total", "Bytes of requests that the embedded log received."),
		sent:      counter("sent_bytes_total", "Bytes of responses that the embedded log sent."),
		appends:   counter("append_batches_total", "Record batches that producers sent to the embedded log."),
		appended:  counter("append_bytes_total", "Bytes of record batches that producers sent to the embedded log."),
		fetched:   counter("fetch_bytes_total", "Bytes of record batches that the embedded log sent to consumers."),
		throttled: counter("requests_throttled_total", "Requests that had to wait, and fetches that returned less data, because the embedded log was low on memory."),
		refused:   counter("connections_refused_total", "Connections that the embedded log closed because the client sent invalid data or did not read its responses."),
		anonymous: counter("anonymous_refused_total", "Connections that the embedded log closed because the client had to sign in and did not."),
		panics:    counter("request_panics_total", "Requests that failed because of a bug in the embedded log. Please report any value above 0."),
	}
	if r == nil {
		return m, nil
	}
	for _, c := range []prometheus.Collector{
		m.connections, m.accepted, m.requests, m.received, m.sent, m.appends, m.appended, m.fetched, m.throttled, m.refused, m.anonymous, m.panics,
	} {
		if err := r.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}
