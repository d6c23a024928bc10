package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// RestoreOptions say where a backup goes.
type RestoreOptions struct {
	Log    *eventlog.Log // empty
	Topics eventlog.HubTopicOptions
	// Begin makes an empty partition begin at an offset. It is nil if the log cannot do that. Nodes
	// then read from the settings what they have to add to the log's offsets.
	Begin func(ctx context.Context, topic string, partition int32, at int64) error
	// File takes a file of the data directory.
	File func(name string, value []byte) error
	Now  time.Time
	// Plan is that of the same backup. It is required.
	Plan *RestorePlan
	// StallTimeout is how long the restore may go without a successful commit; 0 is five minutes.
	StallTimeout time.Duration
}

// defaultStallTimeout leaves Kafka enough time to create thousands of partitions.
const defaultStallTimeout = 5 * time.Minute

// ErrRestoreStalled means that a restore has reached RestoreOptions.StallTimeout.
var ErrRestoreStalled = errors.New("the log has stopped accepting writes")

// Restore fills an empty log with a backup. It writes the state and the twins, then a checkpoint from
// which each partition's core goes on, and last the settings, whose commit makes the hub complete.
func Restore(ctx context.Context, in *backupfile.Reader, o RestoreOptions) error {
	if err := o.Plan.Refusal(); err != nil {
		return err
	}

	h := &o.Plan.verified.Header
	r := &restorer{
		RestoreOptions: o,
		header:         h,
		topics:         eventlog.NamesOf(h.Hub),
		first:          firstOffset(h, o.Now),
		out:            logWriter{log: o.Log, hub: h.Hub},
		work:           devices.RestoredWork{Hold: o.Plan.Work.Hold, Now: o.Now},
	}
	defer r.out.close()

	// The Kafka client retries a write with an unknown outcome forever, and a new topic may never get a
	// leader. A deadline for the whole restore would limit the size of a backup.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timeout := cmp.Or(o.StallTimeout, defaultStallTimeout)
	stall := time.AfterFunc(timeout, func() { cancel(ErrRestoreStalled) })
	defer stall.Stop()
	r.out.noteProgress = func() { stall.Reset(timeout) }

	err := r.run(ctx, in)
	if err != nil && errors.Is(context.Cause(ctx), ErrRestoreStalled) {
		return fmt.Errorf("%w: no progress for %v (%s); check that the log's brokers are running and have free disk space",
			ErrRestoreStalled, timeout, err.Error())
	}
	return err
}

// restorer is the state of one call of [Restore].
type restorer struct {
	RestoreOptions
	header *backupfile.Header
	topics eventlog.TopicNames
	first  int64 // offset at which the device log and the events begin
	out    logWriter

	partition   int32 // the partition of the backup that is being read
	work        devices.RestoredWork
	withdrawals []*eventlog.Record // see noteWithdrawals

	repeats  map[string]bool  // see findRepeats
	settings []settings.Entry // for the last commit
}

func (r *restorer) run(ctx context.Context, in *backupfile.Reader) error {
	existed, err := r.Log.TopicNames(ctx)
	if err != nil {
		return err
	}
	if err := r.prepareLog(ctx); err != nil {
		return err
	}

	if err := r.Plan.read(ctx, in, func(e *backupfile.Entry) error { return r.restoreEntry(ctx, e) }); err != nil {
		return err
	}

	// These steps need to have seen all entries.
	if err := r.createClaimed(ctx); err != nil {
		return err
	}
	if err := r.finishDevices(ctx); err != nil {
		return err
	}
	if err := r.Plan.actors.finish(r.out.sink(ctx)); err != nil {
		return err
	}
	if err := r.writeCheckpoints(ctx); err != nil {
		return err
	}

	// The pipelines look for their sources before the missing topics are created again.
	if err := r.restorePipelines(ctx); err != nil {
		return err
	}
	if err := r.restoreTopicSettings(ctx, existed); err != nil {
		return err
	}

	return r.writeSettings(ctx)
}

func (r *restorer) restoreEntry(ctx context.Context, e *backupfile.Entry) error {
	if key, ok := r.Plan.formerTwinKey(e); ok {
		return r.restoreFormerTwin(ctx, key, e.Value)
	}

	switch e.Kind {
	case backupfile.KindState:
		return r.restoreDeviceState(ctx, e)
	case backupfile.KindSetting:
		r.keepSetting(e)
		return nil
	case backupfile.KindActor:
		return r.Plan.actors.move(e, r.out.sink(ctx))
	case backupfile.KindFile:
		return r.File(e.Key, e.Value)
	default:
		return r.restoreOwned(ctx, e)
	}
}
