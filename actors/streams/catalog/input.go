package catalog

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// DeviceLogEnds returns the end of each partition of the device log.
func (cat *Catalog) DeviceLogEnds(ctx context.Context) ([]int64, error) {
	ranges, err := cat.Log.Offsets(ctx, cat.Topics.DeviceLog)
	if err != nil {
		return nil, fmt.Errorf("cannot find the end offset of the device log topic: %w", err)
	}

	ends := make([]int64, len(ranges))
	for p := range ends {
		ends[p] = ranges[int32(p)].High
	}
	return ends, nil
}

// OffsetsFor returns from where each partition of a topic holds all records that can get a time after
// needed. The log is indexed by arrival, and a record may be early.
func (cat *Catalog) OffsetsFor(ctx context.Context, d *pipelines.Definition, queries []*sql.Query, topic string, needed windows.Tick, ranges map[int32]eventlog.Range) ([]int64, error) {
	offsets := make([]int64, len(ranges))
	for p := range offsets {
		offsets[p] = ranges[int32(p)].Start
	}

	hasEventTime := slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool { return q.Timestamp != nil })
	if hasEventTime {
		needed -= min(d.Early, windows.MaxSpan)
	}

	// If a record arrives when it is read, the log's timestamps say nothing about its time.
	if needed <= 0 || d.Arrival == "read" {
		return offsets, nil
	}

	since, err := cat.Log.OffsetsSince(ctx, topic, needed.Time())
	for p := range offsets {
		// The end of a partition may be after a transaction that is still open.
		offsets[p] = max(offsets[p], min(since[int32(p)], ranges[int32(p)].Stable))
	}
	return offsets, err
}

// RetainedSince returns the time from which a topic holds all records, as far as retention has reached
// the offsets from which it is to be read. It returns MinTick if retention has reached none.
func (cat *Catalog) RetainedSince(ctx context.Context, topic string, offsets []int64, ranges map[int32]eventlog.Range) (windows.Tick, error) {
	since := windows.MinTick
	for p, offset := range offsets {
		r := ranges[int32(p)]
		reachedByRetention := r.Start != 0 && offset <= r.Start
		if !reachedByRetention {
			continue
		}

		oldest, err := cat.OldestArrival(ctx, topic, int32(p), r)
		if err != nil {
			return since, err
		}
		if oldest != windows.MaxTick {
			since = max(since, oldest)
		}
	}
	return since, nil
}

// OldestArrival returns the timestamp of a partition's first record, or MaxTick if the partition is empty.
func (cat *Catalog) OldestArrival(ctx context.Context, topic string, p int32, r eventlog.Range) (windows.Tick, error) {
	oldest, err := cat.Log.FirstMatch(ctx, topic, p, r.Start, r.Stable, func(*eventlog.Record) bool { return true })
	if oldest == nil {
		return windows.MaxTick, err
	}
	return windows.TickOf(oldest.Timestamp), nil
}

// LogRanges holds the offsets of topics, each of which is asked for once.
type LogRanges map[string]map[int32]eventlog.Range

// Of returns the offsets of a topic, as they were at the first call.
func (l LogRanges) Of(ctx context.Context, log *eventlog.Log, topic string) (_ map[int32]eventlog.Range, err error) {
	if l[topic] == nil {
		l[topic], err = log.Offsets(ctx, topic)
	}
	return l[topic], err
}

// IsTelemetry reports whether a record of the device log is a message that pipelines read.
func IsTelemetry(r *eventlog.Record) bool {
	for _, h := range r.Headers {
		if h.Key == device.HeaderKind {
			return len(h.Value) == 0 || string(h.Value) == device.KindTelemetry
		}
	}
	return true
}
