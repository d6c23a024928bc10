package devices

import (
	"cmp"
	"maps"
	"slices"
)

const (
	// maxMovedBatchBytes bounds the memory of movedBatches, in which a batch takes about
	// movedBatchOverhead bytes besides its items.
	maxMovedBatchBytes = 64 << 20
	movedBatchOverhead = 128
)

// movedBatches merges what the old partitions remember of each gateway's batches.
//
// An item does not name its device, so it cannot follow that device. All items go to the gateway's own
// partition instead, which is asked about every repeated batch. As in a core, whatever is forgotten
// can cause a duplicate, but never a loss.
type movedBatches struct {
	of        map[string][]rememberedBatch // by gateway
	bytes     int
	forgotten bool // some batches did not fit
}

func (m *movedBatches) survey(r StateRecord) error {
	gateway := firstField(r.Key)
	batches, err := decodeBatches(nil, gateway, r.Value)
	if err != nil {
		return err
	}
	for _, b := range batches {
		if _, err := DecodeBatchItems(b.items); err != nil {
			return err
		}
		merged := m.of[gateway]
		switch at := indexOfBatch(merged, b.id); {
		case m.bytes >= maxMovedBatchBytes, at >= 0 && len(merged[at].items) >= maxBatchItems:
			m.forgotten = true
		case at >= 0:
			merged[at].items = append(merged[at].items, b.items...)
			m.bytes += len(b.items)
		default:
			m.of[gateway] = append(merged, rememberedBatch{b.id, b.previous, slices.Clone(b.items)})
			m.bytes += len(b.items) + movedBatchOverhead
		}
	}
	return nil
}

func (m *Repartition) writeBatches(w *valueWriter) {
	for _, gateway := range slices.Sorted(maps.Keys(m.batches.of)) {
		if latest := repeatableBatches(m.batches.of[gateway]); len(latest) > 0 {
			w.put(m.partitionOf(gateway), nameBatches+gateway, encodeBatches(latest))
		}
	}
}

// repeatableBatches returns the batches that a gateway may send again, the latest last. A batch with a
// successor was confirmed. If too many others remain, those with the highest offsets are kept.
func repeatableBatches(all []rememberedBatch) []rememberedBatch {
	confirmed, highest := map[uint64]bool{}, map[uint64]int64{}
	for _, b := range all {
		confirmed[b.previous] = true
		items, _ := DecodeBatchItems(b.items) // the survey has checked them
		for _, item := range items {
			highest[b.id] = max(highest[b.id], item.Offset)
		}
	}
	open := slices.DeleteFunc(slices.Clone(all), func(b rememberedBatch) bool { return confirmed[b.id] })
	slices.SortStableFunc(open, func(a, b rememberedBatch) int { return cmp.Compare(highest[a.id], highest[b.id]) })
	return open[max(0, len(open)-maxBatches):]
}
