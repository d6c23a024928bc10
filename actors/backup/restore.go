package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/outages"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// RestoreOptions say where a backup goes.
type RestoreOptions struct {
	Log    *eventlog.Log // empty
	Topics eventlog.HubTopicOptions
	// Begin makes an empty partition begin at an offset. nil: the log can't, so nodes will
	// read from the settings what they have to add to its offsets.
	Begin func(ctx context.Context, topic string, partition int32, at int64) error
	// File takes a file of the data directory.
	File func(name string, value []byte) error
	Now  time.Time
	// Plan is that of the same backup. It is required.
	Plan *RestorePlan
	// StallTimeout is how long the restore may go without a successful commit; 0 is five minutes.
	StallTimeout time.Duration
}

const (
	// restoreBatchRecords and restoreBatchBytes bound one transaction.
	restoreBatchRecords = 8000
	restoreBatchBytes   = 8 << 20
	// restoreStallTimeout leaves Kafka enough time to create thousands of partitions.
	restoreStallTimeout = 5 * time.Minute
)

// ErrRestoreStalled means that a restore has reached RestoreOptions.StallTimeout.
var ErrRestoreStalled = errors.New("the log has stopped accepting writes")

// Restore fills an empty log with a backup. It writes the state and the twins, then a checkpoint from
// which each partition's core goes on, and last the settings, whose commit makes the hub complete.
func Restore(ctx context.Context, in *backupfile.Reader, o RestoreOptions) error {
	if err := o.Plan.Refusal(); err != nil {
		return err
	}
	o.StallTimeout = cmp.Or(o.StallTimeout, restoreStallTimeout)
	h := &o.Plan.verified.Header
	r := &restore{o: o, header: h, topics: eventlog.NamesOf(h.Hub), work: devices.RestoredWork{Hold: o.Plan.Work.Hold, Now: o.Now}}
	// All partitions begin at the same offset, above the end of every old partition. A reader's checkpoint
	// is therefore too low even in a partition that has been removed and is now added again.
	for _, p := range h.Positions {
		r.first = max(r.first, device.RestoredFrom(o.Now, h.Created, p.End))
	}
	defer r.close()
	// The Kafka client retries a write with an unknown outcome forever, and a new topic may never get a
	// leader. A deadline for the whole restore would limit the size of a backup.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r.stall = time.AfterFunc(o.StallTimeout, func() { cancel(ErrRestoreStalled) })
	defer r.stall.Stop()
	err := r.run(ctx, in)
	if err != nil && errors.Is(context.Cause(ctx), ErrRestoreStalled) {
		return fmt.Errorf("%w: no progress for %v (%s); check that the log's brokers are running and have free disk space",
			ErrRestoreStalled, o.StallTimeout, err.Error())
	}
	return err
}

func (r *restore) run(ctx context.Context, in *backupfile.Reader) error {
	before, err := r.o.Log.TopicNames(ctx)
	if err != nil {
		return err
	}
	if err := r.begin(ctx); err != nil {
		return err
	}
	if err := r.o.Plan.read(ctx, in, func(e *backupfile.Entry) error { return r.entry(ctx, e) }); err != nil {
		return err
	}
	if err := r.createClaimed(ctx); err != nil {
		return err
	}
	if err := r.finishState(ctx); err != nil {
		return err
	}
	if err := r.o.Plan.actors.Finish(r.sink(ctx)); err != nil {
		return err
	}
	if err := r.writeCheckpoints(ctx); err != nil {
		return err
	}
	if err := r.restorePositions(ctx); err != nil {
		return err
	}
	if err := r.restoreTopics(ctx, before); err != nil {
		return err
	}
	return r.writeSettings(ctx)
}

// restore is the state of Restore. Its goroutine owns all fields but appendErr.
type restore struct {
	o           RestoreOptions
	header      *backupfile.Header
	topics      eventlog.TopicNames
	first       int64 // offset at which the device log and the events begin
	partition   int32 // the partition of the backup that is being read
	work        devices.RestoredWork
	withdrawals []*eventlog.Record // see noteWithdrawals
	term        *eventlog.Term     // nil before the first commit
	stall       *time.Timer        // cancels the restore; each commit resets the timer
	batch       []eventlog.Record
	bytes       int
	settings    []eventlog.Record
	appender    *eventlog.Appender
	appendErr   atomic.Pointer[error] // the first one, set by callbacks of the appender
}

