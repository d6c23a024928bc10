package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// errCut ends the reading of a partition that has reached its limit.
var errCut = errors.New("enough")

// allowance decides how much of a topic is read.
type allowance interface {
	// begin is called before each partition, with the number of partitions that are left, including that one.
	begin(since windows.Tick, partitions int32)
	// take is called before each record. errCut ends the partition, and any other error ends the whole read.
	take(arrival windows.Tick, size int) error
}

// budget is how much may still be read. As an allowance, it refuses a dry run that needs more.
type budget struct{ records, bytes int }

// dividedBy returns one of n equal shares.
func (b budget) dividedBy(n int) budget {
	return budget{records: b.records / n, bytes: b.bytes / n}
}

// spend subtracts one record.
func (b *budget) spend(size int) {
	b.records--
	b.bytes -= size
}

func (*budget) begin(windows.Tick, int32) {}

func (b *budget) take(_ windows.Tick, size int) error {
	b.spend(size)
	if b.records < 0 || b.bytes < 0 {
		return fmt.Errorf("%w: a dry run reads at most %d records or %d MiB; choose a later start time", ErrTooMuch, maxTried, maxTriedBytes>>20)
	}
	return nil
}

// recordsSince returns the records of a source in the order of arrival, and its number of partitions.
func (ins *Inspector) recordsSince(ctx context.Context, s trial.Source, since time.Time, left allowance) ([]trial.Record, int32, error) {
	topic := s.Name
	if s.Devices {
		topic = ins.Topics.DeviceLog
	}

	records, partitions, err := ins.readPartitions(ctx, topic, since, left)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return nil, 0, fmt.Errorf("%w: %w", device.ErrNoObject, err)
	}
	if err != nil {
		return nil, 0, err
	}

	slices.SortStableFunc(records, func(a, b trial.Record) int { return cmp.Compare(a.Arrival, b.Arrival) })
	return records, partitions, nil
}

// readPartitions reads one partition of a topic after the other, as far as left allows.
func (ins *Inspector) readPartitions(ctx context.Context, topic string, since time.Time, left allowance) (records []trial.Record, partitions int32, _ error) {
	info, err := ins.Log.Topic(ctx, topic)
	if err != nil {
		return nil, 0, err
	}
	from, err := ins.Log.OffsetsSince(ctx, topic, since)
	if err != nil {
		return nil, 0, err
	}
	ranges, err := ins.Log.Offsets(ctx, topic)
	if err != nil {
		return nil, 0, err
	}

	for p := range info.Partitions {
		left.begin(windows.TickOf(since), info.Partitions-p)

		err := ins.Log.ScanRange(ctx, topic, p, max(from[p], ranges[p].Start), ranges[p].Stable, func(r *eventlog.Record) error {
			if err := left.take(windows.TickOf(r.Timestamp), copiedBytes(r)); err != nil {
				return err
			}
			records = append(records, copyRecord(r, p))
			return nil
		})
		if err != nil && !errors.Is(err, errCut) {
			return nil, 0, err
		}
	}
	return records, info.Partitions, nil
}

// copiedBytes returns the size of a record's key, value and headers.
func copiedBytes(r *eventlog.Record) int {
	size := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += len(h.Key) + len(h.Value)
	}
	return size
}

// copyRecord copies a record of partition p for a dry run.
func copyRecord(r *eventlog.Record, p int32) trial.Record {
	record := trial.Record{
		Arrival:   windows.TickOf(r.Timestamp),
		Partition: p,
		Offset:    r.Offset,
		Key:       slices.Clone(r.Key),
		Payload:   slices.Clone(r.Value),
	}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, partition.Header{Key: h.Key, Value: slices.Clone(h.Value)})
	}
	return record
}
