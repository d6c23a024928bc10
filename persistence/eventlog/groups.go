package eventlog

import (
	"context"
	"fmt"
)

// GroupNames returns the sorted names of the consumer groups that this client may describe.
func (l *Log) GroupNames(ctx context.Context) ([]string, error) {
	listed, err := adminOf(l).ListGroups(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot list the consumer groups: %w", err)
	}
	return listed.Groups(), nil
}

// Positions are the committed offsets of a consumer group, by topic and partition.
type Positions map[string]map[int32]int64

// GroupPositions returns the committed offsets of consumer groups, by group. It leaves out a group
// whose offsets cannot be read.
func (l *Log) GroupPositions(ctx context.Context, groups ...string) map[string]Positions {
	all := map[string]Positions{}
	for group, fetched := range adminOf(l).FetchManyOffsets(ctx, groups...) {
		if fetched.Err != nil {
			continue
		}
		positions := Positions{}
		for topic, partitions := range fetched.Fetched {
			for p, o := range partitions {
				if o.Err != nil || o.At < 0 {
					continue
				}
				if positions[topic] == nil {
					positions[topic] = map[int32]int64{}
				}
				positions[topic][p] = o.At + l.ContinuedFrom(topic)
			}
		}
		all[group] = positions
	}
	return all
}
