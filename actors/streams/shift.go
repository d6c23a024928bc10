package streams

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
)

// Partition p of a source runs on the owner of the hub's partition p + shift. Without a shift, all topics
// with one partition would run on one node.
//
// The shift also says where a core's checkpoints and journal are, so all nodes must agree on it for ever:
//
//   - A source that has a checkpoint at its unshifted place has the shift 0. That covers the sources of
//     earlier releases without a write, which a full disk would refuse.
//   - No node starts any other source before the settings have its shift. The first proposal wins.

// findShift returns the shift of a source whose cores have not started.
func (rn *Runner) findShift(ctx context.Context, s *source) (int32, error) {
	if s.topic == rn.Topics.DeviceLog || rn.catalog.IsShuffle(s.topic) || rn.Group.Partitions == 1 {
		return 0, nil
	}
	if !rn.Settings.HasSourceShift(s.topic) {
		unshifted := make([]*host.Host, s.partitions)
		for p := range s.partitions {
			unshifted[p] = host.New(rn.Group, rn.pipelinesHost(s, p, s.partitions))
		}
		if err := readCommitted(ctx, unshifted); err != nil {
			return 0, err
		}
		if slices.ContainsFunc(unshifted, func(h *host.Host) bool { return h.Committed() != nil }) {
			return 0, nil
		}
		if err := rn.Settings.ProposeSourceShift(ctx, s.topic, rn.quietestShift(s.partitions)); err != nil {
			return 0, fmt.Errorf("cannot choose the nodes that read topic %s: %w", s.topic, err)
		}
	}
	return rn.Settings.SourceShift(s.topic)
}

// startOrder returns the topics of sources. Those that have a shift come first, because quietestShift counts
// only the sources that have started.
func (rn *Runner) startOrder(wanted map[string][]pipelines.Definition) []string {
	var placed, others []string
	for topic := range wanted {
		if rn.Settings.HasSourceShift(topic) {
			placed = append(placed, topic)
		} else {
			others = append(others, topic)
		}
	}
	return append(placed, others...)
}

// quietestShift returns the shift with which a new source meets the fewest cores of other sources.
func (rn *Runner) quietestShift(partitions int32) int32 {
	cores := make([]int, rn.Group.Partitions)
	for _, s := range rn.inputs() {
		for _, h := range s.hosts() {
			cores[h.Book()]++
		}
	}
	met := make([]int, len(cores))
	for shift := range rn.Group.Partitions {
		for p := range partitions {
			met[shift] += cores[rn.Group.BookPartition(p+shift)]
		}
	}
	return int32(slices.Index(met, slices.Min(met)))
}

// bookOf returns the hub's partition to which a partition of a source belongs.
func (rn *Runner) bookOf(topic string, p int32) int32 {
	shift, _ := rn.Settings.SourceShift(topic) // a source that runs without the setting has the shift 0
	return rn.Group.BookPartition(p + shift)
}
