package recorder

import (
	"context"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
)

// maxProbes limits the requests that search for a cut.
const maxProbes = 12

// cut is where a copy ends.
type cut struct {
	offsets []int64 // by partition
	through int64   // all records before this time lie before the offsets
	all     bool    // the offsets are the ends of the partitions
}

// chooseCut returns a cut with at most about limit offsets after a position. On a backlog it cuts all
// partitions at the same time, which it finds in the log's index. Copying one partition after the
// other would give files that each span the whole backlog, and no day would finish before the end.
func chooseCut(ctx context.Context, view *logsource.View, from *manifest.Position, limit int64) (cut, error) {
	count := func(offsets []int64) (n int64) {
		for p := range offsets {
			offsets[p] = max(offsets[p], from.Next[p])
			n += view.Gaps(int32(p)).Count(from.Next[p], offsets[p])
		}
		return n
	}
	low, high := cut{offsets: from.Next, through: min(from.Through, view.Now)}, cut{through: view.Now, all: true}
	for _, r := range view.Ranges {
		high.offsets = append(high.offsets, r.Stable)
	}
	lowCount, highCount := int64(0), count(high.offsets)
	if highCount <= limit {
		return high, nil
	}
	// share returns how far from low to high a count lies.
	share := func(n int64) float64 { return float64(n-lowCount) / float64(highCount-lowCount) }
	for probe := 0; probe < maxProbes && high.through-low.through > 1; probe++ {
		part := 0.5
		if probe%2 == 0 { // interpolation is right at once for a steady rate, and halving copes with bursts
			part = share(limit - limit/8)
		}
		middle := cut{through: low.through + max(int64(part*float64(high.through-low.through)), 1)}
		var err error
		if middle.offsets, err = view.Since(ctx, middle.through); err != nil {
			return cut{}, err
		}
		switch n := count(middle.offsets); {
		case n > limit:
			high, highCount = middle, n
		case n > limit/2:
			return middle, nil
		default:
			low, lowCount = middle, n
		}
	}
	// Many records have about the same time, so each partition gives the same share of them.
	between := cut{offsets: make([]int64, len(low.offsets)), through: low.through}
	for p, start := range low.offsets {
		gaps := view.Gaps(int32(p))
		waiting := gaps.Count(start, high.offsets[p])
		between.offsets[p] = gaps.Forward(start, min(int64(share(limit)*float64(waiting))+1, waiting))
	}
	return between, nil
}
