package queries

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// maxResumeRecords bounds the records of the device log that are read to resume a query.
const maxResumeRecords = 500_000

// resumable returns "" when a query can resume from the positions, else the reason why not.
// It waits until the cores have applied the records below them. The errors are
// device.ErrArgument and device.ErrUnavailable.
func (l *Live) resumable(ctx context.Context, after []device.LogPosition) (reason string, err error) {
	ranges, err := l.log.Offsets(ctx, l.deviceLog)
	if err != nil {
		return "", fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	named := map[int32]bool{}
	records := int64(0)
	for _, at := range after {
		r, ok := ranges[at.Partition]
		switch {
		case !ok:
			return "", fmt.Errorf("%w: the live query's resume position names partition %d, but the hub has %d partitions; start the query without a resume position", device.ErrArgument, at.Partition, len(ranges))
		case at.Next < r.Start:
			return "the log no longer contains all changes since the resume position", nil
		case at.Next > r.High:
			return "the resume position is beyond the end of the log", nil
		}
		named[at.Partition] = true
		records += l.log.Gaps(l.deviceLog, at.Partition).Count(at.Next, r.High)
	}
	if len(named) < len(ranges) {
		return "the resume position does not include every partition", nil
	}
	if records > maxResumeRecords {
		return fmt.Sprintf("more than %d records were written after the resume position", maxResumeRecords), nil
	}
	return "", l.registry.Await(ctx, after)
}

// resume starts the query with only those rows that may have changed since the positions.
// No change is missed: first the parts start to collect changes, and then the log is read
// up to its end at that time.
func (lq *LiveQuery) resume(ctx context.Context, after []device.LogPosition) error {
	l := lq.live
	from := make([]int64, l.registry.Partitions())
	for _, at := range after {
		from[at.Partition] = at.Next
	}
	parts := make([]*livePart, l.registry.Partitions())
	for p, f := range l.feeds {
		parts[p] = newLivePart(lq)
		parts[p].resuming, parts[p].blocked, parts[p].attached = true, true, make(chan struct{})
		f.join(parts[p])
	}
	for _, p := range parts {
		select {
		case <-p.attached:
		case <-ctx.Done():
			return fmt.Errorf("%w: cannot resume the live query because some of the hub's devices cannot be read while their partition is not running", device.ErrUnavailable)
		case <-l.ctx.Done():
			return fmt.Errorf("the node is shutting down; start the live query again on another node, or after the restart%.0w", device.ErrUnavailable)
		}
	}
	ranges, err := l.log.Offsets(ctx, l.deviceLog)
	if err != nil {
		return fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	changed := make([]map[string]bool, len(parts))
	for p := range parts {
		changed[p], err = l.changedSince(ctx, int32(p), from[p], ranges[int32(p)].High, parts[p].modules)
		if errors.Is(err, errUnknownChange) || errors.Is(err, eventlog.ErrOffsetOutOfRange) {
			lq.reset("cannot determine all changes since the resume position from the log")
			for i, f := range l.feeds {
				f.release(parts[i], nil, false)
			}
			return nil
		}
		if err != nil {
			return fmt.Errorf("cannot resume the live query: reading the changes in partition %d since offset %d failed: %.0w%w", p, from[p], device.ErrUnavailable, err)
		}
	}
	for p, f := range l.feeds {
		f.release(parts[p], changed[p], true)
	}
	return nil
}

// errUnknownChange ends a read of the log that can't tell which documents have changed.
var errUnknownChange = errors.New("the hub cannot tell which devices changed while the live query was disconnected, so the query starts over and sends all matching devices again")

// changedSince returns the keys of the documents that records of a range of the
// log may have changed. For a query of modules, the id of a device stands for all
// its modules.
func (l *Live) changedSince(ctx context.Context, p int32, from, to int64, modules bool) (map[string]bool, error) {
	keys := map[string]bool{}
	var r partition.Record
	err := l.log.ScanRange(ctx, l.deviceLog, p, from, to, func(rec *eventlog.Record) error {
		r.Key, r.Headers = rec.Key, r.Headers[:0]
		for _, h := range rec.Headers {
			r.Headers = append(r.Headers, partition.Header{Key: h.Key, Value: h.Value})
		}
		module := r.Header(device.HeaderModule)
		switch reach := devices.ReachOf(&r); {
		case reach == devices.ReachAll, reach == devices.ReachGone && modules:
			return errUnknownChange
		case reach == devices.ReachNone, reach == devices.ReachEntity && modules && len(module) == 0:
		case modules && len(module) > 0:
			keys[device.Ref{Device: string(rec.Key), Module: string(module)}.Key()] = true
		case !keys[string(rec.Key)]:
			keys[string(rec.Key)] = true
		}
		return nil
	})
	return keys, err
}
