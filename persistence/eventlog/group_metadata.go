package eventlog

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
)

// GroupOffset is an offset of a consumer group with the metadata that was committed with it.
type GroupOffset struct {
	Offset   int64
	Metadata string
}

// CommitWithMetadata writes the offsets of one topic to a consumer group.
func (l *Log) CommitWithMetadata(ctx context.Context, group, topic string, offsets map[int32]GroupOffset) error {
	var all kadm.Offsets
	for p, at := range offsets {
		all.Add(kadm.Offset{Topic: topic, Partition: p, At: l.ownOffset(topic, at.Offset), LeaderEpoch: -1, Metadata: at.Metadata})
	}
	if err := adminOf(l).CommitAllOffsets(ctx, group, all); err != nil {
		return fmt.Errorf("cannot commit the offsets of consumer group %s: %w", group, err)
	}
	return nil
}

// OffsetsWithMetadata is [Log.GroupOffsets] with the metadata of each offset.
func (l *Log) OffsetsWithMetadata(ctx context.Context, group, topic string) (map[int32]GroupOffset, error) {
	got, err := adminOf(l).FetchOffsetsForTopics(ctx, group, topic)
	if err == nil {
		err = got.Error()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the offsets of consumer group %s: %w", group, err)
	}
	offsets := map[int32]GroupOffset{}
	for _, o := range got.Offsets()[topic] {
		if o.At >= 0 {
			offsets[o.Partition] = GroupOffset{o.At + l.ContinuedFrom(topic), o.Metadata}
		}
	}
	return offsets, nil
}
