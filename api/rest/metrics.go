package api

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics counts the calls of one surface, "service" or "admin".
type metrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	denied   *prometheus.CounterVec
	streams  prometheus.Gauge
	skipped  prometheus.Counter
}

func newMetrics(r prometheus.Registerer, surface string) (*metrics, error) {
	labels := prometheus.Labels{"surface": surface}
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_api_requests_total", ConstLabels: labels,
			Help: "API requests handled, by operation and HTTP status.",
		}, []string{"operation", "status"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "gemello_api_request_duration_seconds", ConstLabels: labels,
			Help:    "Time taken to handle an API request, by operation.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2.5, 12),
		}, []string{"operation"}),
		denied: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_api_auth_failures_total", ConstLabels: labels,
			Help: "API requests that were rejected because of their credentials, by reason.",
		}, []string{"reason"}),
		streams: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "gemello_api_live_streams", ConstLabels: labels,
			Help: "Open streams of POST /api/v1/live. Each browser tab that shows the console uses one stream.",
		}),
		skipped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_api_skipped_records_total", ConstLabels: labels,
			Help: "Topic records that live streams left out and reported as skipped, because of a rate limit or a slow client.",
		}),
	}
	if r == nil {
		return m, nil
	}
	list := []prometheus.Collector{m.requests, m.seconds, m.denied}
	if surface == "admin" { // which alone has such streams
		list = append(list, m.streams, m.skipped)
	}
	for _, c := range list {
		if err := r.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func (m *metrics) observe(operation string, status int, took time.Duration) {
	m.requests.WithLabelValues(operation, strconv.Itoa(status)).Inc()
	m.seconds.WithLabelValues(operation).Observe(took.Seconds())
}
