package backup

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// checkDeviceState counts a record of the state topic, and returns an error if it cannot be restored.
func (p *RestorePlan) checkDeviceState(e *backupfile.Entry) error {
	p.Contents.Add(e.Key)
	if _, _, _, err := devices.Restored(e.Key, e.Value, 0, &p.Work); err != nil {
		return cannotDecode(e, err)
	}

	if p.repartition == nil {
		return nil
	}
	return cannotMove(e, p.repartition.Count(stateRecordOf(e)))
}

// restoreDeviceState writes a record of the state topic. For a device or module, it also writes the twin and
// the first record of the history.
func (r *restorer) restoreDeviceState(ctx context.Context, e *backupfile.Entry) error {
	if e.Partition != r.partition {
		if err := r.noteWithdrawals(); err != nil {
			return err
		}
		r.partition = e.Partition
	}

	state, twin, isEntity, err := devices.Restored(e.Key, e.Value, r.first, &r.work)
	if err != nil {
		return cannotDecode(e, err)
	}
	if err := r.Plan.actors.noteDevice(e); err != nil {
		return cannotDecode(e, err)
	}
	if state == nil { // the restored hub has no such record
		return nil
	}

	records := []devices.StateRecord{{Partition: e.Partition, Key: e.Key, Value: state}}
	if r.Plan.repartition != nil {
		if records, err = r.Plan.repartition.Move(records[0]); err != nil {
			return cannotMove(e, err)
		}
	}

	for _, s := range records {
		if isEntity {
			ref := device.ParseKey(s.Key)
			r.out.add(r.topics.Twins, s.Partition, ref.String(), twin)
			r.out.append(ctx, restoredRecord(r.topics.DeviceLog, ref, s.Value, r.header.Created))
		}
		if err := r.writeState(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// finishDevices follows the last record of the backup.
func (r *restorer) finishDevices(ctx context.Context) error {
	if r.Plan.repartition != nil {
		return r.Plan.repartition.Finish(func(s devices.StateRecord) error { return r.writeState(ctx, s) })
	}
	return r.noteWithdrawals()
}

func (r *restorer) writeState(ctx context.Context, s devices.StateRecord) error {
	return r.out.write(ctx, r.topics.State, s.Partition, s.Key, s.Value)
}

// restoredRecord returns the record of the device log from which the history of a device or module goes on.
func restoredRecord(deviceLog string, ref device.Ref, state []byte, backedUp time.Time) *eventlog.Record {
	taken := partition.Header{Key: device.HeaderTaken, Value: strconv.AppendInt(nil, backedUp.UnixMilli(), 10)}
	headers := append(devices.ControlHeaders(ref, device.Audit{Actor: "restore"}), taken)
	return registry.ControlRecord(deviceLog, device.KindRestored, ref.Device, state, headers)
}

// withdrawalRecord returns a record of the device log that withdraws the offers of a held campaign in a partition.
func withdrawalRecord(deviceLog, campaignID string, order []byte, p, partitions int32) *eventlog.Record {
	headers := []partition.Header{
		{Key: campaign.HeaderCampaign, Value: []byte(campaignID)},
		{Key: device.HeaderAction, Value: []byte(campaign.PartSync)},
	}
	return registry.ControlRecord(deviceLog, campaign.KindPart, registry.KeyIn(campaign.Key(campaignID), p, partitions), order, headers)
}

// noteWithdrawals ends a partition of the backup. It keeps the records that withdraw the partition's
// offers of held campaigns, because these records must follow the checkpoint's offset.
func (r *restorer) noteWithdrawals() error {
	return r.work.EndPartition(func(id string, body []byte) {
		if r.Plan.repartition == nil { // otherwise, all campaigns have ended
			r.withdrawals = append(r.withdrawals, withdrawalRecord(r.topics.DeviceLog, id, body, r.partition, r.Plan.Partitions))
		}
	})
}

// writeCheckpoints writes the checkpoints from which the devices cores go on.
func (r *restorer) writeCheckpoints(ctx context.Context) error {
	// The cores start after the records of restoredRecord, whose contents are in the state topic.
	if err := r.out.flush(ctx); err != nil {
		return err
	}
	ends, err := r.Log.Offsets(ctx, r.topics.DeviceLog)
	if err != nil {
		return err
	}

	// The withdrawals are their first input.
	for _, rec := range r.withdrawals {
		r.out.append(ctx, rec)
	}

	for p := range r.Plan.Partitions {
		c := &recovery.Checkpoint{
			Core:         fmt.Sprintf("%s.d.%d", r.header.Hub, p),
			Offset:       ends[p].High,
			RewindOffset: ends[p].High,
			Arrival:      int64(windows.Unset),
			Watermark:    int64(windows.Unset),
			WrittenAt:    r.Now.UnixMilli(),
			Released:     true,
			Node:         "restore",
		}
		r.out.add(r.topics.Checkpoints, p, c.Core, recovery.AppendCheckpoint(nil, c))
	}
	return r.out.flush(ctx)
}

func stateRecordOf(e *backupfile.Entry) devices.StateRecord {
	return devices.StateRecord{Partition: e.Partition, Key: e.Key, Value: e.Value}
}

func cannotDecode(e *backupfile.Entry, err error) error {
	return fmt.Errorf("%w: cannot decode the backed-up state of %.200q: %w", backupfile.ErrCorrupt, e.Key, err)
}

// cannotMove returns nil if err is nil.
func cannotMove(e *backupfile.Entry, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot move the record %.200q to another partition: %w", e.Key, err)
}