func (r *restore) close() {
	if r.term != nil {
		r.term.Close()
	}
	if r.appender != nil {
		r.appender.Close()
	}
}

// begin creates the topics.
func (r *restore) begin(ctx context.Context) (err error) {
	specs := append(eventlog.HubTopics(r.header.Hub, r.o.Plan.Partitions, r.o.Topics), r.o.Plan.actors.Topics()...)
	for _, t := range r.o.Plan.filled {
		specs = append(specs, t.TopicSpec)
	}
	if r.o.Plan.formerTwins {
		specs = append(specs, eventlog.TwinHistoryTopic(r.header.Hub, r.o.Plan.Partitions, r.o.Topics))
	}
	if r.o.Begin == nil {
		if err := r.beginBesideNodes(ctx, specs); err != nil {
			return err
		}
	}
	if err := r.o.Log.EnsureTopics(ctx, specs...); err != nil {
		return fmt.Errorf("cannot set up the hub's topics: %w", err)
	}
	if r.appender == nil {
		if r.appender, err = r.o.Log.NewAppender(eventlog.AppenderOptions{}); err != nil {
			return err
		}
	}
	if r.o.Begin == nil {
		return nil
	}
	// Clients read the last four, and may have kept offsets of the old log.
	for _, topic := range []string{r.topics.DeviceLog, r.topics.Events, r.topics.Twins, r.topics.Late, r.topics.DeadLetter} {
		for p := range r.o.Plan.Partitions {
			if err := r.o.Begin(ctx, topic, p, r.first); err != nil {
				return err
			}
		}
	}
	return nil
}

// beginBesideNodes begins on a log that nodes may already reach: a setting keeps them from
// starting on a part of the backup.
func (r *restore) beginBesideNodes(ctx context.Context, specs []eventlog.TopicSpec) (err error) {
	first := slices.DeleteFunc(slices.Clone(specs), func(s eventlog.TopicSpec) bool {
		return s.Name != r.topics.Settings && s.Name != r.topics.DeviceLog
	})
	if err := r.o.Log.EnsureTopics(ctx, first...); err != nil {
		return fmt.Errorf("cannot set up the hub's topics: %w", err)
	}
	r.o.Log.Continue(r.topics.DeviceLog, r.first)
	if r.appender, err = r.o.Log.NewAppender(eventlog.AppenderOptions{}); err != nil {
		return err
	}
	// Before anything else is written: a log refuses what is stamped by a wrong clock.
	if err := registry.SyncClock(ctx, r.o.Log, r.appender, r.topics.DeviceLog, "restore"); err != nil {
		return err
	}
	return r.putSettings(ctx, []eventlog.Record{{Topic: r.topics.Settings, Key: []byte(settings.Restoring), Value: []byte("{}")}})
}

func (r *restore) entry(ctx context.Context, e *backupfile.Entry) error {
	if key, ok := r.o.Plan.formerTwinKey(e); ok {
		r.add(r.topics.TwinHistory, eventlog.Partition([]byte(device.ParseKey(key).Device), r.o.Plan.Partitions), key, e.Value)
		return r.commitFullBatch(ctx)
	}
	switch e.Kind {
	case backupfile.KindState:
		return r.state(ctx, e)
	case backupfile.KindSetting:
		e.Value = settings.Restored(e.Key, e.Value)
		if r.o.Plan.repartition != nil {
			e.Value = settings.Repartitioned(e.Key, e.Value)
		}
		// A node backs up the settings that it does not know, whatever they are true of.
		if !settings.OfTheLog(e.Key) {
			r.settings = append(r.settings, eventlog.Record{Topic: r.topics.Settings, Key: []byte(e.Key), Value: e.Value})
		}
	case backupfile.KindActor:
		return r.o.Plan.actors.Move(e, r.sink(ctx))
	case backupfile.KindFile:
		return r.o.File(e.Key, e.Value)
	default:
		t, key, err := r.o.Plan.topicOf(e)
		if err != nil {
			return err
		}
		r.add(t.Name, 0, key, e.Value)
		return r.commitFullBatch(ctx)
	}
	return nil
}

