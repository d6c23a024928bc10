package registry

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

const (
	// verdictsWithin is how long a reader waits for a core. The audit trail must stay readable while a
	// partition is down.
	verdictsWithin = 5 * time.Second
	// verdictsPerRequest keeps a reader from holding up the core.
	verdictsPerRequest = 500

	// A replay keeps its state in memory. It ends at the offset maxReplayOffset, or when its requests
	// add up to maxReplayBytes. An identity counts as documentBytes.
	maxReplayOffset = 1_000_000
	maxReplayBytes  = 16 << 20
	documentBytes   = 3 << 10
)

type getVerdicts struct{ Requests []device.LoggedRequest }

func (q getVerdicts) Serve(c *devices.Core) (verdicts []device.Verdict, err error) {
	verdicts = make([]device.Verdict, len(q.Requests))
	for i, r := range q.Requests {
		if verdicts[i], err = c.Verdict(r); err != nil {
			return nil, err
		}
	}
	return verdicts, nil
}

// Verdicts returns, by offset, whether the hub accepted requests of a partition. The requests must be
// in the order of their offsets. A verdict that cannot be found out stays unknown.
func (reg *Registry) Verdicts(ctx context.Context, p int32, requests []device.LoggedRequest) map[int64]device.Verdict {
	var stored []device.LoggedRequest
	var earlier []int64
	for _, r := range requests {
		if r.RefusalList != "" {
			stored = append(stored, r)
		} else if r.Offset < maxReplayOffset {
			earlier = append(earlier, r.Offset)
		}
	}
	verdicts := make(map[int64]device.Verdict, len(requests))
	err := errors.Join(reg.readVerdicts(ctx, p, stored, verdicts), reg.replayVerdicts(ctx, p, earlier, verdicts))
	if err != nil && ctx.Err() == nil {
		reg.logger.Info("cannot find out the outcome of some audited requests", "partition", p, "err", err)
	}
	return verdicts
}

// readVerdicts adds the verdicts that the core has stored.
func (reg *Registry) readVerdicts(ctx context.Context, p int32, requests []device.LoggedRequest, verdicts map[int64]device.Verdict) error {
	ctx, cancel := context.WithTimeout(ctx, verdictsWithin)
	defer cancel()
	for chunk := range slices.Chunk(requests, verdictsPerRequest) {
		if err := reg.Await(ctx, []device.LogPosition{{Partition: p, Next: chunk[len(chunk)-1].Offset + 1}}); err != nil {
			return err
		}
		list, err := Ask(ctx, reg, p, getVerdicts{chunk})
		if err != nil {
			return err
		}
		for i := range min(len(list), len(chunk)) {
			verdicts[chunk[i].Offset] = list[i]
		}
	}
	return nil
}

var errReplayEnds = errors.New("the replay of earlier device requests cannot go further (a signal to stop reading, not a failure)")

// replayVerdicts adds the verdicts on requests of earlier releases, which stored none. It applies the
// partition's control records to an empty core, so it needs the log from its very first record on.
// The records of one device would not do, because configurations and jobs change twins, too.
func (reg *Registry) replayVerdicts(ctx context.Context, p int32, offsets []int64, verdicts map[int64]device.Verdict) error {
	if len(offsets) == 0 {
		return nil
	}
	ranges, err := reg.log.Offsets(ctx, reg.topics.DeviceLog)
	if err != nil || ranges[p].Start > 0 {
		return err
	}
	replay, err := devices.NewHistory(p, "")
	if err != nil {
		return err
	}
	size := 0
	err = reg.log.ScanRange(ctx, reg.topics.DeviceLog, p, 0, offsets[len(offsets)-1]+1, func(rec *eventlog.Record) error {
		if IsTelemetry(rec) {
			return nil
		}
		r := partition.Record{Offset: rec.Offset, Arrival: windows.TickOf(rec.Timestamp), Key: rec.Key, Value: rec.Value}
		for _, h := range rec.Headers {
			r.Headers = append(r.Headers, partition.Header(h))
		}
		switch string(r.Header(device.HeaderKind)) {
		case device.KindRestored:
			return errReplayEnds // the hub did not begin empty
		case device.KindIdentity:
			size += documentBytes
		}
		if size += len(r.Key) + len(r.Value); size > maxReplayBytes {
			return errReplayEnds
		}
		refused, err := replay.Apply(&r)
		if _, wanted := slices.BinarySearch(offsets, r.Offset); wanted && err == nil {
			verdict := device.Verdict{Known: true}
			if refused != nil {
				verdict.Refused = refused.Error()
			}
			verdicts[r.Offset] = verdict
		}
		return err
	})
	if errors.Is(err, errReplayEnds) {
		return nil
	}
	return err
}
