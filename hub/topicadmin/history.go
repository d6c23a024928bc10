package topicadmin

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Histories stores which topics have a history. The history feature implements it.
type Histories interface {
	// Keep returns how long the history of a topic is kept, or 0 if the topic has no history.
	Keep(topic string) time.Duration
	// Check returns why a topic cannot have a history, or nil.
	Check(topic string) error
	// Set starts the history of an existing topic, or changes how long the history is kept.
	Set(ctx context.Context, topic string, keep time.Duration) error
	// Delete stops the history of a topic and has its files deleted. It does nothing for a topic
	// without a history.
	Delete(ctx context.Context, topic string) error
}

// historyOf returns how long the history of a topic is kept, or 0.
func (m *Manager) historyOf(topic string) time.Duration {
	if m.Histories == nil {
		return 0
	}
	return m.Histories.Keep(topic)
}

// checkHistory returns why a change must not give a topic a history, or nil.
func (m *Manager) checkHistory(topic string, compacted bool, c topicapi.Change) error {
	names := eventlog.NamesOf(m.Config.Hub)
	switch {
	case c.History == 0:
		return nil
	case topic == names.DeviceLog:
		return fmt.Errorf("%w: topic %s has the messages of devices, whose history is configured with history.keep and history.location", device.ErrArgument, topic)
	case c.History == topicapi.NoHistory:
		return nil
	case compacted:
		return fmt.Errorf("%w: topic %s keeps only the newest record of each key, so its history would be incomplete; write the records to a topic that is not compacted", device.ErrArgument, topic)
	case eventlog.OwnTopic(m.Config.Hub, topic) && topic != names.Events && topic != names.Late && topic != names.DeadLetter:
		return fmt.Errorf("%w: topic %s is internal to the hub and cannot have a history; route the messages to a topic of your own", device.ErrArgument, topic)
	case m.Histories == nil:
		return fmt.Errorf("%w: this node keeps no history", device.ErrArgument)
	}
	return m.Histories.Check(topic)
}

// alterHistory applies a checked value of [topicapi.Change.History].
func (m *Manager) alterHistory(ctx context.Context, topic string, keep time.Duration) error {
	switch {
	case keep == 0 || m.Histories == nil:
		return nil
	case keep == topicapi.NoHistory:
		return m.Histories.Delete(ctx, topic)
	}
	return m.Histories.Set(ctx, topic, keep)
}
