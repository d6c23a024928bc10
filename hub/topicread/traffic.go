package topicread

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Traffic counts the records that the device log received in each time step.
//
// The node's metric history would be simpler, but each node loses its history when it restarts. The
// device log is durable, and all nodes share it. Its timestamps are set on append, and it has no
// transaction markers. So the number of records between two times is the difference between the
// offsets of the first records at those times.
func (t Reader) Traffic(ctx context.Context, r api.TrafficRequest) (api.Traffic, error) {
	_, now := t.Log.Now()
	return t.trafficAt(ctx, r, now)
}

func (t Reader) trafficAt(ctx context.Context, r api.TrafficRequest, now time.Time) (api.Traffic, error) {
	topic := eventlog.NamesOf(t.Hub).DeviceLog
	uncounted, err := t.offsets(ctx, topic)
	if err != nil {
		return api.Traffic{}, err
	}
	oldest, completeFrom, err := t.retainedSince(ctx, topic, uncounted)
	if err != nil {
		return api.Traffic{}, err
	}
	from, step := trafficSteps(r, oldest, now)
	traffic := api.Traffic{From: from, Until: now.UTC(), StepMs: step.Milliseconds(), Counts: make([]int64, r.Steps), Oldest: oldest}
	if completeFrom.After(from) {
		traffic.CompleteFrom = completeFrom
	}
	// Each lookup moves the starts of the ranges to the start of a step. The records that the lookup
	// passes belong to the step before.
	for i := range r.Steps {
		start, before := from.Add(time.Duration(i)*step), t.recordsIn(topic, uncounted)
		if before == 0 || !start.After(oldest) {
			continue
		}
		since, err := t.Log.OffsetsSince(ctx, topic, start)
		if err != nil {
			return api.Traffic{}, err
		}
		for p, o := range uncounted {
			o.Start = min(max(o.Start, since[p]), o.High) // The log grows during the count.
			uncounted[p] = o
		}
		if i > 0 {
			traffic.Counts[i-1] = before - t.recordsIn(topic, uncounted)
		}
	}
	traffic.Counts[r.Steps-1] = t.recordsIn(topic, uncounted)
	return traffic, nil
}

func (t Reader) recordsIn(topic string, ranges map[int32]eventlog.Range) (n int64) {
	for p, o := range ranges {
		n += t.Log.Gaps(topic, p).Count(o.Start, o.High)
	}
	return n
}

// retainedSince reads the first record of each partition. It returns the time of the oldest record,
// and the time from which no partition lacks records, which is zero if no record was deleted.
func (t Reader) retainedSince(ctx context.Context, topic string, ranges map[int32]eventlog.Range) (oldest, completeFrom time.Time, err error) {
	trimmed := false
	for p, o := range ranges {
		first, err := t.Log.FirstMatch(ctx, topic, p, o.Start, o.Stable, func(*eventlog.Record) bool { return true })
		if err != nil {
			return oldest, completeFrom, fmt.Errorf("cannot read the oldest record in partition %d of topic %s: %w", p, topic, err)
		}
		trimmed = trimmed || o.Start > 0
		if first == nil {
			continue
		}
		at := first.Timestamp.UTC()
		if oldest.IsZero() || at.Before(oldest) {
			oldest = at
		}
		if first.Offset > 0 && at.After(completeFrom) {
			completeFrom = at
		}
	}
	if trimmed && completeFrom.IsZero() {
		completeFrom = oldest // The trimmed partitions are empty, and retention deletes old records first.
	}
	return oldest, completeFrom, nil
}

// trafficSteps chooses the shortest round step that reaches back to the oldest record, up to
// r.MaxStep. It returns the start of the first step, and the length of a step.
func trafficSteps(r api.TrafficRequest, oldest, now time.Time) (from time.Time, step time.Duration) {
	for _, round := range []time.Duration{10 * time.Second, time.Minute, 5 * time.Minute, 15 * time.Minute, 30 * time.Minute, time.Hour, 2 * time.Hour, r.MaxStep} {
		step = min(round, r.MaxStep).Truncate(time.Millisecond)
		from = now.UTC().Truncate(step).Add(-time.Duration(r.Steps-1) * step)
		if oldest.IsZero() || !from.After(oldest) {
			break
		}
	}
	return from, step
}
