package actors

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// How a command with an MQTT topic finds its subscription.
//
// The connection tells the device's actor its generic filters, along with its features, and tells
// them again to each new owner of the partition. Before the actor of such a session fetches commands,
// it reads the queue and matches the topics. The receive record then names the topics that matched,
// and the core locks no command with another topic. So filters never enter the device log, a
// subscription costs no record while the queue is empty, and every other receiver, whose record names
// no topics, passes these commands by.

// SetFilters tells the device's actor the generic MQTT subscriptions of the session's client. It does
// not block.
func (n *Node) SetFilters(ref device.Ref, session string, filters mqtttopic.Set) {
	var m *featureChange
	n.connections.change(ref, session, func(s *sessionAt) {
		if s.Filters == nil && filters == "" || s.Filters != nil && *s.Filters == filters {
			return
		}
		if s.Filters = nil; filters != "" {
			s.Filters = new(filters)
		}
		s.Changes++
		m = &featureChange{session, ingest.FeatureCommands, s.Features[ingest.FeatureCommands], s.Changes, s.Filters}
	})
	if m != nil {
		n.send(ref.String(), m)
	}
}

// matches reports whether one of a session's filters, which may be nil, matches a topic.
func matches(filters *mqtttopic.Set, topic string) bool {
	return filters != nil && len(filters.Match(topic)) > 0
}

// matchingTopics returns the topics in a queue that the filters match. It includes those of locked
// commands, because a record that the core has not applied yet may unlock them.
func (n *Node) matchingTopics(ctx context.Context, ref device.Ref, filters *mqtttopic.Set) (topics []string, err error) {
	queue, err := n.Commands(ctx, ref)
	for i := range queue {
		if topic := queue[i].Topic; topic != "" && !slices.Contains(topics, topic) && matches(filters, topic) {
			topics = append(topics, topic)
		}
	}
	return topics, err
}

// TopicsReady returns why the hub cannot send messages and method calls on MQTT topics, or nil. The
// error wraps device.ErrArgument, or device.ErrUnavailable during a rolling upgrade: an earlier build
// would ignore the topic.
func (n *Node) TopicsReady() error {
	if !n.options.GenericMQTT {
		return fmt.Errorf("%w: cannot send to a device on a custom MQTT topic, because such topics are turned off; set mqtt.broker: true on all nodes, or mqtt.generic: true if you need no broker", device.ErrArgument)
	}
	return n.MQTTReady("messages and method calls with an MQTT topic")
}

// SendCommand is [registry.Registry.SendCommand], and also returns the errors of [Node.TopicsReady] and [Node.CheckCall].
func (n *Node) SendCommand(ctx context.Context, c device.NewCommand) (sequence int64, err error) {
	if c.Topic != "" {
		if err := n.TopicsReady(); err != nil {
			return 0, err
		}
	}
	if err := n.CheckCall(ctx, c.Ref(), "", c.Topic == ""); err != nil {
		return 0, err
	}
	return n.Registry.SendCommand(ctx, c)
}

// Act is [registry.Registry.Act], and also returns the errors of [Node.TopicsReady] and [Node.CheckCall].
func (n *Node) Act(ctx context.Context, a *device.Action) error {
	if a.Command.Topic != "" {
		if err := n.TopicsReady(); err != nil {
			return err
		}
	}
	if a.Kind == device.KindCommand {
		if err := n.CheckCall(ctx, a.Ref, "", a.Command.Topic == ""); err != nil {
			return err
		}
	}
	return n.Registry.Act(ctx, a)
}

// QueuedCommands lists the queue of a device or module, oldest first, and says why commands with an
// MQTT topic wait.
func (n *Node) QueuedCommands(ctx context.Context, ref device.Ref) ([]device.QueuedCommand, error) {
	ctx, cancel := context.WithTimeout(ctx, registry.RequestTimeout)
	defer cancel()
	queue, err := n.Commands(ctx, ref)
	if err != nil {
		return nil, err
	}
	list := make([]device.QueuedCommand, len(queue))
	var session *callableReply
	for i, c := range queue {
		if list[i].Command = c; c.Topic == "" || c.Locked() {
			continue
		}
		if session == nil {
			if session, err = ask[*callableReply](ctx, n, ref, &callable{}); err != nil {
				return nil, fmt.Errorf("%w: %w", device.ErrUnavailable, err)
			}
		}
		if !session.Connected {
			list[i].Waits = "the device is not connected"
		} else if !matches(session.Filters, c.Topic) {
			list[i].Waits = noSubscription(session.Filters)
		}
	}
	return list, nil
}

// noSubscription says why a connected device does not receive a topic.
func noSubscription(filters *mqtttopic.Set) string {
	if filters == nil {
		return "the device is connected, but has subscribed to no MQTT topic of its own; it must connect to the hub by MQTT, not by AMQP or through an edge gateway"
	}
	return "the device is connected, but none of its MQTT subscriptions matches the topic"
}
