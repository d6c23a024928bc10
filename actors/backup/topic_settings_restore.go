package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// restoreTopicSettings gives topics the settings in the header. It never changes a topic that existed
// before the restore, because a shorter retention would delete that topic's records.
func (r *restorer) restoreTopicSettings(ctx context.Context, existed []string) error {
	for i := range r.header.TopicSettings {
		t := &r.header.TopicSettings[i]
		if slices.Contains(existed, t.Name) {
			continue
		}

		switch err := restoreTopic(ctx, r.Log, t); {
		case eventlog.Refused(err): // one topic must not prevent the restore
			warning := fmt.Sprintf("%v; give topic %s %d partitions and the settings %v yourself", err, t.Name, t.Partitions, t.Configs)
			r.Plan.Warnings = append(r.Plan.Warnings, warning)
		case err != nil:
			return fmt.Errorf("cannot restore the settings of topic %s: %w", t.Name, err)
		}
		r.out.noteProgress()
	}
	return nil
}

// restoreTopic gives a topic its settings. It creates the topic unless the restore has done so.
func restoreTopic(ctx context.Context, log *eventlog.Log, t *backupfile.Topic) error {
	configs := eventlog.TopicConfigs{}
	for key, value := range t.Configs {
		configs[key] = eventlog.TopicConfig{Value: value}
	}
	compacted := configs.HasPolicy("compact")

	info, err := log.Topic(ctx, t.Name)
	if errors.Is(err, eventlog.ErrNoTopic) {
		info.Partitions = t.Partitions
		err = log.EnsureTopics(ctx, eventlog.TopicSpec{Name: t.Name, Partitions: t.Partitions, Compacted: compacted, LogAppendTime: t.LogAppendTime})
	}
	if err != nil {
		return err
	}

	// A topic with a single policy was created with that policy.
	hasBothPolicies := compacted && configs.HasPolicy("delete")
	if !hasBothPolicies {
		delete(configs, eventlog.ConfigPolicy)
	}

	// Kafka limits each partition, and a restore may give a hub's own topics another number of partitions.
	if size, _ := configs.Number(eventlog.ConfigRetentionBytes); size > 0 && info.Partitions != t.Partitions {
		perPartition := size * int64(t.Partitions) / int64(info.Partitions)
		configs[eventlog.ConfigRetentionBytes] = eventlog.TopicConfig{Value: fmt.Sprint(perPartition)}
	}

	for _, key := range keptConfigs {
		if c, ok := configs[key]; ok {
			err = errors.Join(err, log.AlterConfig(ctx, t.Name, key, c.Value))
		}
	}
	return err
}
