package actors

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// BrokerHooks connect the MQTT broker of a node with retention and backups.
type BrokerHooks struct {
	// Floor returns the oldest offset of the broker's log whose effect may not be saved. It must not block.
	Floor func() int64
	// Save asks the broker to save its state soon. It must not block.
	Save func()
	// AwaitSaved returns when the saved state includes all that the broker has acknowledged.
	AwaitSaved func(context.Context) error
}

// SetBroker registers the node's MQTT broker.
func (n *Node) SetBroker(h BrokerHooks) { n.broker.Store(&h) }

// brokerFloor keeps the broker's whole log until the broker has said what it needs.
func (n *Node) brokerFloor(topic string) (int64, bool) {
	if !n.options.Broker || topic != n.topics.MQTTLog {
		return 0, false
	}
	if h := n.broker.Load(); h != nil {
		return h.Floor(), true
	}
	return 0, true
}

func (n *Node) isBrokerTopic(topic string) bool {
	return (topic == n.topics.MQTTLog || topic == n.topics.MQTTState) && n.settings.Has(settings.BrokerTopics)
}

// ClaimBrokerTopics reserves the names of the MQTT broker's topics, unless the hub has done so. From then on
// only the broker can read or write such topics. Earlier releases left the names to users, so a name may
// be in use, and the error then wraps device.ErrArgument. During an upgrade it wraps device.ErrUnavailable.
func (n *Node) ClaimBrokerTopics(ctx context.Context) error {
	if n.settings.Has(settings.BrokerTopics) {
		return nil
	}
	if err := n.MQTTReady("the MQTT broker"); err != nil {
		return err
	}
	return n.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[settings.BrokerTopics] != nil {
			return nil, nil // another node was faster
		}
		if err := n.checkBrokerTopics(ctx, values); err != nil {
			return nil, err
		}
		return []settings.Entry{settings.BrokerTopicsEntry()}, nil
	})
}

// CheckBrokerTopics returns an error that wraps device.ErrArgument if ClaimBrokerTopics would find a name
// in use. It changes nothing.
func (n *Node) CheckBrokerTopics(ctx context.Context) error {
	if n.settings.Has(settings.BrokerTopics) {
		return nil
	}
	err := n.checkBrokerTopics(ctx, n.settings.Snapshot())
	// The topics may exist because another node has just claimed them.
	if err != nil && n.settings.CatchUp(ctx) == nil && n.settings.Has(settings.BrokerTopics) {
		return nil
	}
	return err
}

func (n *Node) checkBrokerTopics(ctx context.Context, values map[string][]byte) error {
	routing, err := n.Router.Routing()
	if err != nil {
		return err
	}
	for _, topic := range []string{n.topics.MQTTLog, n.topics.MQTTState} {
		partitions, err := n.partitionsOf(ctx, topic)
		var reason string
		switch {
		case err != nil:
			return err
		case partitions > 0:
			reason = "a topic with that name exists; copy its records to another topic if you need them, and delete it"
		case slices.ContainsFunc(n.Flows(), func(f streams.Flow) bool { return f.From == topic || f.Into == topic }):
			reason = "a pipeline uses that name; change the pipeline"
		case slices.Contains(routing.Topics(), topic):
			reason = "a route writes to that name; change the route"
		case readsTopic(values, topic):
			reason = "a sink or an alarm rule reads that name; delete the sink or rule"
		default:
			continue
		}
		return fmt.Errorf("the MQTT broker needs the topic name %s, but %s%.0w", topic, reason, device.ErrArgument)
	}
	return nil
}

// readsTopic reports whether a stored sink or alarm rule names a topic. Both can outlast their topic.
func readsTopic(values map[string][]byte, topic string) bool {
	member := fmt.Appendf(nil, `"topic":%q`, topic)
	for key, value := range values {
		if (strings.HasPrefix(key, settings.Sink) || strings.HasPrefix(key, settings.AlarmRule)) && bytes.Contains(value, member) {
			return true
		}
	}
	return false
}

// brokerRecords returns the saved state of the MQTT broker, whose size the broker limits.
func (n *Node) brokerRecords(ctx context.Context) (map[string][]byte, error) {
	if !n.settings.Has(settings.BrokerTopics) {
		return nil, nil
	}
	if h := n.broker.Load(); h != nil {
		if err := h.AwaitSaved(ctx); err != nil {
			// A broken broker must not keep anybody from backing up the devices.
			n.logger.Warn("the backup may lack the newest retained messages and subscriptions of the MQTT broker", "err", err)
		}
	}
	records, err := n.log.ReadSnapshot(ctx, n.topics.MQTTState)
	if err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
		return nil, fmt.Errorf("cannot back up the MQTT broker: %w", err)
	}
	return records, nil
}
