package twinfeed

import "context"

// Floor returns the oldest offset of the history topic that a rebuild may need. It reports false for
// other topics, and if no query needs the history.
func (k *Keeper) Floor(topic string, p int32) (offset int64, ok bool) {
	if d := k.demand.Load(); topic != k.topic.Name || int(p) >= len(k.partitions) || d != nil && !d.Wanted {
		return 0, false
	}
	return k.partitions[p].floor.Load(), true
}

// Hold keeps retention from deleting the twins of an offset of the device log, on behalf of the node's
// [Follower] of that partition. Each call replaces the previous one.
func (k *Keeper) Hold(p int32, offset int64) { k.partitions[p].held.Store(offset + 1) }

// Release ends a Hold.
func (k *Keeper) Release(p int32) { k.partitions[p].held.Store(0) }

// ExpectHolds postpones the first move of the floors, so that a follower which starts after the cores
// can call Hold in time.
func (k *Keeper) ExpectHolds() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.floorsAt = k.group.Now()
}

// raiseFloors moves the floors to the snapshots before the oldest records that a replay may need.
// After an error, a floor stays where it is, which only keeps more.
func (k *Keeper) raiseFloors(ctx context.Context) {
	for p := range k.group.Partitions {
		if needed, ok := k.oldestNeeded(ctx, p); ok {
			h := k.history(p)
			if base, err := h.baseOf(ctx, needed); err == nil {
				k.partitions[p].floor.Store(base)
			}
		}
	}
}

// oldestNeeded returns the oldest offset of the device log whose twins a core or a follower may need.
func (k *Keeper) oldestNeeded(ctx context.Context, p int32) (offset int64, ok bool) {
	needed, ok := k.group.Floor(k.group.Topics.DeviceLog, p)
	held := k.partitions[p].held.Load() - 1
	if !ok || held < 0 || held >= needed {
		return needed, ok
	}
	// A follower that is stuck must not fill the disk with the twins of messages that are gone.
	log, err := k.group.Log.PartitionOffsets(ctx, k.group.Topics.DeviceLog, p)
	return min(needed, max(held, log.Start)), err == nil
}
