package hub

import (
	"context"
	"slices"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/monitor"
	"github.com/gemello/gemello/internal/pki"
)

// startMonitoring registers the metrics of the node's state and shows the running node on the
// metrics listener, until stop is called.
func (n *nodeServers) startMonitoring(health api.Health) (stop func()) {
	recent := &monitor.RecentHealth{Health: health, Elapsed: n.Env.Clock.Elapsed}
	stopReading := monitor.Register(n.registry, monitor.Options{
		Identity: monitor.Identity{Version: n.Env.Version, Hub: n.cfg.Hub, Node: n.Env.Node},
		Logger:   n.Env.Logger, Elapsed: n.Env.Clock.Elapsed,
		Health: recent, Disk: n.disk.usage, Workers: n.workers,
		Certificates: func() []pki.InUse { return slices.Concat(n.Env.Identity.InUse(), n.cas.InUse()) },
		Webhooks:     n.webhookNames,
		Topics:       func() []string { return append(n.node.ResultTopics(), n.node.Plan().Routing.Topics()...) },
		Log:          n.log, Devices: n.countDevices, WithoutCopy: n.partitionsWithoutCopy,
	})
	detach := n.Env.Monitor.Attach(recent, n.registry)
	return func() {
		detach()
		stopReading()
	}
}

func (n *nodeServers) workers() (all []monitor.Worker) {
	for _, s := range n.node.Statuses() {
		all = append(all, monitor.Worker{Kind: s.Kind, Partition: s.Partition, Lag: s.Lag})
	}
	return all
}

func (n *nodeServers) webhookNames() (names []string) {
	for _, w := range n.node.Plan().Routing.Webhooks {
		names = append(names, w.Name)
	}
	return names
}

func (n *nodeServers) countDevices(ctx context.Context) (*api.DeviceCounts, error) {
	return statusAdapter{n}.devices(ctx, n.watch.Report())
}

// partitionsWithoutCopy counts the partitions that should have a standby copy and have none. A node
// that was drained is no longer expected, so the last node of a hub misses no copies.
func (n *nodeServers) partitionsWithoutCopy(ctx context.Context) (count int, err error) {
	report := n.watch.Report()
	switch {
	case n.cfg.Cluster.Standbys == 0 || report.Expected == 1:
		return 0, nil
	case report.NoLog():
		return 0, errNoLog
	}
	for _, p := range n.node.ClusterStatus(ctx).Partitions {
		if len(p.Copies) == 0 {
			count++
		}
	}
	return count, nil
}
