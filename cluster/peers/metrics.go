package peers

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	processes prometheus.Gauge
	links     prometheus.Gauge
	timeout   prometheus.Gauge
	breaks    prometheus.Counter
	messages  *prometheus.CounterVec
	bytes     *prometheus.CounterVec
	busy      prometheus.Counter
	strangers *prometheus.CounterVec
}

// Values of the label direction.
const (
	sent     = "sent"
	received = "received"
)

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		processes: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "gemello_cluster_processes", Help: "Nodes that this node considers alive, including itself. This is the same number as gemello_cluster_members, but only nodes in a cluster export it."}),
		links: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "gemello_cluster_links", Help: "Open connections to other nodes."}),
		timeout: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "gemello_cluster_failure_timeout_seconds", Help: "How long another node may currently be silent before this node treats it as failed. A value above cluster.failure_timeout means that nodes have stalled recently."}),
		breaks: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_cluster_link_breaks_total", Help: "Connections to other nodes that broke or were closed."}),
		messages: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_cluster_link_messages_total", Help: "Messages exchanged with other nodes, including requests and each part of a response, by direction: sent or received."}, []string{"direction"}),
		bytes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_cluster_link_bytes_total", Help: "Bytes exchanged with other nodes, by direction: sent or received."}, []string{"direction"}),
		busy: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_cluster_link_busy_total", Help: "Messages to another node that were rejected as busy because too many were already in flight to that node."}),
		strangers: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_cluster_strangers_total", Help: "Connections and packets that this node rejected on its cluster ports, by reason and port: gossip (cluster membership) or links (messages between nodes)."}, []string{"port", "reason"}),
	}
	for _, direction := range []string{sent, received} {
		m.messages.WithLabelValues(direction)
		m.bytes.WithLabelValues(direction)
	}
	for _, port := range []string{portGossip, portLinks} {
		for _, reason := range []string{strangerKey, strangerClock, strangerMute, strangerFlood} {
			m.strangers.WithLabelValues(port, reason)
		}
	}
	if r == nil {
		return m, nil
	}
	for _, c := range m.all() {
		if err := r.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func (m *metrics) all() []prometheus.Collector {
	return []prometheus.Collector{m.processes, m.links, m.timeout, m.breaks, m.messages, m.bytes, m.busy, m.strangers}
}

// unregister makes room for another attempt to start.
func (m *metrics) unregister(r prometheus.Registerer) {
	if r == nil {
		return
	}
	for _, c := range m.all() {
		r.Unregister(c)
	}
}

// Values of the label port.
const (
	portGossip = "gossip"
	portLinks  = "links"
)
