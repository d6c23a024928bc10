package queries

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
)

// Pauses of Indexer.Run.
const (
	indexPollInterval = time.Second            // partitions may have moved here meanwhile
	indexFlushDelay   = 100 * time.Millisecond // for a core to flush what was built
)

// Run reconciles the indexes of the partitions of this process with the settings and builds
// them in small steps, until ctx ends.
func (x *Indexer) Run(ctx context.Context) error {
	for {
		moved := x.Settings.NextChange()
		building := false
		x.addAutoIndexes(ctx)
		for p := range x.Registry.Partitions() {
			if !x.Registry.Owns(p) {
				continue
			}
			more, err := x.index(ctx, p)
			if err != nil && ctx.Err() == nil && !errors.Is(err, device.ErrUnavailable) {
				x.Logger.Warn("cannot build device query indexes on a partition", "partition", p, "err", err)
			}
			building = building || more
		}
		wait := indexPollInterval
		if building {
			wait = indexFlushDelay
		}
		t := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			t.Stop()
			return nil
		case <-moved:
		case <-x.wake:
		case <-t.C:
		}
		t.Stop()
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
