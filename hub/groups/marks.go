package groups

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
)

const markEvery = 500 * time.Millisecond

// marks prove that a live query is up to date. A query without events looks the same whether nothing
// has changed or a partition is out of reach. So the Finder regularly asks how far every partition has
// come. Once a query has passed all offsets of such a mark, it has every change that was made before
// the mark was taken. All groups share the marks. The zero value has none.
type marks struct {
	mu   sync.Mutex
	list []mark // oldest first
}

type mark struct {
	at      time.Time
	offsets []int64 // by partition
}

// take adds a mark, unless a partition does not answer in time.
func (m *marks) take(ctx context.Context, d Devices) {
	at := time.Now()
	ctx, cancel := context.WithTimeout(ctx, maxBehind)
	defer cancel()
	offsets, err := fanout.Collect(ctx, d.Partitions(), d.AppliedUpTo)
	if err != nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.list = slices.DeleteFunc(m.list, func(old mark) bool { return at.Sub(old.at) > maxBehind })
	m.list = append(m.list, mark{at, offsets})
}

// newestWithin returns the time of the newest mark that the positions have passed, or the zero time.
func (m *marks) newestWithin(reached []device.LogPosition) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, k := range slices.Backward(m.list) {
		isBehind := func(p device.LogPosition) bool { return p.Next < k.offsets[p.Partition] }
		if len(reached) == len(k.offsets) && !slices.ContainsFunc(reached, isBehind) {
			return k.at
		}
	}
	return time.Time{}
}
