package deviceactor

import (
	"context"
	"slices"

	"github.com/gemello/gemello/device"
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

// noSubscription says why a connected device does not receive a topic.
func noSubscription(filters *mqtttopic.Set) string {
	if filters == nil {
		return "the device is connected, but has subscribed to no MQTT topic of its own; it must connect to the hub by MQTT, not by AMQP or through an edge gateway"
	}
	return "the device is connected, but none of its MQTT subscriptions matches the topic"
}
