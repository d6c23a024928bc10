package clusterwatch

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// watchEvery is how often the Watch of a cluster member gets the node's outlook.
	watchEvery = 250 * time.Millisecond
	// A single node gets its outlook every probeEvery. If it uses Kafka, it also asks Kafka then, and
	// waits for probeWithin.
	probeEvery  = time.Second
	probeWithin = 5 * time.Second
)

// Run feeds the Watch until ctx ends.
func (w *Watch) Run(ctx context.Context, cfg *config.Config, node *actors.Node, log *eventlog.Log, now func() time.Time) {
	// Only a member of a cluster follows the log all the time. The embedded log needs no probe: it
	// is part of this process, and the disk component reports what is wrong with it.
	probe, every := len(cfg.Log.Kafka) > 0 && cfg.Cluster.Listen == "", watchEvery
	if cfg.Cluster.Listen == "" {
		every = probeEvery
	}
	for {
		o := node.Outlook()
		if probe {
			o.LogSilent = !logAnswers(ctx, log, cfg.Hub)
		}
		if ctx.Err() != nil {
			return
		}
		w.observe(&o, now())
		pause.Tick(ctx, every)
	}
}

// logAnswers reports whether any attempt within probeWithin gets an answer from the log.
func logAnswers(ctx context.Context, log *eventlog.Log, hub string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeWithin)
	defer cancel()
	for {
		_, err := outage.Await(ctx, func(ctx context.Context) (map[int32]int64, error) {
			return log.Stable(ctx, eventlog.NamesOf(hub).Checkpoints)
		})
		if err == nil {
			return true
		}
		if !pause.For(ctx, watchEvery) {
			return false
		}
	}
}

// Register adds the watch's metrics.
func (w *Watch) Register(r prometheus.Registerer) {
	r.MustRegister(
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "gemello_cluster_nodes_expected", Help: "Nodes that should be running: those that have joined the hub and have been neither shut down cleanly nor removed from the list of known nodes.",
		}, func() float64 { return float64(w.Report().Expected) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "gemello_cluster_nodes_live", Help: "Expected nodes that this node is in contact with, including itself.",
		}, func() float64 { return float64(w.Report().live) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "gemello_cluster_partitions_without_owner", Help: "Partitions that have been unavailable for at least 3 seconds and have no owner, or an owner that has failed.",
		}, func() (count float64) {
			for _, p := range w.Report().partitions {
				if p.Trouble == actors.PartitionNoOwner || p.Trouble == actors.PartitionAbandoned {
					count++
				}
			}
			return count
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "gemello_cluster_nodes_gone", Help: "Nodes that failed and have been neither restarted nor removed from the list of known nodes.",
		}, func() (gone float64) {
			for _, n := range w.Report().nodes {
				if n.State == api.NodeGone {
					gone++
				}
			}
			return gone
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "gemello_cluster_partitions_unavailable", Help: "Partitions that have been unavailable for at least 3 seconds, because no node owns them or their owner does not serve this node's requests.",
		}, func() float64 { return float64(len(w.Report().partitions)) }),
	)
}
