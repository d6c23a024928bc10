package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// keptConfigs are the settings that a backup has, if a topic does not inherit them from its log.
var keptConfigs = []string{eventlog.ConfigPolicy, eventlog.ConfigRetention, eventlog.ConfigRetentionBytes, eventlog.ConfigCompactionLag, "max.message.bytes"}

// gatherTopicSettings adds the settings of topics to the header.
func (t *taker) gatherTopicSettings(ctx context.Context) error {
	configured := t.Settings.Get(settings.Retention)
	all, err := t.Log.TopicNames(ctx)
	if err != nil {
		return err
	}

	var hubs []string // several hubs can share a log
	for _, name := range all {
		if hub, ok := strings.CutSuffix(name, "."+eventlog.TopicDeviceLog); ok {
			hubs = append(hubs, hub)
		}
	}

	for _, name := range all {
		if !t.keepsSettingsOf(ctx, name, hubs) {
			continue
		}

		topic, configs, err := describeTopic(ctx, t.Log, name)
		switch {
		case errors.Is(err, eventlog.ErrNoTopic): // deleted since it was listed
		case eventlog.Refused(err): // one topic must not prevent all backups
			t.header.Warnings = append(t.header.Warnings, fmt.Sprintf("the backup lacks the settings of topic %s: %v", name, err))
		case err != nil:
			return err
		default:
			if t.isAdjustable(name) {
				keepManualRetention(&topic, configs, configured)
			}
			t.header.TopicSettings = append(t.header.TopicSettings, topic)
		}
	}
	return nil
}

// keepsSettingsOf reports whether the backup has the settings of a topic. hubs names all hubs in the log.
func (t *taker) keepsSettingsOf(ctx context.Context, topic string, hubs []string) bool {
	ofHub := slices.ContainsFunc(hubs, func(hub string) bool { return eventlog.OwnTopic(hub, topic) })
	ofFeature := slices.ContainsFunc(t.OwnedTopics, func(owned OwnedTopic) bool { return owned.Name == topic })

	switch {
	case ofHub && !t.isAdjustable(topic): // its settings follow from the configuration
		return false
	case ofFeature: // the feature declares its settings
		return false
	case t.Log.Closed(t.Hub, topic): // users have no access to it
		return false
	case strings.HasPrefix(topic, "__"): // it is internal to Kafka
		return false
	}

	// A topic that the hub may only read belongs to another application.
	readOnly := eventlog.Denied(t.Log.CheckWrite(ctx, topic)) && eventlog.Denied(t.Log.CheckConfigure(ctx, topic))
	return !readOnly
}

// isAdjustable reports whether a topic is one of the hub's own topics whose retention users may change.
func (t *taker) isAdjustable(topic string) bool {
	return topic == t.topics.Events || topic == t.topics.Late || topic == t.topics.DeadLetter
}

// describeTopic returns what a backup has of a topic, and all of the topic's settings.
func describeTopic(ctx context.Context, log *eventlog.Log, name string) (backupfile.Topic, eventlog.TopicConfigs, error) {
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
// configured is the value of the setting "retention".
func keepManualRetention(t *backupfile.Topic, configs eventlog.TopicConfigs, configured []byte) {
	var byTopic map[string][]int64
	_ = json.Unmarshal(configured, &byTopic) // without the setting, every retention counts as manual
	retention, _ := configs.Number(eventlog.ConfigRetention)

	manual := []string{eventlog.ConfigRetentionBytes}
	if !slices.Contains(byTopic[t.Name], retention) {
		manual = append(manual, eventlog.ConfigRetention)
	}
	maps.DeleteFunc(t.Configs, func(key, _ string) bool { return !slices.Contains(manual, key) })
}
