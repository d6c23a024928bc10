package streams

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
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
// The error wraps an syntax.Error for each place in the script.
func (rn *Runner) refuseTopics(d *pipelines.Definition, queries []*sql.Query) error {
	if err := cmp.Or(pipelines.CheckLimits(d, queries), pipelines.CheckTopicNames(d, queries)); err != nil {
		return err
	}
	err := pipelines.RefuseTopics(d, queries, func(topic string, output bool) (cause, expected string) {
		switch {
		case output && eventlog.OwnTopic(rn.Hub, topic):
			return "is not allowed, because only the hub writes to this topic", "a different topic name"
		case !output && topic == rn.topics.DeviceLog:
			return "is the device log, which a query cannot read directly", "FROM " + sql.DevicesSource + ", which reads the device messages in that log"
		}
		return rn.unreadable(topic, output)
	})
	if err != nil {
		return ownTopicError{err}
	}
	return nil
}

// refuseNewOutputs refuses a definition that is being applied if it adds an output with a reserved
// name. An output that the stored pipeline already has stays allowed, because earlier releases
// accepted such names, and a node applies the pipelines of its configuration at every start.
func (rn *Runner) refuseNewOutputs(ctx context.Context, d *pipelines.Definition, queries []*sql.Query) error {
	if err := rn.refuseAlarmTopic(d); err != nil {
		return err
	}
	return pipelines.RefuseTopics(d, queries, func(topic string, output bool) (cause, expected string) {
		if !output {
			return "", ""
		}
		if err := rn.log.CheckNewTopic(ctx, rn.Hub, topic); err != nil && !rn.storedWrites(d.Name, topic) {
			return "is not allowed, because " + err.Error(), "a different topic name"
		}
		return "", ""
	})
}

// refuseAlarmTopic refuses a definition that writes to the hub's topic of alarm events.
func (rn *Runner) refuseAlarmTopic(d *pipelines.Definition) error {
	t, _ := rn.topicsOf(d) // a definition that does not compile writes nothing
	return pipelines.RefuseTopics(d, t.plans[0], func(topic string, output bool) (cause, expected string) {
		if output && rn.Settings.IsAlarmTopic(topic) {
			return "is not allowed, because only the hub's alarm rules write to this topic", "a different topic name"
		}
		return "", ""
	})
}

// storedWrites reports whether the stored pipeline of that name writes to a topic.
func (rn *Runner) storedWrites(name, topic string) bool {
	var stored pipelines.Definition
	if json.Unmarshal(rn.Settings.Get(settings.Pipeline+name), &stored) != nil {
		return false
	}
	uses := sql.TopicUses(stored.Query, sql.Options{Inputs: stored.Inputs.Map(), Outputs: stored.Outputs.Map()})
	return slices.ContainsFunc(uses, func(u sql.TopicUse) bool { return u.Output && u.Topic == topic })
}

// unreadable is the pipelines.TopicRule of trials, which write nothing: it refuses the inputs
// that gemello tail refuses.
func (rn *Runner) unreadable(topic string, output bool) (cause, expected string) {
	switch {
	case output:
		return "", ""
	case rn.log.Closed(rn.Hub, topic):
		return "holds internal state of the hub and cannot be read", sql.DevicesSource + ` or one of the topics that "gemello topic list" shows`
	}
	return pipelines.InvalidTopicName(topic, false)
}
