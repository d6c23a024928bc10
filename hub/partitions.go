package hub

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/eventlog"
)

// resolvePartitions gives cfg the partition count of the existing hub, and refuses a configuration that
// asks for another count. The topic's own count is not enough to go by, because anybody with a Kafka tool
// can add partitions.
func resolvePartitions(ctx context.Context, log *eventlog.Log, cfg *config.Config) error {
	topic, err := log.Topic(ctx, eventlog.NamesOf(cfg.Hub).DeviceLog)
	if errors.Is(err, eventlog.ErrNoTopic) || eventlog.Denied(err) {
		return nil // setting up the topics creates a missing topic, and explains a missing permission
	}
	if err != nil {
		return err
	}
	count, err := hubPartitions(ctx, log, cfg.Hub, topic.Partitions)
	if err != nil {
		return err
	}
	_, given := cfg.Origin["log.partitions"]
	given = given || cfg.Log.Partitions != config.Default().Log.Partitions // an edge gateway has another default, which is fixed
	// Earlier releases advised the topic's count after partitions were added. The log warns of those partitions.
	if given && cfg.Log.Partitions != int(count) && cfg.Log.Partitions != int(topic.Partitions) {
		return fmt.Errorf("hub %s has %d partitions, but this node is configured for %d; set log.partitions to %[2]d, "+
			`or change the number of partitions with "gemello backup FILE" and "%[4]s"`,
			cfg.Hub, count, cfg.Log.Partitions, shellword.Gemello("restore", "FILE", "--partitions", fmt.Sprint(cfg.Log.Partitions)))
	}
	cfg.Log.Partitions = int(count)
	return nil
}

// hubPartitions returns the partition count of a hub whose device log has a number of partitions.
func hubPartitions(ctx context.Context, log *eventlog.Log, hub string, existing int32) (int32, error) {
	names := eventlog.NamesOf(hub)
	s, err := settings.Open(ctx, log, names.Settings)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return existing, nil
	}
	if err != nil {
		return 0, err
	}
	if err := actors.CheckRestored(s, hub); err != nil {
		return 0, startError(err)
	}
	if stored := s.Partitions(); stored > 0 {
		return stored, nil
	}
	if !s.Has(settings.Hub) {
		return existing, nil
	}
	count, err := migration.PartitionsInUse(ctx, log, names, existing)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return existing, nil
	}
	return count, err
}

// limitPartitions makes the log ignore the partitions that were added to the topics of the hub and its features.
func limitPartitions(log *eventlog.Log, cfg *config.Config, owned []backup.OwnedTopic) {
	claimable := make([]eventlog.TopicSpec, len(owned))
	for i := range owned {
		claimable[i] = owned[i].TopicSpec
	}
	log.LimitPartitions(cfg.Hub, int32(cfg.Log.Partitions), claimable...)
}

// widenedComponents reports added partitions. The hub stays available, because nobody can remove them.
func widenedComponents(log *eventlog.Log) []api.Component {
	topics := log.WidenedTopics()
	if len(topics) == 0 {
		return nil
	}
	return []api.Component{{
		Name: "partition count", State: api.Available,
		Cause:  "partitions were added to the hub's own topics: " + strings.Join(topics, ", "),
		Impact: "the hub neither reads nor writes the added partitions",
		Next:   `nothing; to give the hub more partitions, run "gemello backup FILE" and "gemello restore FILE --partitions N"`,
	}}
}
