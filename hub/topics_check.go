package hub

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/eventlog"
)

// topicConfigsTimeout bounds a request for the settings of topics, or to change one.
const topicConfigsTimeout = 15 * time.Second

// allHubTopics are the topics that a hub starts with, and those that it creates on demand.
func allHubTopics(cfg *config.Config, o eventlog.HubTopicOptions) []eventlog.TopicSpec {
	return eventlog.AllHubTopics(cfg.Hub, int32(cfg.Log.Partitions), o)
}

// actorTopics returns the topics with the state of actors that the log has, without their partitions.
func actorTopics(ctx context.Context, log *eventlog.Log, hub string) (specs []eventlog.TopicSpec) {
	ctx, cancel := context.WithTimeout(ctx, topicConfigsTimeout)
	defer cancel()
	names, _ := log.TopicNames(ctx) // the next request reports a log that does not answer
	for _, name := range names {
		if eventlog.IsActorState(hub, name) {
			specs = append(specs, eventlog.TopicSpec{Name: name, Compacted: true, Internal: true})
		}
	}
	return specs
}

func describeTopics(ctx context.Context, log *eventlog.Log, specs []eventlog.TopicSpec) (map[string]eventlog.TopicConfigs, error) {
	ctx, cancel := context.WithTimeout(ctx, topicConfigsTimeout)
	defer cancel()
	names := make([]string, len(specs))
	for i, s := range specs {
		names[i] = s.Name
	}
	return log.DescribeConfigs(ctx, names...)
}

// checkTopics refuses to start on a topic of the hub whose settings would make the log delete
// state. It runs before the node reads or writes anything: a hub whose settings topic was
// emptied would otherwise look like a stranger's. What is merely unwise gives a warning, and so
// does a log that does not show the settings. Afterwards, cfg has the hub's number of partitions,
// and the log ignores any further partitions of the hub's topics and of the owned topics.
func checkTopics(ctx context.Context, log *eventlog.Log, cfg *config.Config, logger *slog.Logger, owned ...backup.OwnedTopic) error {
	specs := append(allHubTopics(cfg, TopicOptions(cfg)), actorTopics(ctx, log, cfg.Hub)...)
	described, err := describeTopics(ctx, log, specs)
	if err != nil {
		logger.Warn("cannot check the settings of the hub's topics or apply log.retention to them; give the node's Kafka user the DescribeConfigs permission on the topics", "err", err)
	}
	var wrong []string
	for _, s := range specs {
		have := described[s.Name]
		policy, known := have[eventlog.ConfigPolicy]
		want := "delete"
		if s.Compacted {
			want = "compact"
		}
		remedy := alterCommand(cfg, s.Name, eventlog.ConfigPolicy, want)
		switch compacts := have.HasPolicy("compact"); {
		case !known:
		case s.Compacted && (!compacts || have.Deletes()):
			wrong = append(wrong, fmt.Sprintf("topic %s has cleanup.policy=%s but requires cleanup.policy=compact, or retention would delete the hub's state; run %s", s.Name, policy.Value, remedy))
		case !s.Compacted && compacts && s.Internal:
			wrong = append(wrong, fmt.Sprintf("topic %s has cleanup.policy=%s but requires cleanup.policy=delete, or compaction would remove records needed for recovery; run %s", s.Name, policy.Value, remedy))
		case !s.Compacted && compacts:
			logger.Warn("one of the hub's topics is compacted, so its consumers see only the newest record of each key; run "+remedy, "topic", s.Name, "cleanup.policy", policy.Value)
		}
	}
	if len(wrong) > 0 {
		return config.Usagef("log: %s", strings.Join(wrong, "; "))
	}
	if err := resolvePartitions(ctx, log, cfg); err != nil {
		return err
	}
	limitPartitions(log, cfg, owned)
	return nil
}

// alterCommand is the command of Apache Kafka that changes a setting of a topic.
func alterCommand(cfg *config.Config, topic, name, value string) string {
	server := "HOST:PORT"
	if len(cfg.Log.Kafka) > 0 {
		server = cfg.Log.Kafka[0]
	}
	return fmt.Sprintf("kafka-configs.sh --bootstrap-server %s --alter --topic %s --add-config %s=%s", server, topic, name, value)
}
