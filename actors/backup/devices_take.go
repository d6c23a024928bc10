package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

const (
	// devicesTimeout bounds the wait for the devices cores to commit their input. A node that
	// recovers may take that long.
	devicesTimeout = time.Minute
	devicesPoll    = 50 * time.Millisecond
)

// errCompacted says that records which were to be read have gone.
var errCompacted = errors.New("the device state topic was compacted during the backup; try again")

// deviceRange says which records make up the device state of one partition.
type deviceRange struct {
	state eventlog.Range
	// unsaved and end are the offsets of the device log between which the state topic may lack activity.
	unsaved, end int64
	taken        time.Time
}

// cutDevices waits until every devices core has committed its current input. It returns a header with the
// positions in the device log, and for each partition the records that hold that state.
func (t *taker) cutDevices(ctx context.Context) (*backupfile.Header, []deviceRange, error) {
	ctx, cancel := context.WithTimeout(ctx, devicesTimeout)
	defer cancel()

	input, err := t.Log.Offsets(ctx, t.topics.DeviceLog)
	if err != nil {
		return nil, nil, err
	}
	h := &backupfile.Header{Hub: t.Hub, Partitions: t.Partitions, Created: t.Now().UTC()}

	ranges := make([]deviceRange, h.Partitions)
	err = fanout.Each(ctx, h.Partitions, func(ctx context.Context, p int32) error {
		c, err := t.awaitCommit(ctx, p, input[p].High)
		if err != nil {
			return err
		}
		// A later checkpoint could count on activity records beyond the end of the range.
		ranges[p] = deviceRange{unsaved: c.RewindOffset, end: input[p].High, taken: time.Now()}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}

	state, err := t.Log.Offsets(ctx, t.topics.State)
	if err != nil {
		return nil, nil, err
	}

	// A checkpoint that is read after the end of the state topic covers every record below that end.
	h.Positions, err = fanout.Collect(ctx, h.Partitions, func(ctx context.Context, p int32) (backupfile.Position, error) {
		c, err := t.awaitCommit(ctx, p, input[p].High)
		if err != nil {
			return backupfile.Position{}, err
		}
		ranges[p].state = state[p]
		return backupfile.Position{Begin: input[p].High, End: c.Offset}, nil
	})
	return h, ranges, err
}

// awaitCommit returns the newest checkpoint of a devices core once it covers the input below an offset.
func (t *taker) awaitCommit(ctx context.Context, p int32, offset int64) (*recovery.Checkpoint, error) {
	core := t.Devices.CoreName(p)
	for {
		c, err := t.lastCheckpoint(ctx, t.Group.BookPartition(p), core)
		if err != nil {
			return nil, err
		}
		if c.Offset >= offset {
			return c, nil
		}

		if !pause.For(ctx, devicesPoll) {
			return nil, fmt.Errorf("cannot start the backup: partition %s is still processing earlier device changes (it is at offset %d of %d): %w",
				core, c.Offset, offset, device.ErrUnavailable)
		}
	}
}

// lastCheckpoint reads the newest checkpoint of a core from its partition of the checkpoints topic. The
// checkpoint is empty if the core has never committed.
func (t *taker) lastCheckpoint(ctx context.Context, book int32, core string) (*recovery.Checkpoint, error) {
	rec, found, err := t.Log.LastByKey(ctx, t.topics.Checkpoints, book, []byte(core))
	if err != nil {
		return nil, err
	}
	if !found {
		return &recovery.Checkpoint{}, nil
	}
	return recovery.DecodeCheckpoint(rec.Value)
}

// writeDevices writes the device state of all partitions.
func (t *taker) writeDevices(ctx context.Context, out *backupfile.Writer) (err error) {
	for p := range t.Partitions {
		if time.Since(t.ranges[p].taken) > eventlog.StateCompactionLag/2 {
			// The download is so slow that compaction could remove records of the ranges. The header keeps
			// its positions: a restore also begins above all offsets that the clock allows.
			_, t.ranges, err = t.cutDevices(ctx)
			if err != nil {
				return err
			}
		}

		if err := t.writeDevicePartition(ctx, out, p); err != nil {
			return err
		}
	}
	return nil
}

// writeDevicePartition writes the newest record of each key in a partition's range. It reads the range twice,
// so that it need not keep the records in memory. The last activity and the latest values of a device go into
// the device's record, so a backup has no activity records.
func (t *taker) writeDevicePartition(ctx context.Context, out *backupfile.Writer, p int32) error {
	var activity devices.ActivityReplay
	offsets, err := t.indexDevices(ctx, p, &activity)
	if err != nil {
		return fmt.Errorf("cannot back up the device state: %w", err)
	}

	copied := 0
	state := t.ranges[p].state
	err = t.Log.ReadRange(ctx, t.topics.State, p, state.Start, state.Stable, func(rec *eventlog.Record) error {
		if at, ok := offsets[string(rec.Key)]; !ok || at != rec.Offset {
			return nil
		}
		copied++

		value, err := activity.Updated(string(rec.Key), rec.Value)
		if err != nil {
			return err
		}
		return out.Add(&backupfile.Entry{Kind: backupfile.KindState, Partition: p, Key: string(rec.Key), Value: value})
	})
	if err != nil {
		return fmt.Errorf("cannot back up the device state: %w", err)
	}

	if copied != len(offsets) { // a record has gone between the two readings
		return fmt.Errorf("cannot back up partition %d: %w: %w", p, errCompacted, device.ErrUnavailable)
	}
	return nil
}

// indexDevices replays the activity in a partition's range, and returns the offset of each key's newest record.
func (t *taker) indexDevices(ctx context.Context, p int32, activity *devices.ActivityReplay) (map[string]int64, error) {
	r := t.ranges[p]
	offsets := map[string]int64{}
	err := t.Log.ReadRange(ctx, t.topics.State, p, r.state.Start, r.state.Stable, func(rec *eventlog.Record) error {
		key := string(rec.Key)
		if rec.Value == nil {
			delete(offsets, key)
		} else if devices.IsBackedUp(key) {
			offsets[key] = rec.Offset
		}
		return activity.State(key, rec.Value)
	})
	if err != nil {
		return nil, err
	}

	// After this time, a record beyond the range may have replaced a record in the range.
	if time.Since(r.taken) >= eventlog.StateCompactionLag {
		return nil, fmt.Errorf("%w: %w", errCompacted, device.ErrUnavailable)
	}
	return offsets, t.Devices.ReplayActivity(ctx, activity, p, r.unsaved, r.end)
}
