package twinfeed

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors/partition/twins"
)

// Core is the part of a pipelines core that a Feed uses.
type Core interface {
	// Twins returns the core's table, and whether a query has twin columns.
	Twins() (table *twins.Table, columns bool)
	// TwinsHoldUntil lets the core apply the records before an offset.
	TwinsHoldUntil(offset int64)
}

// Feed fills the twin table of one pipelines core. It is used by the core's goroutine.
type Feed struct {
	keeper    *Keeper
	partition int32
	table     *twins.Table
	reader    *reader   // of table
	gap       gap       // that the reader has met and that is not reported yet
	waitsFrom time.Time // zero: the core is not waiting
	bytes     int64     // as the metrics have them
	spilled   bool
}

// NewFeed returns the feed for a core that reads a partition of the device log. The core may start
// at any offset. The caller closes the feed.
func (k *Keeper) NewFeed(partition int32) *Feed { return &Feed{keeper: k, partition: partition} }

// Await prepares the core for the record at an offset, after Apply has returned partition.ErrWait.
// If the devices core has not committed enough yet, Await returns a channel. The caller then calls
// Await again when that channel is closed.
func (f *Feed) Await(ctx context.Context, c Core, offset int64) (wait <-chan struct{}, err error) {
	k := f.keeper
	if !f.waitsFrom.IsZero() {
		k.metrics.waited.Add(k.group.Now().Sub(f.waitsFrom).Seconds())
		f.waitsFrom = time.Time{}
	}
	table, columns := c.Twins()
	if table != f.table {
		f.Close()
		f.table, f.reader = table, k.newReader(f.partition, table)
		f.reader.inexact = func(wanted, got int64) { f.gap = gap{wanted, got} }
	}
	h, moved, err := k.head(ctx, f.partition)
	if err != nil {
		return nil, err
	}
	until, err := f.reader.advance(ctx, offset, &h, columns)
	k.reportGap(ctx, f.partition, f.gap)
	f.gap = gap{}
	f.observe(table.Size())
	switch {
	case err != nil:
		return nil, err
	case until <= offset:
		f.waitsFrom = k.group.Now()
		return moved, nil
	}
	c.TwinsHoldUntil(until)
	return nil, nil
}

func (f *Feed) observe(bytes int64, spilled bool) {
	m := f.keeper.metrics
	if bytes != f.bytes {
		m.memory.Add(float64(bytes - f.bytes))
	}
	switch {
	case spilled && !f.spilled:
		m.spilled.Inc()
	case !spilled && f.spilled:
		m.spilled.Dec()
	}
	f.bytes, f.spilled = bytes, spilled
}

// Close releases the feed's memory. A later Await starts again from the history.
func (f *Feed) Close() {
	if f.reader != nil {
		f.reader.close()
	}
	f.observe(0, false)
	f.table, f.reader = nil, nil
}
