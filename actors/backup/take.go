package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// Options are what a backup needs of its node. All are required.
type Options struct {
	Hub         string
	Partitions  int32
	Topics      eventlog.TopicNames
	OwnedTopics []OwnedTopic
	Dir         string // for temporary files
	Now         func() time.Time

	Log       *eventlog.Log
	Settings  *settings.Settings
	Group     *host.Group
	Devices   *registry.Registry
	Twins     *twinfeed.Keeper
	Pipelines *streams.Runner
}

// File is a file of the data directory that goes into a backup.
type File struct {
	Name  string // with /, relative to the directory
	Value []byte
}

// Take writes the hub's state while it runs: for each partition what the core
// committed at one position, which is at or above the end of the device log when
// Take was called, so that all that was acknowledged by then is contained; and
// the settings of the hub and its topics, the topics that features own, the positions of
// pipelines, former twins, and the state of actors. files go along.
// withKey is noted in the header; the whole is sealed
// under the hub's key.
func Take(ctx context.Context, w io.Writer, o *Options, files []File, withKey bool, hubKey []byte) (backupfile.Summary, error) {
	header, ranges, err := o.backupPoint(ctx)
	if err != nil {
		return backupfile.Summary{}, err
	}
	if err := o.Settings.CatchUp(ctx); err != nil {
		return backupfile.Summary{}, err
	}
	ofActors := actorOptions{Hub: o.Hub, Log: o.Log, Dir: o.Dir, Now: time.Now, Await: o.Pipelines.AwaitActors}
	awaitActors(ctx, ofActors, o.Settings.Snapshot())
	owned, err := o.ownedEntries(ctx)
	if err != nil {
		return backupfile.Summary{}, err
	}
	header.WithKey = withKey
	for _, e := range owned {
		header.Announce(e.Kind)
	}
	twinPaths := o.Pipelines.TwinPaths()
	if len(twinPaths) > 0 {
		header.Announce(backupfile.KindTopic)
	}
	values := o.Settings.Snapshot()
	var hub struct {
		ID string `json:"id"`
	}
	if err := json.Unmarshal(values[settings.Hub], &hub); err != nil {
		return backupfile.Summary{}, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", settings.Hub, err)
	}
	header.HubID = hub.ID
	if err := o.backupTopics(ctx, header); err != nil {
		return backupfile.Summary{}, err
	}
	if err := o.backupPositions(ctx, header, values); err != nil {
		return backupfile.Summary{}, err
	}
	states, err := snapshotActors(ctx, ofActors, values, header)
	if err != nil {
		return backupfile.Summary{}, err
	}
	out, err := backupfile.NewWriter(w, header, hubKey)
	if err != nil {
		return backupfile.Summary{}, err
	}
	for p := range header.Partitions {
		if time.Since(ranges[p].taken) > eventlog.StateCompactionLag/2 {
			// The download is so slow that compaction could remove records of the ranges. The header keeps
			// its positions: a restore also begins above all offsets that the clock allows.
			if _, ranges, err = o.backupPoint(ctx); err != nil {
				return backupfile.Summary{}, err
			}
		}
		if err := o.backupState(ctx, out, p, ranges[p]); err != nil {
			return backupfile.Summary{}, err
		}
	}
	for _, k := range slices.Sorted(maps.Keys(values)) {
		if err := out.Add(&backupfile.Entry{Kind: backupfile.KindSetting, Key: k, Value: values[k]}); err != nil {
			return backupfile.Summary{}, err
		}
	}
	for _, f := range files {
		if err := out.Add(&backupfile.Entry{Kind: backupfile.KindFile, Key: f.Name, Value: f.Value}); err != nil {
			return backupfile.Summary{}, err
		}
	}
	for i := range owned {
		if err := out.Add(&owned[i]); err != nil {
			return backupfile.Summary{}, err
		}
	}
	if err := o.backupFormerTwins(ctx, out, twinPaths); err != nil {
		return backupfile.Summary{}, err
	}
	if err := states.Write(ctx, out.Add); err != nil {
		return backupfile.Summary{}, err
	}
	return out.Close()
}

const (
	// backupTimeout bounds how long a backup waits for a core to commit what is in
	// the log: a node that recovers may take that long.
	backupTimeout      = time.Minute
	backupPollInterval = 50 * time.Millisecond
)

