package queries

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// Pauses of Indexer.Run.
const (
	indexPollInterval = time.Second            // partitions may have moved here meanwhile
	indexIdleInterval = 10 * time.Second       // the same while no index is wanted
	indexFlushDelay   = 100 * time.Millisecond // for a core to flush what was built
)

// Run reconciles the indexes of the partitions of this process with the settings and builds
// them in small steps, until ctx ends.
func (x *Indexer) Run(ctx context.Context) error {
	for {
		moved := x.Settings.NextChange()
		x.addAutoIndexes(ctx)
		period := indexPollInterval
		if wanted, err := x.wantedIndexes(); err == nil && len(wanted) == 0 {
			period = indexIdleInterval
		}
		for p := range x.Registry.Partitions() {
			if !x.Registry.Owns(p) {
				continue
			}
			more, err := x.index(ctx, p)
			if err != nil && ctx.Err() == nil && !errors.Is(err, device.ErrUnavailable) {
				x.Logger.Warn("cannot build device query indexes on a partition; device queries may be slower, and the node will try again", "partition", p, "err", err)
			}
			if more {
				period = indexFlushDelay
			} else if err != nil {
				period = min(period, indexPollInterval)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-moved:
		case <-x.wake:
		case <-pause.NextTick(period):
		}
	}
}

// index reconciles one partition and builds its indexes as far as that is possible before
// the next flush. It reports whether any index is not ready.
func (x *Indexer) index(ctx context.Context, p int32) (building bool, err error) {
	wanted, err := x.wantedIndexes()
	if err != nil {
		return false, err
	}
	paths := slices.Sorted(maps.Keys(wanted))
	if e := x.Registry.Do(ctx, p, func(c *devices.Core) {
		err = c.SetIndexes(paths)
		building = slices.ContainsFunc(c.Indexes(), func(s devices.IndexState) bool { return !s.Ready })
	}); e != nil {
		return false, e
	}
	for more := building; more && err == nil; {
		if e := x.Registry.Do(ctx, p, func(c *devices.Core) { more, err = c.BuildIndexes(scanSlice) }); e != nil {
			return building, e
		}
	}
	return building, err
}
