package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// keptConfigs are the settings that a backup has, if a topic does not inherit them from its log.
var keptConfigs = []string{eventlog.ConfigPolicy, eventlog.ConfigRetention, eventlog.ConfigRetentionBytes, eventlog.ConfigCompactionLag, "max.message.bytes"}

// takeTopicSettings adds to a header the topics of users that the hub may write or configure, and the retention that users have given
// to the hub's own topics. given is the value of the setting "retention", and internal has the topics of features.
func takeTopicSettings(ctx context.Context, log *eventlog.Log, h *backupfile.Header, given []byte, internal []string) error {
	all, err := log.TopicNames(ctx)
	if err != nil {
		return err
	}
	var hubs []string
	for _, name := range all {
		if hub, ok := strings.CutSuffix(name, "."+eventlog.TopicDeviceLog); ok {
			hubs = append(hubs, hub)
		}
	}
	own := eventlog.NamesOf(h.Hub)
	for _, name := range all {
		adjustable := name == own.Events || name == own.Late || name == own.DeadLetter
		ofHub := slices.ContainsFunc(hubs, func(hub string) bool { return eventlog.OwnTopic(hub, name) })
		if (ofHub && !adjustable) || slices.Contains(internal, name) || log.Closed(h.Hub, name) || strings.HasPrefix(name, "__") {
			continue
		}
		// A topic that the hub may only read belongs to another application.
		if eventlog.Denied(log.CheckWrite(ctx, name)) && eventlog.Denied(log.CheckConfigure(ctx, name)) {
			continue
		}
		t, configs, err := describe(ctx, log, name)
		switch {
		case errors.Is(err, eventlog.ErrNoTopic):
		case eventlog.Refused(err):
			h.Warnings = append(h.Warnings, fmt.Sprintf("the backup lacks the settings of topic %s: %v", name, err))
		case err != nil:
			return err
		default:
			if adjustable {
				keepManualRetention(&t, configs, given)
			}
			h.TopicSettings = append(h.TopicSettings, t)
		}
	}
	return nil
}

func describe(ctx context.Context, log *eventlog.Log, name string) (backupfile.Topic, eventlog.TopicConfigs, error) {
	info, err := log.Topic(ctx, name)
	if err != nil {
		return backupfile.Topic{}, nil, err
	}
	configs, err := log.DescribeConfigs(ctx, name)
	if err != nil {
		return backupfile.Topic{}, nil, err
	}
	t := backupfile.Topic{Name: name, Partitions: info.Partitions, Configs: map[string]string{}}
	for key, c := range configs[name] {
		if !c.Inherited && slices.Contains(keptConfigs, key) {
			t.Configs[key] = c.Value
		}
	}
	t.LogAppendTime, err = log.StampsRecords(ctx, name)
	return t, configs[name], err
}

// keepManualRetention removes the settings of a hub's own topic that follow from the configuration.
func keepManualRetention(t *backupfile.Topic, configs eventlog.TopicConfigs, given []byte) {
	var byTopic map[string][]int64
	_ = json.Unmarshal(given, &byTopic) // without the setting, every retention counts as manual
	retention, _ := configs.Number(eventlog.ConfigRetention)
	manual := !slices.Contains(byTopic[t.Name], retention)
	maps.DeleteFunc(t.Configs, func(key, _ string) bool {
		return key != eventlog.ConfigRetentionBytes && (key != eventlog.ConfigRetention || !manual)
	})
}

// restoreTopic gives a topic its settings. It creates the topic unless the restore has done so.
func restoreTopic(ctx context.Context, log *eventlog.Log, t *backupfile.Topic) error {
	configs := eventlog.TopicConfigs{}
	for key, value := range t.Configs {
		configs[key] = eventlog.TopicConfig{Value: value}
	}
	info, err := log.Topic(ctx, t.Name)
	if errors.Is(err, eventlog.ErrNoTopic) {
		info.Partitions = t.Partitions
		err = log.EnsureTopics(ctx, eventlog.TopicSpec{Name: t.Name, Partitions: t.Partitions, Compacted: configs.HasPolicy("compact"), LogAppendTime: t.LogAppendTime})
	}
	if err != nil {
		return err
	}
	if !configs.HasPolicy("compact") || !configs.HasPolicy("delete") {
		delete(configs, eventlog.ConfigPolicy) // the topic was created with it
	}
	// Kafka limits each partition, and a hub's own topics may have another number of partitions now.
	if size, _ := configs.Number(eventlog.ConfigRetentionBytes); size > 0 && info.Partitions != t.Partitions {
		configs[eventlog.ConfigRetentionBytes] = eventlog.TopicConfig{Value: fmt.Sprint(size * int64(t.Partitions) / int64(info.Partitions))}
	}
	for _, key := range keptConfigs {
		if c, ok := configs[key]; ok {
			err = errors.Join(err, log.AlterConfig(ctx, t.Name, key, c.Value))
		}
	}
	return err
}
