package reader

import (
	"context"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

const (
	// partOffsets is the most offsets in one part of the log.
	partOffsets = 1 << 16
	// remoteDisorder is how far the timestamps in a partition of the device log may step back on
	// another log, whose brokers each have a clock. The embedded log's timestamps never step back.
	remoteDisorder = time.Minute
)

// logParts returns the parts of the log that follow the files. If there are no files, it also returns
// where the log begins. If ends is not nil, it has an offset for each partition at which the parts end.
func (q *query) logParts(ctx context.Context, ends []int64) (parts []history.Part, begin manifest.Begin, err error) {
	view, partitions := q.view, q.partitions()
	from, err := q.firstOffsets(ctx)
	if err != nil {
		return nil, begin, err
	}
	if begin = noBegin; q.manifest == nil {
		if begin, err = q.logBegin(ctx, partitions, from); err != nil {
			return nil, begin, err
		}
	}
	var disorder int64
	if q.o.Log.Remote() {
		disorder = remoteDisorder.Milliseconds()
	}
	var to []int64
	if view.Devices && q.filter.To < view.Now {
		if to, err = view.Since(ctx, q.filter.To+disorder); err != nil {
			return nil, begin, err
		}
	}
	for _, p := range partitions {
		whole := logPart{query: q, filter: q.filter, partition: p, from: from[p], to: view.Ranges[p].Stable}
		whole.from = max(whole.from, q.copiedEnd(p))
		if to != nil {
			whole.to = to[p]
		}
		if ends != nil {
			whole.to = min(whole.to, ends[p])
		}
		var pieces []history.Part
		switch {
		case view.Devices:
			pieces, err = whole.splitOrdered(ctx, disorder)
		case q.filter.Table.IsZero():
			pieces, err = whole.splitUnordered(ctx)
		default:
			pieces, err = whole.splitTable(ctx)
		}
		if err != nil {
			return nil, begin, err
		}
		parts = append(parts, pieces...)
	}
	return parts, begin, nil
}

// partitions returns the partitions that can have matching rows. The producers of a topic may use
// any partitioner.
func (q *query) partitions() []int32 {
	count := int32(len(q.view.Ranges))
	partitions := []int32{}
	if q.view.Devices && q.filter.Keys != nil {
		for _, key := range q.filter.Keys {
			partitions = append(partitions, eventlog.Partition([]byte(key), count))
		}
		slices.Sort(partitions)
		return slices.Compact(partitions)
	}
	for p := range count {
		partitions = append(partitions, p)
	}
	return partitions
}

// logBegin returns where the log begins. It reads nothing if the offsets at which the range begins
// show that each partition has older records.
func (q *query) logBegin(ctx context.Context, partitions []int32, from []int64) (manifest.Begin, error) {
	if !slices.ContainsFunc(partitions, func(p int32) bool { return from[p] == q.view.Ranges[p].Start }) {
		return noBegin, nil
	}
	if isUntrimmed := slices.Max(q.view.Starts()) == 0; isUntrimmed && !q.filter.Table.IsZero() && q.hasLabels(nil) {
		return noBegin, nil // as tableWarnings would decide
	}
	begin, _, err := q.view.Begin(ctx, partitions)
	return begin, err
}

// pieces divides the range into ranges of at most size offsets.
func (whole logPart) pieces(size int64) iter.Seq2[int64, int64] {
	return whole.query.view.Gaps(whole.partition).Pieces(whole.from, whole.to, size)
}

// splitOrdered splits a range whose timestamps ascend. The first record of each piece gives its times.
func (whole logPart) splitOrdered(ctx context.Context, disorder int64) (parts []history.Part, err error) {
	filter := whole.query.filter
	var previous *logPart
	for from, to := range whole.pieces(partOffsets) {
		first, err := whole.query.view.FirstAt(ctx, whole.partition, from)
		if err != nil {
			return nil, err
		}
		part := whole
		part.from, part.to = from, to
		part.info = history.PartInfo{MinTime: filter.From, MaxTime: filter.To - 1, Rows: part.to - part.from, InLog: true}
		// If the log has just deleted the first record, the files have older rows for this part.
		if first.Found && first.Offset == from {
			part.info.MinTime = min(max(first.Time-disorder, filter.From), filter.To-1)
		}
		if first.Found && previous != nil {
			previous.info.MaxTime = max(min(first.Time+disorder, filter.To-1), previous.info.MinTime)
		}
		previous, parts = &part, append(parts, &part)
	}
	return parts, nil
}

// splitUnordered splits a range whose producers chose the timestamps. Only reading the records tells
// their times, and without the times a query would have to keep all of its windows open.
func (whole logPart) splitUnordered(ctx context.Context) (parts []history.Part, err error) {
	for from, to := range whole.pieces(partOffsets) {
		part := whole
		part.from, part.to = from, to
		part.info = history.PartInfo{MinTime: math.MaxInt64, MaxTime: math.MinInt64}
		err := part.rows(ctx, history.Time, func(row *history.Row) error {
			part.info = history.PartInfo{MinTime: min(part.info.MinTime, row.Time), MaxTime: max(part.info.MaxTime, row.Time), Rows: part.info.Rows + 1}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if part.info.Rows > 0 {
			parts = append(parts, &part)
		}
	}
	return parts, nil
}
