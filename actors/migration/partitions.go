package migration

import (
	"context"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// storePartitions is the step that stores the number of partitions, which the releases up to 0.5 took from the device log.
// The node has needed that number in order to open the topics, so it has already asked [PartitionsInUse].
func storePartitions(_ context.Context, h *Hub) (change, error) {
	return func(values map[string][]byte) ([]settings.Entry, error) {
		if values[settings.RestoredPartitions] != nil {
			return nil, nil
		}
		return []settings.Entry{settings.RestoredPartitionsEntry(h.Partitions)}, nil
	}, nil
}

// PartitionsInUse finds the count of a hub of an earlier release, which has not stored its count. Each
// partition commits a checkpoint when it first starts, so added partitions are those without any. A first
// start that was interrupted can look alike, so the places of the twins must confirm a smaller count.
func PartitionsInUse(ctx context.Context, log *eventlog.Log, names eventlog.TopicNames, existing int32) (int32, error) {
	checkpoints, err := log.Offsets(ctx, names.Checkpoints)
	if err != nil {
		return 0, err
	}
	used := existing
	for used > 0 && checkpoints[used-1].High == 0 {
		used--
	}
	if used == 0 || used == existing {
		return existing, nil
	}
	twins, err := log.Offsets(ctx, names.Twins)
	if err != nil {
		return 0, err
	}
	for p := range used {
		twin, err := log.FirstMatch(ctx, names.Twins, p, twins[p].Start, twins[p].Stable, func(*eventlog.Record) bool { return true })
		if err != nil {
			return 0, err
		}
		misplaced := twin != nil && eventlog.Partition([]byte(device.ParseRef(string(twin.Key)).Device), used) != p
		if misplaced || checkpoints[p].High == 0 {
			return existing, nil
		}
	}
	return used, nil
}
