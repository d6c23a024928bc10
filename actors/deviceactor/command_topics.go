package deviceactor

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
func (c *Connections) SetFilters(ref device.Ref, session string, filters mqtttopic.Set) {
	var m *featureChange
	c.change(ref, session, func(s *sessionAt) {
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
		c.system.send(ref.String(), m)
	}
}

// matches reports whether one of a session's filters, which may be nil, matches a topic.
func matches(filters *mqtttopic.Set, topic string) bool {
	return filters != nil && len(filters.Match(topic)) > 0
}

// matchingTopics returns the topics in a queue that the filters match. It includes those of locked
// commands, because a record that the core has not applied yet may unlock them.
func (sys *System) matchingTopics(ctx context.Context, ref device.Ref, filters *mqtttopic.Set) (topics []string, err error) {
	queue, err := sys.registry.Commands(ctx, ref)
	for i := range queue {
		if topic := queue[i].Topic; topic != "" && !slices.Contains(topics, topic) && matches(filters, topic) {
			topics = append(topics, topic)
		}
	}
	return topics, err
}

// QueuedCommands lists the queue of a device or module, oldest first, and says why commands with an
// MQTT topic wait.
func (c *Caller) QueuedCommands(ctx context.Context, ref device.Ref) ([]device.QueuedCommand, error) {
	ctx, cancel := context.WithTimeout(ctx, registry.RequestTimeout)
	defer cancel()
	queue, err := c.system.registry.Commands(ctx, ref)
	if err != nil {
		return nil, err
	}
	list := make([]device.QueuedCommand, len(queue))
	var session *callableReply
	for i, command := range queue {
		if list[i].Command = command; command.Topic == "" || command.Locked() {
			continue
		}
		if session == nil {
			if session, err = ask[*callableReply](ctx, c.system, ref, &callable{}); err != nil {
				return nil, fmt.Errorf("%w: %w", device.ErrUnavailable, err)
			}
		}
		if !session.Connected {
			list[i].Waits = "the device is not connected"
		} else if !matches(session.Filters, command.Topic) {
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
