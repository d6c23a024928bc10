package rest

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	received prometheus.Counter
	sent     prometheus.Counter
	copied   prometheus.Counter
}

func newMetrics(r prometheus.Registerer, used func() int64) *metrics {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_files_" + name, Help: help})
	}
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_files_requests_total", Help: "Requests handled by the hub's blob endpoint, by operation and HTTP status.",
		}, []string{"operation", "status"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "gemello_files_request_seconds", Help: "Time taken to handle a request to the hub's blob endpoint, by operation.",
			Buckets: prometheus.ExponentialBuckets(0.001, 4, 10),
		}, []string{"operation"}),
		received: counter("received_bytes_total", "Bytes of files and file blocks uploaded to the hub's blob endpoint."),
		sent:     counter("sent_bytes_total", "Bytes of files downloaded from the hub's blob endpoint."),
		copied:   counter("copied_bytes_total", "Bytes of files and file blocks copied within the hub's blob storage."),
	}
	if r != nil {
		r.MustRegister(m.requests, m.seconds, m.received, m.sent, m.copied, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "gemello_files_stored_bytes", Help: "Disk space used by uploaded files and file blocks.",
		}, func() float64 { return float64(used()) }))
	}
	return m
}

func (m *metrics) observe(operation string, status int, took time.Duration) {
	m.requests.WithLabelValues(operation, strconv.Itoa(status)).Inc()
	m.seconds.WithLabelValues(operation).Observe(took.Seconds())
}
