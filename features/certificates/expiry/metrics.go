package expiry

import "github.com/prometheus/client_golang/prometheus"

// numbers are the counts of one look.
type numbers struct {
	devices, revoked, overdue int64
	before                    [4]int64 // certificates that expire before now, and within 1, 7 and 30 days
}

// metrics are vectors even without labels, so that a hub without a CA exports none of them.
type metrics struct{ caExpiry, devices, expiring *prometheus.GaugeVec }

func newMetrics(r prometheus.Registerer) *metrics {
	m := &metrics{
		caExpiry: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "gemello_device_ca_expiry_timestamp_seconds",
			Help: "When the CA that issues the certificates of devices expires, as Unix time.",
		}, []string{}),
		devices: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "gemello_device_certificates",
			Help: "Devices of the whole hub by the state of their issued certificate: valid, overdue (in the last quarter of its validity, " +
				"and in its last 30 days), expired or revoked. Disabled devices are never overdue or expired.",
		}, []string{"state"}),
		expiring: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "gemello_device_certificates_expiring",
			Help: "Enabled devices of the whole hub whose issued certificate is still valid, but expires within 1d, 7d or 30d.",
		}, []string{"within"}),
	}
	r.MustRegister(m.caExpiry, m.devices, m.expiring)
	return m
}

func (m *metrics) set(n numbers) {
	expired := n.before[0]
	for state, count := range map[string]int64{"valid": max(0, n.devices-expired-n.overdue), "overdue": n.overdue, "expired": expired, "revoked": n.revoked} {
		m.devices.WithLabelValues(state).Set(float64(count))
	}
	for i, within := range []string{"1d", "7d", "30d"} {
		m.expiring.WithLabelValues(within).Set(float64(n.before[i+1] - expired))
	}
}