// backupRange says which records make up the backup of a partition.
type backupRange struct {
	state eventlog.Range
	// unsaved and end are the offsets of the device log between which the state topic may lack activity.
	unsaved, end int64
	taken        time.Time
}

// backupPoint waits until every core has committed what is in the device log now,
// and returns for each partition the records that hold that state.
func (o *Options) backupPoint(ctx context.Context) (*backupfile.Header, []backupRange, error) {
	ctx, cancel := context.WithTimeout(ctx, backupTimeout)
	defer cancel()
	input, err := o.Log.Offsets(ctx, o.Topics.DeviceLog)
	if err != nil {
		return nil, nil, err
	}
	h := &backupfile.Header{Hub: o.Hub, Partitions: o.Partitions, Created: o.Now().UTC()}
	ranges := make([]backupRange, h.Partitions)
	err = fanout.Each(ctx, h.Partitions, func(ctx context.Context, p int32) error {
		c, err := o.awaitCommit(ctx, p, input[p].High)
		if err != nil {
			return err
		}
		// A later checkpoint could count on activity records beyond the end of the range.
		ranges[p] = backupRange{unsaved: c.RewindOffset, end: input[p].High, taken: time.Now()}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	state, err := o.Log.Offsets(ctx, o.Topics.State)
	if err != nil {
		return nil, nil, err
	}
	h.Positions, err = fanout.Collect(ctx, h.Partitions, func(ctx context.Context, p int32) (backupfile.Position, error) {
		// What is in the topic below its stable end was committed with a
		// checkpoint that is the newest one by now, or older.
		c, err := o.awaitCommit(ctx, p, input[p].High)
		if err != nil {
			return backupfile.Position{}, err
		}
		ranges[p].state = state[p]
		return backupfile.Position{Begin: input[p].High, End: c.Offset}, nil
	})
	return h, ranges, err
}

// awaitCommit returns the newest checkpoint of a devices core once it covers the
// input below at.
func (o *Options) awaitCommit(ctx context.Context, p int32, at int64) (*recovery.Checkpoint, error) {
	for {
		rec, found, err := o.Log.LastByKey(ctx, o.Topics.Checkpoints, o.Group.BookPartition(p), []byte(o.Devices.CoreName(p)))
		if err != nil {
			return nil, err
		}
		c := &recovery.Checkpoint{}
		if found {
			if c, err = recovery.DecodeCheckpoint(rec.Value); err != nil {
				return nil, err
			}
		}
		if c.Offset >= at {
			return c, nil
		}
		if !pause.For(ctx, backupPollInterval) {
			return nil, fmt.Errorf("cannot start the backup: partition %s is still processing earlier device changes (it is at offset %d of %d): %w", o.Devices.CoreName(p), c.Offset, at, device.ErrUnavailable)
		}
	}
}

// errCompacted says that records which were to be read have gone.
var errCompacted = errors.New("the device state topic was compacted during the backup; try again")

// backupState writes the newest record of each key below the end: first it
// learns which those are, one partition at a time, then it copies them. The last activity and the
// latest values of a device go into the device's record, so a backup has no activity records.
func (o *Options) backupState(ctx context.Context, out *backupfile.Writer, p int32, r backupRange) error {
	var activity devices.ActivityReplay
	newest := map[string]int64{}
	err := o.Log.ReadRange(ctx, o.Topics.State, p, r.state.Start, r.state.Stable, func(rec *eventlog.Record) error {
		key := string(rec.Key)
		if rec.Value == nil {
			delete(newest, key)
		} else if devices.IsBackedUp(key) {
			newest[key] = rec.Offset
		}
		return activity.State(key, rec.Value)
	})
	if err == nil && time.Since(r.taken) >= eventlog.StateCompactionLag {
		err = fmt.Errorf("%w: %w", errCompacted, device.ErrUnavailable)
	}
	if err == nil {
		err = o.Devices.ReplayActivity(ctx, &activity, p, r.unsaved, r.end)
	}
	if err != nil {
		return fmt.Errorf("cannot back up the device state: %w", err)
	}
	copied := 0
	err = o.Log.ReadRange(ctx, o.Topics.State, p, r.state.Start, r.state.Stable, func(rec *eventlog.Record) error {
		if at, ok := newest[string(rec.Key)]; !ok || at != rec.Offset {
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
	if copied != len(newest) {
		return fmt.Errorf("cannot back up partition %d: %w: %w", p, errCompacted, device.ErrUnavailable)
	}
	return nil
}
