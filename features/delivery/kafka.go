package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sinks/definition"
)

// introduceRegistry moves the credentials of a Kafka sink's registry from the sink to the hub's registries.
func (m *Manager) introduceRegistry(ctx context.Context, c *change, by device.Audit) (err error) {
	if c.Kafka != "" && c.Registry != "" {
		c.Registry, err = m.o.Schemas.Introduce(ctx, c.Registry, by)
	}
	return err
}

// carryKafka adjusts what a Kafka sink takes over from its stored predecessor, which may be nil.
func (c *change) carryKafka(s, before *definition.Stored) {
	// The keys that a topic already has must stay in their partitions, even after a restart.
	s.Partitions = 0
	if before != nil && c.Upsert && c.KafkaTopic == c.current.KafkaTopic {
		s.Partitions = before.Partitions
	}

	switch old := &c.current; {
	case c.Kafka == "" || before == nil:
	case c.keepsPosition():
		s.OwnLog = s.OwnLog && c.Kafka == old.Kafka
		// If the sink returned to an earlier consumer group, it would find an outdated position there.
		if c.KafkaTopic != old.KafkaTopic || c.AtLeastOnce != old.AtLeastOnce || (c.Kafka == definition.LocalKafka) != (old.Kafka == definition.LocalKafka) {
			s.Moves++
		}
	case c.KafkaTopic == old.KafkaTopic: // the topic's readers rely on the names that renamed columns have got
		s.Fields = slices.DeleteFunc(slices.Clone(before.Fields), func(f definition.Field) bool { return f.Avro == f.Column })
	}
}

// fieldsOf returns kafka.Options.Fields for a sink.
func (m *Manager) fieldsOf(name string) func(context.Context, string, func([]definition.Field) []definition.Field) ([]definition.Field, error) {
	return func(ctx context.Context, id string, change func([]definition.Field) []definition.Field) (fields []definition.Field, err error) {
		err = m.updateRunning(ctx, name, id, func(s *definition.Stored) bool {
			before := s.Fields
			fields = change(before)
			s.Fields = fields
			return !slices.Equal(before, fields)
		})
		return fields, err
	}
}

// pinOf returns kafka.Options.Pin for a sink.
func (m *Manager) pinOf(name string) func(context.Context, string, int32) (int32, error) {
	return func(ctx context.Context, id string, partitions int32) (pinned int32, err error) {
		err = m.updateRunning(ctx, name, id, func(s *definition.Stored) bool {
			before := s.Partitions
			pinned = min(cmp.Or(before, partitions), partitions)
			s.Partitions = pinned
			return pinned != before
		})
		if err != nil {
			return 0, fmt.Errorf("cannot store the number of the destination's partitions: %w", err)
		}
		return pinned, nil
	}
}

// updateRunning is update for a worker, whose sink must still have an ID.
func (m *Manager) updateRunning(ctx context.Context, name, id string, edit func(*definition.Stored) bool) error {
	var replaced bool
	err := m.update(ctx, name, "", device.Audit{}, func(s *definition.Stored) bool {
		replaced = s.ID != id
		return !replaced && edit(s)
	})
	if err == nil && replaced {
		return errors.New("the sink has been restarted in the meantime")
	}
	return err
}

// guardOf returns kafka.Options.Guard for a sink. The guard checks again only after a change of the settings.
func (m *Manager) guardOf(d *definition.Sink) func(context.Context, string) error {
	var passed atomic.Pointer[uint64]
	return func(ctx context.Context, id string) error {
		version := m.o.Node.SharedSettings().Version()
		if last := passed.Load(); last != nil && *last == version {
			return nil
		}
		if id != "" && d.Kafka != definition.LocalKafka { // other sinks need to know this when they look for a loop
			err := m.update(ctx, d.Name, "", device.Audit{}, func(s *definition.Stored) bool {
				known := s.OwnLog
				s.OwnLog = true
				return !known && s.Definition.Kafka == d.Kafka
			})
			if err != nil {
				return err
			}
		}
		if reason := m.refuseTarget(ctx, d); reason != "" {
			return fmt.Errorf("the sink cannot write to topic %s of the hub's own log, because %s; choose another topic with --kafka-topic", d.KafkaTopic, reason)
		}
		passed.Store(&version)
		return nil
	}
}

// refuseTarget returns why a Kafka sink must not write to its topic in the hub's own log, or "". The
// log would not refuse the sink, which may have the rights of a node.
func (m *Manager) refuseTarget(ctx context.Context, d *definition.Sink) string {
	node, topic := m.o.Node, d.KafkaTopic
	if topic == d.Topic {
		return "the sink reads that topic"
	}
	if err := m.o.Log.CheckNewTopic(ctx, m.o.Hub, topic); err != nil {
		return err.Error()
	}
	if slices.Contains(settings.ProtectedTopics(node.SharedSettings().Snapshot()), topic) {
		return "that topic controls devices or holds alarm events, so only the hub's queries and rules may write to it"
	}
	flows := node.Catalog.Flows()
	routing, err := node.Router.Routing()
	if err != nil {
		return "the hub cannot tell whether a route writes to that topic (" + err.Error() + ")"
	}
	if slices.Contains(routing.Topics(), topic) || slices.ContainsFunc(flows, func(f catalog.Flow) bool { return f.Into == topic }) {
		return "a pipeline or a route writes to that topic"
	}
	next := map[string][]string{}
	for _, f := range append(flows, node.Catalog.AlarmFlows()...) {
		next[f.From] = append(next[f.From], f.Into)
	}
	stored, _ := node.StoredSinks() // a sink that cannot be decoded does not run
	for name, s := range stored {
		if other := &s.Definition; name != d.Name && (other.Kafka == definition.LocalKafka || s.OwnLog) {
			next[other.Topic] = append(next[other.Topic], other.KafkaTopic)
		}
	}
	if way := findWay(next, topic, d.Topic); way != nil {
		return "pipelines, rules or other sinks would bring the records back in a loop (" + d.Topic + " to " + strings.Join(way, " to ") + ")"
	}
	return ""
}

// findWay returns the topics on a way from one topic to another, or nil. It empties next as it goes.
func findWay(next map[string][]string, from, to string) []string {
	if from == to {
		return []string{to}
	}
	steps := next[from]
	delete(next, from)
	for _, step := range steps {
		if way := findWay(next, step, to); way != nil {
			return append([]string{from}, way...)
		}
	}
	return nil
}
