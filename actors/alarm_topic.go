package actors

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// How the hub gets its topic of alarm events.
//
// The name is an ordinary one, so a hub without alarms leaves it to its users. The first rule or alarm
// sink takes it in two steps:
//
//  1. A transaction of the settings checks that nothing uses the name, and stores the claim. From then
//     on pipelines, routes, the admin API and the embedded log refuse to create or write the topic.
//  2. The node creates the topic. Any later call repeats this step, so a crash in between does no harm.

// AlarmsReady returns an error that wraps device.ErrUnavailable while a node of the hub may run a build
// without alarms and e-mail sinks.
func (n *Node) AlarmsReady() error {
	return n.CheckLevel(LevelAlarms, "alarm rules, alarm sinks and e-mail sinks")
}

// TwinKeeper returns the node's access to the twin history.
func (n *Node) TwinKeeper() *twinfeed.Keeper { return n.twins }

// EnsureAlarmTopic claims the topic of alarm events unless the hub has claimed it, creates that topic
// and the topic of the alarms' state if they are missing, and returns the name of the former. If the
// name is in use, the error wraps device.ErrArgument.
func (n *Node) EnsureAlarmTopic(ctx context.Context) (string, error) {
	if _, claimed := n.settings.AlarmTopic(); !claimed {
		if err := n.claimAlarmTopic(ctx); err != nil {
			return "", err
		}
	}
	topic, err := n.CheckAlarmTopic(ctx)
	if err != nil {
		return "", err
	}
	return topic, createAlarmTopics(ctx, n.log, eventlog.AlarmStateTopic(n.options.Hub), eventlog.AlarmEventsTopic(topic))
}

func (n *Node) claimAlarmTopic(ctx context.Context) error {
	return n.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		topic, claimed := settings.ParseAlarmTopic(values[settings.AlarmTopic])
		if claimed {
			return nil, nil // another node was faster
		}
		if err := n.checkClaim(ctx, topic); err != nil {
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
func (n *Node) CheckAlarmTopic(ctx context.Context) (string, error) {
	topic, claimed := n.settings.AlarmTopic()
	if !claimed {
		err := n.checkClaim(ctx, topic)
		// The topic may exist because another node has just claimed it.
		if err == nil || n.settings.CatchUp(ctx) != nil || !n.settings.IsAlarmTopic(topic) {
			return topic, err
		}
	}
	partitions, err := n.partitionsOf(ctx, topic)
	if partitions > 1 {
		err = alarmTopicTaken(topic, fmt.Sprintf("a topic with that name and %d partitions exists", partitions))
	}
	return topic, err
}

// checkClaim returns why the hub cannot begin to use alarms with a topic, or nil.
func (n *Node) checkClaim(ctx context.Context, topic string) error {
	if err := n.AlarmsReady(); err != nil {
		return err
	}
	state := eventlog.AlarmStateTopic(n.options.Hub).Name
	switch partitions, err := n.partitionsOf(ctx, state); {
	case err != nil:
		return err
	case partitions > 0:
		return fmt.Errorf("the hub needs the topic name %s for the state of its alarms, but such a topic exists; delete it with a Kafka client%.0w", state, device.ErrArgument)
	}
	return n.checkUnused(ctx, topic)
}

// checkUnused returns an error if a topic exists, or if a pipeline or route would create it.
func (n *Node) checkUnused(ctx context.Context, topic string) error {
	if slices.ContainsFunc(n.Flows(), func(f streams.Flow) bool { return f.Into == topic }) {
		return alarmTopicTaken(topic, "a pipeline writes to that topic")
	}
	routing, err := n.Router.Routing()
	if err != nil {
		return err
	}
	if slices.Contains(routing.Topics(), topic) {
		return alarmTopicTaken(topic, "a route writes to that topic")
	}
	partitions, err := n.partitionsOf(ctx, topic)
	if partitions > 0 {
		return alarmTopicTaken(topic, "a topic with that name exists")
	}
	return err
}

func alarmTopicTaken(topic, reason string) error {
	return fmt.Errorf(`cannot write alarm events to %s, because %s; choose another name with "gemello alarm topic NAME"%.0w`, topic, reason, device.ErrArgument)
}

// partitionsOf returns 0 if a topic does not exist.
func (n *Node) partitionsOf(ctx context.Context, topic string) (int32, error) {
	info, err := n.log.Topic(ctx, topic)
	switch {
	case err == nil:
		return info.Partitions, nil
	case errors.Is(err, eventlog.ErrNoTopic):
		return 0, nil
	case eventlog.Refused(err):
		return 0, fmt.Errorf("cannot look up the topic %s: %w; check the rights of the node's Kafka user%.0w", topic, err, device.ErrArgument)
	}
	return 0, fmt.Errorf("cannot look up the topic %s: %w%.0w", topic, err, device.ErrUnavailable)
}

// SetAlarmTopic chooses the name of the topic of alarm events. The name cannot change once the hub has
// claimed a usable topic. A refusal wraps device.ErrArgument.
func (n *Node) SetAlarmTopic(ctx context.Context, topic string, by device.Audit) error {
	return n.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		current, claimed := settings.ParseAlarmTopic(values[settings.AlarmTopic])
		if topic == current {
			return nil, nil
		}
		if claimed {
			// After a restore into another Kafka cluster, the claimed name may be that of a stranger's topic.
			switch partitions, err := n.partitionsOf(ctx, current); {
			case err != nil:
				return nil, err
			case partitions <= 1:
				return nil, fmt.Errorf("the hub already writes its alarm events to %s, and cannot change that name; to get the events under another name, copy them with a pipeline%.0w", current, device.ErrArgument)
			}
		}
		if err := n.log.CheckNewTopic(ctx, n.options.Hub, topic); err != nil {
			return nil, fmt.Errorf("cannot write alarm events to %.260q: %w; choose another name%.0w", topic, err, device.ErrArgument)
		}
		if err := n.checkUnused(ctx, topic); err != nil {
			return nil, err
		}
		e := settings.AlarmTopicEntry(topic, claimed)
		e.Audit = &device.SettingChange{Setting: e.Key, Action: "change", Object: "alarm-topic/" + topic, Audit: by}
		return []settings.Entry{e}, nil
	})
}
