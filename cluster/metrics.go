package cluster

import "github.com/prometheus/client_golang/prometheus"

// Values of the label reason of refused messages.
const (
	refusedMailbox     = "mailbox"     // the actor's mailbox was full
	refusedHeld        = "held"        // too many messages held for the next activation
	refusedActivations = "activations" // MaxActivations reached
)

type metrics struct {
	members    prometheus.GaugeFunc
	actors     prometheus.Gauge
	started    prometheus.Counter
	passivated prometheus.Counter
	failed     prometheus.Counter
	dropped    prometheus.Counter
	refused    *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer, members func() int) (*metrics, error) {
	m := &metrics{
		members: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "gemello_cluster_members", Help: "Nodes that this node considers alive, including itself. The value is 1 on a node that runs without a cluster."}, func() float64 { return float64(members()) }),
		actors: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "gemello_cluster_device_actors", Help: "Device actors running on this node. A device actor is the in-memory handler of one active device."}),
		started: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_cluster_device_actors_activated_total", Help: "Device actors (the in-memory handlers of devices) that this node started."}),
		passivated: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_cluster_device_actors_passivated_total", Help: "Device actors (the in-memory handlers of devices) that were stopped because they were idle."}),
		failed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_cluster_device_actors_failed_total", Help: "Device actors (the in-memory handlers of devices) that were stopped because they panicked or could not start."}),
		dropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_cluster_messages_dropped_total", Help: "Internal messages that were accepted but never reached a device actor (the in-memory handler of a device), because the actor failed to start or the node stopped."}),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_cluster_messages_refused_total", Help: "Internal messages to device actors (the in-memory handlers of devices) that were rejected, by reason: mailbox (the actor's queue was full), held (too many messages were waiting for the actor to start) or activations (the node had its maximum number of actors)."}, []string{"reason"}),
	}
	for _, reason := range []string{refusedMailbox, refusedHeld, refusedActivations} {
		m.refused.WithLabelValues(reason)
	}
	if r == nil {
		return m, nil
	}
	for _, c := range []prometheus.Collector{m.members, m.actors, m.started, m.passivated, m.failed, m.dropped, m.refused} {
		if err := r.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}
