package hub

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/internal/pki"
)

// legacyHandshakes tells who still needs tls.legacy_suites, so that it can be switched off
// when nobody does.
func legacyHandshakes(id *pki.Identity) prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "gemello_tls_legacy_handshakes_total",
		Help: "TLS connections, of any protocol, that used the old cipher suite allowed by tls.legacy_suites.",
	}, func() float64 { return float64(id.LegacyHandshakes()) })
}
