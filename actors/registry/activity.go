package registry

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// saveActivity saves the last activity of the devices whose turn has come.
func (h *devicesHooks) saveActivity(d *devices.Core) {
	reg := h.registry
	if err := d.SaveActivity(reg.StampTick()-d.ActivityDelay(h.partition), reg.hosts[h.partition].InputStart()); err != nil {
		reg.logger.Warn("cannot save the last activity of devices; trying again", "partition", h.partition, "err", err)
	}
}

// ReplayActivity passes the records between two offsets of a partition of the device log to a replay.
// It skips the records that retention has deleted, because an old activity time is no reason to
// stop a partition or a backup.
func (reg *Registry) ReplayActivity(ctx context.Context, replay *devices.ActivityReplay, p int32, from, to int64) error {
	var r partition.Record
	for {
		err := reg.log.ReadRange(ctx, reg.topics.DeviceLog, p, from, to, func(rec *eventlog.Record) error {
			r.Offset, r.Arrival, r.Key, r.Value, r.Headers = rec.Offset, windows.TickOf(rec.Timestamp), rec.Key, rec.Value, r.Headers[:0]
			for _, h := range rec.Headers {
				r.Headers = append(r.Headers, partition.Header{Key: h.Key, Value: h.Value})
			}
			replay.Apply(&r)
			from = rec.Offset + 1
			return nil
		})
		if err == nil {
			return nil
		}
		if errors.Is(err, eventlog.ErrOffsetOutOfRange) {
			if offsets, e := reg.log.Offsets(ctx, reg.topics.DeviceLog); e == nil && offsets[p].Start > from {
				reg.logger.Warn("retention has deleted telemetry before its time was saved, so some devices may show an earlier lastActivityTime and earlier latest values; keep the device log for more than an hour",
					"partition", p, "needed_from", from, "log_starts_at", offsets[p].Start)
				from = offsets[p].Start
				continue
			}
		}
		return fmt.Errorf("cannot read the last activity of devices from the device log: %w", err)
	}
}