func (r *restore) state(ctx context.Context, e *backupfile.Entry) error {
	if e.Partition != r.partition {
		if err := r.noteWithdrawals(); err != nil {
			return err
		}
		r.partition = e.Partition
	}
	state, view, entity, err := devices.Restored(e.Key, e.Value, r.first, &r.work)
	if err == nil {
		err = r.o.Plan.actors.NoteState(e)
	}
	if err != nil {
		return cannotDecode(e, err)
	}
	if state == nil {
		return nil
	}
	records := []devices.StateRecord{{Partition: e.Partition, Key: e.Key, Value: state}}
	if m := r.o.Plan.repartition; m != nil {
		if records, err = m.Move(records[0]); err != nil {
			return cannotMove(e, err)
		}
	}
	for _, s := range records {
		if entity {
			ref := device.ParseKey(s.Key)
			r.add(r.topics.Twins, s.Partition, ref.String(), view)
			r.appendRestored(ctx, ref, s.Value)
		}
		if err := r.writeState(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// finishState follows the last record of the backup.
func (r *restore) finishState(ctx context.Context) error {
	if m := r.o.Plan.repartition; m != nil {
		return m.Finish(func(s devices.StateRecord) error { return r.writeState(ctx, s) })
	}
	return r.noteWithdrawals()
}

// writeState adds a record of the state topic to the batch, and commits a full batch.
func (r *restore) writeState(ctx context.Context, s devices.StateRecord) error {
	r.add(r.topics.State, s.Partition, s.Key, s.Value)
	return r.commitFullBatch(ctx)
}

// sink returns a function that does the same for any topic.
func (r *restore) sink(ctx context.Context) recordSink {
	return func(topic string, p int32, key string, value []byte) error {
		r.add(topic, p, key, value)
		return r.commitFullBatch(ctx)
	}
}

func (r *restore) commitFullBatch(ctx context.Context) error {
	if len(r.batch) < restoreBatchRecords && r.bytes < restoreBatchBytes {
		return nil
	}
	return r.commitBatch(ctx)
}

func (r *restore) add(topic string, p int32, key string, value []byte) {
	r.batch = append(r.batch, eventlog.Record{Topic: topic, Partition: p, Key: []byte(key), Value: value})
	r.bytes += len(key) + len(value)
}

// appendRestored appends the record that begins the history of a device or module on the
// restored log.
func (r *restore) appendRestored(ctx context.Context, ref device.Ref, state []byte) {
	rec := registry.ControlRecord(r.topics.DeviceLog, device.KindRestored, ref.Device, state, append(
		devices.ControlHeaders(ref, device.Audit{Actor: "restore"}),
		partition.Header{Key: device.HeaderTaken, Value: strconv.AppendInt(nil, r.header.Created.UnixMilli(), 10)}))
	r.append(ctx, rec)
}

// noteWithdrawals ends a partition of the backup. It keeps the records that withdraw the partition's
// offers of held campaigns, because these records must follow the checkpoint's offset.
func (r *restore) noteWithdrawals() error {
	return r.work.EndPartition(func(id string, body []byte) {
		if r.o.Plan.repartition != nil {
			return // all campaigns have ended
		}
		key := registry.KeyIn(campaign.Key(id), r.partition, r.o.Plan.Partitions)
		r.withdrawals = append(r.withdrawals, registry.ControlRecord(r.topics.DeviceLog, campaign.KindPart, key, body, []partition.Header{
			{Key: campaign.HeaderCampaign, Value: []byte(id)}, {Key: device.HeaderAction, Value: []byte(campaign.PartSync)},
		}))
	})
}

// append adds a record to the device log.
func (r *restore) append(ctx context.Context, rec *eventlog.Record) {
	r.appender.Append(ctx, rec,
		func(_ *eventlog.Record, err error) {
			if err != nil {
				r.appendErr.CompareAndSwap(nil, &err)
			}
		})
}

// flushRestored waits until the appended records are durable.
func (r *restore) flushRestored(ctx context.Context) error {
	err := r.appender.Flush(ctx)
	if failed := r.appendErr.Load(); failed != nil {
		err = *failed
	}
	if err != nil {
		return fmt.Errorf("cannot restore the device histories: %w", err)
	}
	return nil
}

// writeCheckpoints writes the checkpoints of all partitions. Their offsets are after the records of
// appendRestored, and before the withdrawals.
func (r *restore) writeCheckpoints(ctx context.Context) error {
	if err := r.commitBatch(ctx); err != nil {
		return err
	}
	log, err := r.o.Log.Offsets(ctx, r.topics.DeviceLog)
	if err != nil {
		return err
	}
	for _, rec := range r.withdrawals {
		r.append(ctx, rec)
	}
	for p := range r.o.Plan.Partitions {
		c := &recovery.Checkpoint{
			Core: fmt.Sprintf("%s.d.%d", r.header.Hub, p), Offset: log[p].High, RewindOffset: log[p].High,
			Arrival: int64(windows.Unset), Watermark: int64(windows.Unset), WrittenAt: r.o.Now.UnixMilli(), Released: true, Node: "restore",
		}
		r.add(r.topics.Checkpoints, p, c.Core, recovery.AppendCheckpoint(nil, c))
	}
	return r.commitBatch(ctx)
}

// commitBatch makes the batch and the appended records durable.
func (r *restore) commitBatch(ctx context.Context) error {
	if len(r.batch) > 0 {
		if err := r.commit(ctx, r.batch); err != nil {
			return fmt.Errorf("cannot restore the device state: %w", err)
		}
	}
	r.batch, r.bytes = nil, 0
	return r.flushRestored(ctx)
}

func (r *restore) commit(ctx context.Context, records []eventlog.Record) (err error) {
	if r.term == nil {
		if r.term, err = r.o.Log.NewTerm(ctx, r.header.Hub+".restore", eventlog.TermOptions{Timeout: time.Minute}); err != nil {
			return err
		}
	}
	if err := r.term.Commit(ctx, records); err != nil {
		return err
	}
	r.stall.Reset(r.o.StallTimeout)
	return nil
}

// writeSettings writes the settings last: a hub whose settings are there is whole.
func (r *restore) writeSettings(ctx context.Context) error {
	if len(r.settings) == 0 {
		return fmt.Errorf("%w: the backup contains no hub settings", backupfile.ErrCorrupt)
	}
	// No node of an earlier build runs on the new log, so its first events are already numbered, and
	// all features may be used.
	entries := append(settings.AllGateEntries(), settings.RestoredPartitionsEntry(r.o.Plan.Partitions))
	if !slices.ContainsFunc(r.settings, func(s eventlog.Record) bool { return string(s.Key) == settings.IDScope }) {
		entries = append(entries, settings.NewIDScopeEntry())
	}
	entries = append(entries, r.o.Plan.claims()...)
	if len(r.o.Plan.actors.Topics()) > 0 {
		entries = append(entries, outages.Restored(r.setting(settings.Outages), r.header.Created, r.o.Now))
	}
	raised, err := settings.RaisedRules(r.setting(settings.Rules), uint32(partition.NewestRules))
	if err != nil {
		return fmt.Errorf("%w: %w", backupfile.ErrCorrupt, err)
	}
	entries = append(entries, raised...)
	if r.o.Begin == nil {
		entries = append(entries, settings.RestoredEntries(r.first)...)
	}
	for _, e := range entries {
		r.settings = append(r.settings, eventlog.Record{Topic: r.topics.Settings, Key: []byte(e.Key), Value: e.Value})
	}
	return r.putSettings(ctx, r.settings)
}

// setting returns the value that a setting has in the backup, or nil.
func (r *restore) setting(key string) []byte {
	if i := slices.IndexFunc(r.settings, func(s eventlog.Record) bool { return string(s.Key) == key }); i >= 0 {
		return r.settings[i].Value
	}
	return nil
}

func (r *restore) putSettings(ctx context.Context, all []eventlog.Record) error {
	if err := r.commit(ctx, all); err != nil {
		return fmt.Errorf("cannot restore the hub settings: %w", err)
	}
	return nil
}
