package deviceactor

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/registry"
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

// matchTopics completes m with the queued topics that the filters match, and sends m to the device's actor.
// If there is nothing to receive, it ends the fetch without a record in the log.
func (sys *System) matchTopics(ref device.Ref, filters *mqtttopic.Set, m *topicsMatched) {
	ctx, cancel := context.WithTimeout(sys.ctx, registry.RequestTimeout)
	defer cancel()

	topics, err := sys.matchingTopics(ctx, ref, filters)
	nothingToReceive := m.to.OnlyTopics && len(topics) == 0
	if err != nil || nothingToReceive {
		sys.send(ref.String(), &commandsReceived{Session: m.session, Err: sys.codec.Pack(err)})
		return
	}

	m.to.Topics = topics
	sys.send(ref.String(), m)
}

// topicsMatched tells the actor which topics in the queue a session has subscribed to.
type topicsMatched struct {
	session string
	room    int64
	to      device.Receiver
}

func (*topicsMatched) toItself() {}

// topicsMatched continues a fetch, unless the session has ended meanwhile. A receive for that session could
// follow the record of the next connection, which would then wait for the commands until their locks end.
func (d *deviceActor) topicsMatched(m *topicsMatched) {
	if d.isCurrent(m.session) {
		d.system.receiveCommands(d.ref, m.session, m.room, m.to)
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

// noSubscription says why a connected device does not receive a topic.
func noSubscription(filters *mqtttopic.Set) string {
	if filters == nil {
		return "the device is connected, but has subscribed to no MQTT topic of its own; it must connect to the hub by MQTT, not by AMQP or through an edge gateway"
	}
	return "the device is connected, but none of its MQTT subscriptions matches the topic"
}
