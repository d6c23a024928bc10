package events

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// Newest says which record of a partition is the newest committed one. Its offset is not the one before
// the partition's end: the mark that ends a transaction takes a place, too.
type Newest struct {
	Offset   int64     // -1 if the partition has no record
	Enqueued time.Time // zero if the partition has no record
}

// Partition is what of a partition is there.
type Partition struct {
	Start, End int64 // End is the last stable offset
	Newest     Newest
}

// Partition describes a partition as it is on the log.
func (f *Feed) Partition(ctx context.Context, partition int32) (Partition, error) {
	r, err := f.bounds(ctx, partition)
	if err != nil {
		return Partition{}, err
	}
	newest, err := f.newest(ctx, partition, r.Start, r.Stable)
	return Partition{Start: r.Start, End: r.Stable, Newest: newest}, err
}

func (f *Feed) bounds(ctx context.Context, partition int32) (eventlog.Range, error) {
	ranges, err := f.log.Offsets(ctx, f.topic)
	if err != nil {
		return eventlog.Range{}, err
	}
	r, ok := ranges[partition]
	if !ok {
		return r, eventlog.ErrNoTopic
	}
	return r, nil
}

// firstStride is how far before the end the search for the newest record begins.
const firstStride = 16

// newest reads back from the end in growing strides: a transaction that was given up may have left any
// number of records there that don't count.
func (f *Feed) newest(ctx context.Context, partition int32, start, end int64) (Newest, error) {
	newest := Newest{Offset: -1}
	for to, stride := end, int64(firstStride); to > start && newest.Offset < 0; stride *= 4 {
		from := max(start, to-stride)
		err := f.log.ScanRange(ctx, f.topic, partition, from, to, func(r *eventlog.Record) error {
			newest = Newest{Offset: r.Offset, Enqueued: r.Timestamp}
			return nil
		})
		if errors.Is(err, eventlog.ErrOffsetOutOfRange) {
			var r eventlog.Range
			if r, err = f.bounds(ctx, partition); err == nil && r.Start <= from {
				err = eventlog.ErrOffsetOutOfRange
			}
			start, from = r.Start, to // retention has passed from meanwhile
		}
		if err != nil {
			return Newest{Offset: -1}, err
		}
		to = from
	}
	return newest, nil
}
