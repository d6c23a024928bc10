package uplink

import (
	"net"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	connected                prometheus.Gauge
	connects                 prometheus.Counter
	failures                 *prometheus.CounterVec
	sessions, sent, received atomic.Int64
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	m := &metrics{
		connected: f.NewGauge(prometheus.GaugeOpts{Name: "gemello_edge_uplink_connected", Help: "1 while the gateway is connected to its hub, otherwise 0."}),
		connects:  f.NewCounter(prometheus.CounterOpts{Name: "gemello_edge_uplink_connects_total", Help: "Connections that the gateway has established to its hub."}),
		failures: f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_edge_uplink_failures_total",
			Help: "Connections to the hub that failed or were lost, by cause."}, []string{"cause"}),
	}
	m.failures.WithLabelValues(string(CauseUnreachable))
	read := func(n *atomic.Int64) func() float64 { return func() float64 { return float64(n.Load()) } }
	f.NewGaugeFunc(prometheus.GaugeOpts{Name: "gemello_edge_uplink_sessions", Help: "Children and modules that are connected to the hub through the gateway."}, read(&m.sessions))
	f.NewCounterFunc(prometheus.CounterOpts{Name: "gemello_edge_uplink_sent_bytes_total", Help: "Bytes sent to the hub, including TLS but not TCP/IP headers."}, read(&m.sent))
	f.NewCounterFunc(prometheus.CounterOpts{Name: "gemello_edge_uplink_received_bytes_total", Help: "Bytes received from the hub, including TLS but not TCP/IP headers."}, read(&m.received))
	return m
}

// countedConn counts the bytes of a TCP connection.
type countedConn struct {
	net.Conn
	metrics *metrics
}

func (c *countedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.metrics.received.Add(int64(n))
	return n, err
}

func (c *countedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.metrics.sent.Add(int64(n))
	return n, err
}
