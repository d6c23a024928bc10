package hub

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/eventlog"
)

// resolvePartitions refuses a configuration whose partition count is not that of the existing hub. If
// log.partitions is not set, it takes the count that a restore has given the hub.
//
// The topic's own count is not enough to go by: partitions that somebody has added with a Kafka tool
// would hide most devices, so they must stop the node.
func resolvePartitions(ctx context.Context, log *eventlog.Log, cfg *config.Config) error {
	names := eventlog.NamesOf(cfg.Hub)
	topic, err := log.Topic(ctx, names.DeviceLog)
	if err != nil || int(topic.Partitions) == cfg.Log.Partitions {
		return nil // setting up the topics creates a missing topic, and reports other errors
	}
	s, err := settings.Open(ctx, log, names.Settings)
	if err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
		return err
	}
	if err == nil {
		if err := actors.CheckRestored(s, cfg.Hub); err != nil {
			return startError(err)
		}
		_, given := cfg.Origin["log.partitions"]
		// An edge gateway has another default, which is fixed.
		if !given && cfg.Log.Partitions == config.Default().Log.Partitions && s.RestoredWith(topic.Partitions) {
			cfg.Log.Partitions = int(topic.Partitions)
			return nil
		}
	}
	return fmt.Errorf("topic %s has %d partitions, but the hub is configured for %d; set log.partitions to %[2]d, "+
		`or change the number of partitions with "gemello backup FILE" and "gemello restore FILE --partitions %[3]d"`,
		topic.Name, topic.Partitions, cfg.Log.Partitions)
}
