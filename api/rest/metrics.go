package rest

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics counts the calls of one surface, "service" or "admin".
type Metrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	Denied   *prometheus.CounterVec
	Streams  prometheus.Gauge
	Skipped  prometheus.Counter
}

// NewMetrics creates the metrics of a surface, and registers them unless r is nil.
func NewMetrics(r prometheus.Registerer, surface string) (*Metrics, error) {
	labels := prometheus.Labels{"surface": surface}
	m := &Metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_api_requests_total", ConstLabels: labels,
			Help: "API requests handled, by operation and HTTP status.",
		}, []string{"operation", "status"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "gemello_api_request_duration_seconds", ConstLabels: labels,
			Help:    "Time taken to handle an API request, by operation.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2.5, 12),
		}, []string{"operation"}),
		Denied: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_api_auth_failures_total", ConstLabels: labels,
			Help: "API requests that were rejected because of their credentials, by reason.",
		}, []string{"reason"}),
		Streams: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "gemello_api_live_streams", ConstLabels: labels,
			Help: "Open streams of POST /api/v1/live. Each browser tab that shows the console uses one stream.",
		}),
		Skipped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_api_skipped_records_total", ConstLabels: labels,
			Help: "Topic records that live streams left out and reported as skipped, because of a rate limit or a slow client.",
		}),
	}
	if r == nil {
		return m, nil
	}
	list := []prometheus.Collector{m.requests, m.seconds, m.Denied}
	if surface == "admin" { // which alone has such streams
		list = append(list, m.Streams, m.Skipped)
	}
	for _, c := range list {
		if err := r.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func (m *Metrics) observe(operation string, status int, took time.Duration) {
	m.requests.WithLabelValues(operation, strconv.Itoa(status)).Inc()
	m.seconds.WithLabelValues(operation).Observe(took.Seconds())
}
