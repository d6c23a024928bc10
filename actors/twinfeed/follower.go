package twinfeed

import (
	"context"
	"math"
	"time"
)

// Follower fills a table for a reader of the device log that is not a pipelines core, and that waits
// for twins only when it has to. It is used by one goroutine.
type Follower struct {
	keeper   *Keeper
	reader   *reader
	until    int64 // the table is that of all offsets from the last wanted one up to here, exclusive
	gap      gap   // that the reader has met and that is not reported yet
	applying bool  // the reader is calling the table
}

// NewFollower returns the follower of a partition of the device log. The caller closes it.
func (k *Keeper) NewFollower(partition int32, t Table) *Follower {
	f := &Follower{keeper: k, reader: k.newReader(partition, t)}
	f.reader.inexact = func(wanted, got int64) { f.gap = gap{wanted, got} }
	return f
}

// Holds reports whether the table is that of an offset, which must not be less than in earlier calls.
func (f *Follower) Holds(offset int64) bool { return offset < f.until }

// Await makes the table that of an offset. If the devices core has not committed enough yet, Await
// returns a channel. The caller then calls Await again when that channel is closed.
func (f *Follower) Await(ctx context.Context, offset int64) (wait <-chan struct{}, err error) {
	if f.Holds(offset) {
		return nil, nil
	}
	h, moved, err := f.keeper.head(ctx, f.reader.partition)
	if err != nil {
		return nil, err
	}
	until, err := f.advance(ctx, offset, &h)
	if err != nil {
		return nil, err
	}
	if until <= offset {
		return moved, nil
	}
	f.until = until
	return nil, nil
}

// Follow applies the committed changes that precede the record at an offset, and never waits. The
// record need not exist yet.
func (f *Follower) Follow(ctx context.Context, offset int64) error {
	if f.Holds(offset) {
		return nil
	}
	h, _, err := f.keeper.head(ctx, f.reader.partition)
	if err != nil {
		return err
	}
	// The changes by the last committed record hold from the head on. More changes may follow at the same
	// position, so the table does not count as that of the head.
	offset, h.offset = min(offset, h.offset), math.MaxInt64
	_, err = f.advance(ctx, offset, &h)
	return err
}

// Complete reports whether the table has all twins of the partition.
func (f *Follower) Complete() bool { return f.reader.phase == following }

// Time returns when the change was written that the table is just receiving, and otherwise the present.
func (f *Follower) Time() time.Time {
	if f.applying && f.reader.next != nil {
		return f.reader.next.time
	}
	return f.keeper.group.Now()
}

func (f *Follower) advance(ctx context.Context, offset int64, h *head) (until int64, err error) {
	f.applying = true
	until, err = f.reader.advance(ctx, offset, h, true)
	f.applying = false
	f.keeper.reportGap(ctx, f.reader.partition, f.gap)
	f.gap = gap{}
	return until, err
}

// Close releases the memory of the records that were read ahead.
func (f *Follower) Close() { f.reader.close() }
