package claims

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Topics claims the topics of a hub. All fields are required.
type Topics struct {
	Node *actors.Node
	Log  *eventlog.Log
	Hub  string
}

// Claim reserves the names of topics, unless the hub has done so. From then on only nodes can read or write
// such topics. If a name is in use, the error wraps device.ErrArgument.
func (c Topics) Claim(ctx context.Context, topics ...backup.OwnedTopic) error {
	if topics = c.unclaimed(topics); len(topics) == 0 {
		return nil
	}
	return c.Node.TransactSettings(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		missing := c.unclaimed(topics) // another node may have been faster
		for _, t := range missing {
			entries = append(entries, settings.TopicClaim(c.Hub, t.Name))
		}
		entries = slices.CompactFunc(entries, func(a, b settings.Entry) bool { return a.Key == b.Key })
		return entries, c.checkFree(ctx, missing, values)
	})
}

// Check returns an error that wraps device.ErrArgument if Claim would find a name in use. It changes nothing.
func (c Topics) Check(ctx context.Context, topics ...backup.OwnedTopic) error {
	shared := c.Node.SharedSettings()
	err := c.checkFree(ctx, c.unclaimed(topics), shared.Snapshot())
	// The topics may exist because another node has just claimed them.
	if err != nil && shared.CatchUp(ctx) == nil && len(c.unclaimed(topics)) == 0 {
		return nil
	}
	return err
}

func (c Topics) unclaimed(topics []backup.OwnedTopic) []backup.OwnedTopic {
	return slices.DeleteFunc(slices.Clone(topics), func(t backup.OwnedTopic) bool { return c.Node.SharedSettings().Claimed(c.Hub, t.Name) })
}

func (c Topics) checkFree(ctx context.Context, topics []backup.OwnedTopic, values map[string][]byte) error {
	for _, t := range topics {
		topic := t.Name
		use, err := c.useOf(ctx, topic)
		var reason string
		switch {
		case err != nil:
			return err
		case use.exists:
			reason = "a topic with that name exists; copy its records to another topic if you need them, and delete it"
		case use.pipelineReads || use.pipelineWrites:
			reason = "a pipeline uses that name; change the pipeline"
		case use.routeWrites:
			reason = "a route writes to that name; change the route"
		case readsTopic(values, topic):
			reason = "a sink or an alarm rule reads that name; delete the sink or rule"
		default:
			continue
		}
		return fmt.Errorf("%s needs the topic name %s, but %s%.0w", t.Owner, topic, reason, device.ErrArgument)
	}
	return nil
}

// topicUse says how the log, the pipelines and the routes use the name of a topic.
type topicUse struct{ exists, pipelineReads, pipelineWrites, routeWrites bool }

// useOf looks up the uses of a name. With an error, it returns the uses that it could find.
func (c Topics) useOf(ctx context.Context, topic string) (use topicUse, err error) {
	for _, f := range c.Node.Catalog.Flows() {
		use.pipelineReads = use.pipelineReads || f.From == topic
		use.pipelineWrites = use.pipelineWrites || f.Into == topic
	}
	routing, err := c.Node.Router.Routing()
	if err != nil {
		return use, err
	}
	partitions, err := c.partitionsOf(ctx, topic)
	use.exists, use.routeWrites = partitions > 0, slices.Contains(routing.Topics(), topic)
	return use, err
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

// partitionsOf returns 0 if a topic does not exist.
func (c Topics) partitionsOf(ctx context.Context, topic string) (int32, error) {
	info, err := c.Log.Topic(ctx, topic)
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
