package backup

import (
	"bytes"
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// resumeDevices makes step 3 of [Resume] for one partition. The partition's core later rebuilds its store from the
// state topic, and then applies the records that follow its checkpoint.
func (r *resumer) resumeDevices(ctx context.Context, p int32) error {
	core := fmt.Sprintf("%s.d.%d", r.Hub, p)
	stored, found, err := r.Log.LastByKey(ctx, r.topics.Checkpoints, p, []byte(core))
	if err != nil || !found { // a core that has never committed has no state
		return err
	}
	checkpoint, err := recovery.DecodeCheckpoint(stored.Value)
	if err != nil {
		return err
	}

	changing, err := r.changingDevices(ctx, p, checkpoint.Offset)
	if err != nil {
		return err
	}
	if err := r.rewriteState(ctx, p, changing); err != nil {
		return err
	}

	err = r.work.EndPartition(func(id string, order []byte) {
		r.out.append(ctx, withdrawalRecord(r.topics.DeviceLog, id, order, p, r.Partitions))
	})
	if err != nil {
		return err
	}

	gaps := r.Log.Gaps(r.topics.Events, p)
	checkpoint.Events = checkpoint.Events.After(gaps[len(gaps)-1])
	r.out.add(r.topics.Checkpoints, p, core, recovery.AppendCheckpoint(nil, checkpoint))
	return r.out.flush(ctx)
}

// changingDevices returns the devices with changes that their core has not applied yet, from an offset on.
func (r *resumer) changingDevices(ctx context.Context, p int32, from int64) (map[string]bool, error) {
	has, err := r.Log.PartitionOffsets(ctx, r.topics.DeviceLog, p)
	if err != nil {
		return nil, err
	}

	changing := map[string]bool{}
	err = r.Log.ReadRange(ctx, r.topics.DeviceLog, p, max(from, has.Start), r.first, func(rec *eventlog.Record) error {
		if !registry.IsTelemetry(rec) {
			changing[string(rec.Key)] = true
		}
		return nil
	})
	return changing, err
}

// rewriteState writes the records of the state topic again that a restore changes. It reads the topic twice, so that
// it need not keep the records in memory.
func (r *resumer) rewriteState(ctx context.Context, p int32, changing map[string]bool) error {
	has, err := r.Log.PartitionOffsets(ctx, r.topics.State, p)
	if err != nil {
		return err
	}

	newest := map[string]int64{}
	err = r.Log.ReadRange(ctx, r.topics.State, p, has.Start, has.High, func(rec *eventlog.Record) error {
		newest[string(rec.Key)] = rec.Offset
		return nil
	})
	if err != nil {
		return err
	}

	return r.Log.ReadRange(ctx, r.topics.State, p, has.Start, has.High, func(rec *eventlog.Record) error {
		if newest[string(rec.Key)] != rec.Offset || rec.Value == nil {
			return nil
		}
		return r.rewriteRecord(ctx, rec, changing)
	})
}

func (r *resumer) rewriteRecord(ctx context.Context, rec *eventlog.Record, changing map[string]bool) error {
	key, p := string(rec.Key), rec.Partition
	if devices.IsActivityKey(key) { // it counts only if it follows the record of its device
		return r.out.write(ctx, r.topics.State, p, key, bytes.Clone(rec.Value))
	}

	state, twin, isEntity, err := devices.Restored(key, rec.Value, r.first, &r.work)
	switch {
	case err != nil:
		return fmt.Errorf("cannot decode the state of %.200q: %w", key, err)
	case !isEntity && bytes.Equal(state, rec.Value):
		return nil
	case !isEntity:
		return r.out.write(ctx, r.topics.State, p, key, state)
	}

	ref := device.ParseKey(key)
	r.out.add(r.topics.Twins, p, ref.String(), twin)
	if !changing[ref.Device] { // otherwise, the record would hide those changes in the device's history
		r.out.append(ctx, restoredRecord(r.topics.DeviceLog, ref, state, r.BackedUp))
	}
	return r.out.write(ctx, r.topics.State, p, key, state)
}
