package registry

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// sessionMetrics count the sessions that wait for their client, on all partitions.
type sessionMetrics struct {
	stored prometheus.Gauge

	mu          sync.Mutex // guards byPartition
	byPartition map[int32]int64
}

func newSessionMetrics() *sessionMetrics {
	return &sessionMetrics{
		stored:      prometheus.NewGauge(prometheus.GaugeOpts{Name: "mqtt_stored_sessions", Help: "Persistent MQTT sessions whose client is currently offline."}),
		byPartition: map[int32]int64{},
	}
}

func (m *sessionMetrics) observe(p int32, sessions int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stored.Add(float64(sessions - m.byPartition[p]))
	m.byPartition[p] = sessions
}
