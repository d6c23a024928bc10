package logsource

import (
	"context"
	"encoding/hex"
	"errors"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/offsetgap"
)

// TopicOf returns the topic that has the records of a source.
func TopicOf(hub, source string) string {
	if source == history.Devices {
		return eventlog.HubTopic(hub, eventlog.TopicDeviceLog)
	}
	return source
}

// View is the state of a source's topic at one moment.
type View struct {
	log     *eventlog.Log
	Topic   eventlog.TopicInfo
	Devices bool             // the topic is the device log
	Ranges  []eventlog.Range // by partition
	Now     int64            // the time just before the ranges were read, in Unix milliseconds
}

// Look returns a view of a source. The error wraps [eventlog.ErrNoTopic] if the topic is missing.
func Look(ctx context.Context, log *eventlog.Log, hub, source string, now int64) (*View, error) {
	topic, err := log.Topic(ctx, TopicOf(hub, source))
	if err != nil {
		return nil, err
	}
	ranges, err := log.Offsets(ctx, topic.Name)
	if err != nil {
		return nil, err
	}
	v := &View{log: log, Topic: topic, Devices: source == history.Devices, Ranges: make([]eventlog.Range, len(ranges)), Now: now}
	for p := range v.Ranges {
		v.Ranges[p] = ranges[int32(p)]
	}
	return v, nil
}

// TopicID returns the topic's ID as a manifest has it.
func (v *View) TopicID() string { return hex.EncodeToString(v.Topic.ID[:]) }

// Gaps returns the offsets that restores have left out of a partition.
func (v *View) Gaps(partition int32) offsetgap.List { return v.log.Gaps(v.Topic.Name, partition) }

// Since returns for each partition an offset before which all records are older than a time. The
// offset is at most the partition's committed end.
func (v *View) Since(ctx context.Context, ms int64) ([]int64, error) {
	found, err := v.log.OffsetsSince(ctx, v.Topic.Name, time.UnixMilli(max(ms, 0))) // negative times have special meanings
	if err != nil {
		return nil, err
	}
	offsets := make([]int64, len(v.Ranges))
	for p, r := range v.Ranges {
		offsets[p] = min(max(found[int32(p)], r.Start), r.Stable)
	}
	return offsets, nil
}

// Scan calls visit with the rows between two offsets of a partition. If wanted is not nil, only the
// records that it accepts become rows. The next row overwrites all bytes of a row.
// wanted may change the columns before each row.
func (v *View) Scan(ctx context.Context, partition int32, from, to int64, columns *history.Columns, wanted func(*eventlog.Record) bool, visit func(*history.Row) error) error {
	var row history.Row
	return v.log.SkimRange(ctx, v.Topic, partition, from, to, func(r *eventlog.Record) error {
		if wanted != nil && !wanted(r) || !v.fill(&row, r, *columns) {
			return nil
		}
		return visit(&row)
	})
}

// Copy is [View.Scan] for all columns. It extends a trail by the records that visit has accepted. The next
// row overwrites all bytes of a row.
func (v *View) Copy(ctx context.Context, partition int32, from, to int64, trail *eventlog.Trail, visit func(*history.Row) error) error {
	var row history.Row
	gaps := v.Gaps(partition)
	last, markAt := eventlog.Record{Offset: -1}, from
	err := v.log.SkimRange(ctx, v.Topic, partition, from, to, func(r *eventlog.Record) error {
		if v.fill(&row, r, history.AllColumns) {
			if err := visit(&row); err != nil {
				return err
			}
		}
		if r.Offset >= markAt { // one copy covers minutes, so it needs several marks
			*trail, markAt = trail.With(eventlog.MarkOf(r)), gaps.Forward(r.Offset, gaps.Count(r.Offset, to)/4)
		}
		last.Offset, last.Timestamp = r.Offset, r.Timestamp
		last.Key, last.Value = append(last.Key[:0], r.Key...), append(last.Value[:0], r.Value...)
		return nil
	})
	if *trail = trail.With(eventlog.MarkOf(&last)); err == nil && from <= trail.Next {
		trail.Next = max(trail.Next, to)
	}
	return err
}

var errFound = errors.New("found a record")

// First describes the first record of a range, if there is one.
type First struct {
	Found        bool
	Offset, Time int64
}

// FirstAt returns the first record of any kind at or after an offset. It skips the records that the
// log has deleted since the view was taken.
func (v *View) FirstAt(ctx context.Context, partition int32, offset int64) (first First, err error) {
	for stride, end := int64(2), v.Ranges[partition].Stable; offset < end; stride *= 4 {
		to := min(v.Gaps(partition).Forward(offset, stride), end)
		err := v.log.VisitRange(ctx, v.Topic, partition, offset, to, func(r *eventlog.Record) error {
			first = First{true, r.Offset, r.Timestamp.UnixMilli()}
			return errFound
		})
		if errors.Is(err, errFound) {
			return first, nil
		}
		if err != nil {
			if to, err = v.StartAfter(ctx, partition, offset, err); err != nil {
				return first, err
			}
		}
		offset = to
	}
	return first, nil
}

// StartAfter returns where a partition starts now, if a read failed because the log has deleted the
// record at an offset. Otherwise it returns the error of the read.
func (v *View) StartAfter(ctx context.Context, partition int32, offset int64, readErr error) (int64, error) {
	if errors.Is(readErr, eventlog.ErrOffsetOutOfRange) {
		if r, err := v.log.PartitionOffsets(ctx, v.Topic.Name, partition); err == nil && r.Start > offset {
			return r.Start, nil
		}
	}
	return 0, readErr
}
