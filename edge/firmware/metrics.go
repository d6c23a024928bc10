package firmware

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	stored          prometheus.Gauge
	fetched, passed prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	return &metrics{
		stored: f.NewGauge(prometheus.GaugeOpts{Name: "gemello_edge_firmware_bytes",
			Help: "Size of the update images that a gateway keeps or is fetching for its children."}),
		fetched: f.NewCounter(prometheus.CounterOpts{Name: "gemello_edge_firmware_fetched_bytes_total",
			Help: "Bytes of update images that a gateway has downloaded from the hub."}),
		passed: f.NewCounter(prometheus.CounterOpts{Name: "gemello_edge_firmware_passed_through_total",
			Help: "Downloads that a gateway passed through from the hub, because it had no room for the image."}),
	}
}
