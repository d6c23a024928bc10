package hawkbit

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	requests  *prometheus.CounterVec
	delayed   prometheus.Counter
	deferred  prometheus.Counter
	downloads prometheus.Gauge
	bytes     prometheus.Counter
	broken    *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer) *metrics {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_hawkbit_requests_total", Help: "Requests to the hawkBit device API, by operation and HTTP status.",
		}, []string{"operation", "status"}),
		delayed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_hawkbit_requests_delayed_total", Help: "Requests to the hawkBit device API that were delayed because their device exceeded its rate limit.",
		}),
		deferred: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_hawkbit_offers_deferred_total", Help: "Polls that were not shown their device's offer because the node was close to updates.max_downloads.",
		}),
		downloads: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "gemello_hawkbit_downloads", Help: "Downloads of update images that are in progress.",
		}),
		bytes: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_hawkbit_sent_bytes_total", Help: "Bytes of update images sent to devices.",
		}),
		broken: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_hawkbit_downloads_interrupted_total", Help: "Downloads of update images that ended early, by reason: the client disconnected, the download stalled, or the storage failed.",
		}, []string{"reason"}),
	}
	if r != nil {
		r.MustRegister(m.requests, m.delayed, m.deferred, m.downloads, m.bytes, m.broken)
	}
	return m
}
