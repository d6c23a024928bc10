package hub

import (
	"context"
	"errors"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/eventlog"
)

// checkAlone refuses to run a hub of several nodes on one that does not know the others: it
// would take all partitions from them. With adopt it may.
func checkAlone(ctx context.Context, log *eventlog.Log, cfg *config.Config, adopt bool) error {
	if len(cfg.Log.Kafka) == 0 || cfg.Cluster.Listen != "" || adopt {
		return nil
	}
	s, err := settings.Open(ctx, log, eventlog.NamesOf(cfg.Hub).Settings)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return nil // a new hub
	}
	if err != nil {
		return err
	}
	if s.Get(settings.Clustered) == nil {
		return nil
	}
	return config.Usagef("cluster.listen: hub %q is a cluster of several nodes; give this node a cluster address with --cluster.listen HOST:PORT, "+
		"or stop the other nodes and add --adopt to run this node alone", cfg.Hub)
}

// dissolve notes that a hub of several nodes has one that is alone.
func dissolve(ctx context.Context, node *actors.Node, cfg *config.Config) error {
	if cfg.Cluster.Listen != "" || node.Setting(settings.Clustered) == nil {
		return nil
	}
	return node.ChangeSetting(ctx, device.SettingChange{
		Setting: settings.Clustered, Action: "delete", Object: "cluster",
		Audit: device.Audit{Actor: "node", Credential: "hub key", Address: "local", RequestID: "start"},
	}, func([]byte) ([]byte, error) { return nil, nil })
}
