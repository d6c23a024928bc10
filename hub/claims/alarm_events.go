package claims

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// EnsureAlarmTopic claims the topic of alarm events unless the hub has claimed it, creates that topic
// and the topic of the alarms' state if they are missing, and returns the name of the former. If the
// name is in use, the error wraps device.ErrArgument.
func (c Topics) EnsureAlarmTopic(ctx context.Context) (string, error) {
	if _, claimed := c.Node.SharedSettings().AlarmTopic(); !claimed {
		if err := c.claimAlarmTopic(ctx); err != nil {
			return "", err
		}
	}
	topic, err := c.CheckAlarmTopic(ctx)
	if err != nil {
		return "", err
	}
	return topic, createAlarmTopics(ctx, c.Log, eventlog.AlarmStateTopic(c.Hub), eventlog.AlarmEventsTopic(topic))
}

func (c Topics) claimAlarmTopic(ctx context.Context) error {
	return c.Node.SharedSettings().Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		topic, claimed := settings.ParseAlarmTopic(values[settings.AlarmTopic])
		if claimed {
			return nil, nil // another node was faster
		}
		if err := c.checkClaim(ctx, topic); err != nil {
			return nil, err
		}
		return []settings.Entry{settings.AlarmTopicEntry(topic, true)}, nil
	})
}

func createAlarmTopics(ctx context.Context, log *eventlog.Log, specs ...eventlog.TopicSpec) error {
	err := log.EnsureTopics(ctx, specs...)
	switch {
	case err == nil:
		return nil
	case eventlog.Refused(err):
		return fmt.Errorf("cannot set up the topics of alarms: %w; check the rights of the node's Kafka user%.0w", err, device.ErrArgument)
	}
	return fmt.Errorf("cannot set up the topics of alarms: %w%.0w", err, device.ErrUnavailable)
}

// CheckAlarmTopic returns the name of the topic of alarm events, or the reason why EnsureAlarmTopic
// would refuse. It changes nothing.
func (c Topics) CheckAlarmTopic(ctx context.Context) (string, error) {
	topic, claimed := c.Node.SharedSettings().AlarmTopic()
	if !claimed {
		err := c.checkClaim(ctx, topic)
		// The topic may exist because another node has just claimed it.
		if err == nil || c.Node.SharedSettings().CatchUp(ctx) != nil || !c.Node.SharedSettings().IsAlarmTopic(topic) {
			return topic, err
		}
	}
	partitions, err := c.partitionsOf(ctx, topic)
	if partitions > 1 {
		err = alarmTopicTaken(topic, fmt.Sprintf("a topic with that name and %d partitions exists", partitions))
	}
	return topic, err
}

// checkClaim returns why the hub cannot begin to use alarms with a topic, or nil.
func (c Topics) checkClaim(ctx context.Context, topic string) error {
	state := eventlog.AlarmStateTopic(c.Hub).Name
	switch partitions, err := c.partitionsOf(ctx, state); {
	case err != nil:
		return err
	case partitions > 0:
		return fmt.Errorf("the hub needs the topic name %s for the state of its alarms, but such a topic exists; delete it with a Kafka client%.0w", state, device.ErrArgument)
	}
	return c.checkUnused(ctx, topic)
}

// checkUnused returns an error if a topic exists, or if a pipeline or route would create it.
func (c Topics) checkUnused(ctx context.Context, topic string) error {
	use, err := c.useOf(ctx, topic)
	switch {
	case use.pipelineWrites:
		return alarmTopicTaken(topic, "a pipeline writes to that topic")
	case use.routeWrites:
		return alarmTopicTaken(topic, "a route writes to that topic")
	case use.exists:
		return alarmTopicTaken(topic, "a topic with that name exists")
	}
	return err
}

func alarmTopicTaken(topic, reason string) error {
	return fmt.Errorf(`cannot write alarm events to %s, because %s; choose another name with "gemello alarm topic NAME"%.0w`, topic, reason, device.ErrArgument)
}

// SetAlarmTopic chooses the name of the topic of alarm events. The name cannot change once the hub has
// claimed a usable topic. A refusal wraps device.ErrArgument.
func (c Topics) SetAlarmTopic(ctx context.Context, topic string, by device.Audit) error {
	return c.Node.SharedSettings().Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		current, claimed := settings.ParseAlarmTopic(values[settings.AlarmTopic])
		if topic == current {
			return nil, nil
		}
		if claimed {
			// After a restore into another Kafka cluster, the claimed name may be that of a stranger's topic.
			switch partitions, err := c.partitionsOf(ctx, current); {
			case err != nil:
				return nil, err
			case partitions <= 1:
				return nil, fmt.Errorf("the hub already writes its alarm events to %s, and cannot change that name; to get the events under another name, copy them with a pipeline%.0w", current, device.ErrArgument)
			}
		}
		if err := c.Log.CheckNewTopic(ctx, c.Hub, topic); err != nil {
			return nil, fmt.Errorf("cannot write alarm events to %.260q: %w; choose another name%.0w", topic, err, device.ErrArgument)
		}
		if err := c.checkUnused(ctx, topic); err != nil {
			return nil, err
		}
		e := settings.AlarmTopicEntry(topic, claimed)
		e.Audit = &device.SettingChange{Setting: e.Key, Action: "change", Object: "alarm-topic/" + topic, Audit: by}
		return []settings.Entry{e}, nil
	})
}
