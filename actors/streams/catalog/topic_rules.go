package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/udf"
)

// ErrOwnTopic is wrapped by the error of a pipeline that writes a topic of the hub, or reads one
// that is not meant for pipelines. Rows in the device log would come back as messages for ever,
// and a copy of the hub's state would be open to every Kafka client.
var ErrOwnTopic = errors.New("the topic is reserved for the hub")

// ownTopicError adds ErrOwnTopic and pipelines.ErrDefinition to an error without changing its text.
type ownTopicError struct{ error }

func (e ownTopicError) Unwrap() error { return e.error }

func (ownTopicError) Is(target error) bool {
	return target == ErrOwnTopic || target == pipelines.ErrDefinition
}

// refuseTopics returns why a pipeline can't run with the topics that its queries name, or nil.
// The error wraps a syntax.Error for each place in the script.
func (cat *Catalog) refuseTopics(d *pipelines.Definition, queries []*sql.Query) error {
	if err := cmp.Or(pipelines.CheckLimits(d, queries), pipelines.CheckTopicNames(d, queries)); err != nil {
		return err
	}

	err := pipelines.RefuseTopics(d, queries, func(topic string, output bool) (cause, expected string) {
		switch {
		case output && eventlog.OwnTopic(cat.Hub, topic):
			return "is not allowed, because only the hub writes to this topic", "a different topic name"
		case !output && topic == cat.Topics.DeviceLog:
			return "is the device log, which a query cannot read directly", "FROM " + sql.DevicesSource + ", which reads the device messages in that log"
		}
		return cat.Unreadable(topic, output)
	})
	if err != nil {
		return ownTopicError{err}
	}
	return nil
}

// refuseNewOutputs refuses a definition that is being applied if it adds an output with a reserved
// name. An output that the stored pipeline already has stays allowed, because earlier releases
// accepted such names, and a node applies the pipelines of its configuration at every start.
func (cat *Catalog) refuseNewOutputs(ctx context.Context, d *pipelines.Definition, queries []*sql.Query) error {
	if err := cat.RefuseAlarmTopic(d); err != nil {
		return err
	}

	return pipelines.RefuseTopics(d, queries, func(topic string, output bool) (cause, expected string) {
		if !output {
			return "", ""
		}
		if err := cat.Log.CheckNewTopic(ctx, cat.Hub, topic); err != nil && !cat.storedWrites(d.Name, topic) {
			return "is not allowed, because " + err.Error(), "a different topic name"
		}
		return "", ""
	})
}

// RefuseAlarmTopic refuses a definition that writes to the hub's topic of alarm events.
func (cat *Catalog) RefuseAlarmTopic(d *pipelines.Definition) error {
	return pipelines.RefuseTopics(d, cat.Plan(d), func(topic string, output bool) (cause, expected string) {
		if output && cat.Settings.IsAlarmTopic(topic) {
			return "is not allowed, because only the hub's alarm rules write to this topic", "a different topic name"
		}
		return "", ""
	})
}

// storedWrites reports whether the stored pipeline of that name writes to a topic.
func (cat *Catalog) storedWrites(name, topic string) bool {
	var stored pipelines.Definition
	if json.Unmarshal(cat.Settings.Get(settings.Pipeline+name), &stored) != nil {
		return false
	}

	uses := sql.TopicUses(stored.Query, sql.Options{Inputs: stored.Inputs.Map(), Outputs: stored.Outputs.Map()})
	return slices.ContainsFunc(uses, func(u sql.TopicUse) bool { return u.Output && u.Topic == topic })
}

// Unreadable is the pipelines.TopicRule of dry runs, which write nothing: it refuses the inputs
// that gemello tail refuses.
func (cat *Catalog) Unreadable(topic string, output bool) (cause, expected string) {
	switch {
	case output:
		return "", ""
	case cat.Log.Closed(cat.Hub, topic):
		return "holds internal state of the hub and cannot be read", sql.DevicesSource + ` or one of the topics that "gemello topic list" shows`
	}
	return pipelines.InvalidTopicName(topic, false)
}

// RefuseRegistry returns why a pipeline must not use a registry for its sources, or nil. All pipelines
// over one topic wait together for a schema, and a device could name a new schema in each message.
func (cat *Catalog) RefuseRegistry(d *pipelines.Definition, queries []*sql.Query) error {
	if d.Registry == "" {
		return nil
	}

	for _, leaf := range sql.Leaves(queries) {
		mayComeFromDevices := leaf.FromDevices || d.Messages || eventlog.OwnTopic(cat.Hub, leaf.Source)
		if mayComeFromDevices {
			return fmt.Errorf("pipeline %q: a query over %s cannot use a schema registry, because one device could then stall all pipelines; "+
				"use schema or proto for the messages, and name the registry of a reference as NAME:registry=URL%.0w", d.Name, leaf.Source, pipelines.ErrDefinition)
		}
	}
	return nil
}

// CheckConfigured returns why a node would not start with a pipeline in its configuration. A stored hub may
// have the same pipeline from an earlier release, whose topic names stay allowed.
func CheckConfigured(hub string, d pipelines.Definition, stored bool) error {
	queries, err := pipelines.Compile(&d, true)
	if err != nil {
		return err
	}
	if err := checkWithoutNode(hub, &d, queries); err != nil {
		return err
	}

	if stored {
		// The outputs may not be new.
		return nil
	}
	return pipelines.RefuseTopics(&d, queries, reservedOutput)
}

// checkWithoutNode makes the checks of a compiled definition that need neither the settings nor the log.
func checkWithoutNode(hub string, d *pipelines.Definition, queries []*sql.Query) error {
	cat := &Catalog{Env: Env{
		Hub:    hub,
		Log:    &eventlog.Log{},
		Topics: eventlog.TopicNames{DeviceLog: eventlog.HubTopic(hub, eventlog.TopicDeviceLog)},
	}}
	engine := udf.NewEngine()
	defer engine.Close()

	return cmp.Or(
		pipelines.CheckLimits(d, queries),
		cat.RefuseRegistry(d, queries),
		cat.refuseReferenceTopics(d),
		pipelines.CheckFunctions(d, queries, engine),
	)
}

// reservedOutput is the pipelines.TopicRule that refuses an output whose name no new topic may have.
func reservedOutput(topic string, output bool) (cause, expected string) {
	if err := eventlog.CheckNewTopic(topic, func(string) bool { return false }); output && err != nil {
		return "is not allowed, because " + err.Error(), "a different topic name"
	}
	return "", ""
}
