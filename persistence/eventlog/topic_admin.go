package eventlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Refused reports whether an error is the log's final answer to a request, such as a missing
// permission or a value against its policy, and not a failure to reach the log.
func Refused(err error) bool {
	if _, denied := errors.AsType[*kadm.AuthError](err); denied {
		return true
	}
	answer, ok := errors.AsType[*kerr.Error](err)
	return ok && !answer.Retriable
}

// ResetConfig deletes one setting of a topic, so that the topic has the log's default again.
func (l *Log) ResetConfig(ctx context.Context, topic, name string) error {
	answers, err := adminOf(l).AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: name}}, topic)
	if err == nil && len(answers) > 0 {
		err = answers[0].Err
	}
	if err != nil {
		return fmt.Errorf("cannot reset %s on topic %s: %w", name, topic, needs("AlterConfigs", err))
	}
	if name == ConfigRetention {
		l.fitSegments(ctx, topic, 0)
	}
	return nil
}

// GrowTopic adds partitions to a topic until the topic has the given number.
func (l *Log) GrowTopic(ctx context.Context, topic string, partitions int32) error {
	answers, err := adminOf(l).UpdatePartitions(ctx, int(partitions), topic)
	if err == nil {
		err = answers.Error()
	}
	if err != nil {
		return fmt.Errorf("cannot add partitions to topic %s: %w", topic, needs("Alter", err))
	}
	clientOf(l).PurgeTopicsFromClient(topic) // The client's metadata has the old number.
	return nil
}

// DeleteRecords deletes the records of a partition before an offset, as retention does.
func (l *Log) DeleteRecords(ctx context.Context, topic string, partition int32, before int64) error {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, partition, before, -1)
	answers, err := adminOf(l).DeleteRecords(ctx, offsets)
	if err == nil {
		err = answers.Error()
	}
	if err != nil {
		return fmt.Errorf("cannot delete the records of %s/%d before offset %d: %w", topic, partition, before, err)
	}
	return nil
}

// GroupReader is a consumer group that has committed offsets of a topic.
type GroupReader struct {
	Name      string
	Active    bool // the group has members
	Positions map[int32]int64
}

// GroupsOf returns the consumer groups that have committed offsets of a topic, sorted by name.
func (l *Log) GroupsOf(ctx context.Context, topic string) ([]GroupReader, error) {
	listed, err := adminOf(l).ListGroups(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot list the consumer groups: %w", err)
	}
	if len(listed) == 0 {
		return nil, nil
	}
	positions := l.GroupPositions(ctx, listed.Groups()...)
	var readers []GroupReader
	for _, g := range listed.Sorted() {
		if at := positions[g.Group][topic]; len(at) > 0 {
			readers = append(readers, GroupReader{Name: g.Group, Active: g.State != "Empty" && g.State != "Dead", Positions: at})
		}
	}
	return readers, ctx.Err()
}
