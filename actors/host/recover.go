package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// recover brings the core to the newest checkpoint. It claims the partition before it waits for a
// turn to replay, because other nodes take a partition that stays unclaimed.
func (t *term) recover(ctx context.Context) (err error) {
	r, err := t.open(ctx)
	if err != nil {
		return err
	}
	r.MayLose = t.group.Snapshots.ready()
	if err := t.awaitRescue(ctx, r); err != nil {
		return err
	}
	if t.group.Owners != nil && t.Kind == KindDevices {
		end, e := t.claim(ctx, r.Checkpoint)
		if e != nil {
			return e
		}
		defer func() { err = errors.Join(err, end()) }()
	}
	return t.recoverInTurn(ctx, func() error { return t.restore(ctx, r) })
}

// open opens the store and reads the newest checkpoint. Both mostly wait for the disk and the log, so
// more cores do that at a time than the node has processors.
func (t *term) open(ctx context.Context) (r Restoring, err error) {
	var opening turn
	if err := opening.take(ctx, t.group.turns.opening[t.Kind], t.Source); err != nil {
		return r, err
	}
	defer opening.give()
	if t.store, err = t.openStore(); err != nil {
		return r, err
	}
	return t.restoring(ctx)
}

// restore builds the core as it was at a checkpoint.
func (t *term) restore(ctx context.Context, r Restoring) error {
	g := t.group
	if r.Checkpoint != nil && g.Owners != nil {
		// By older settings it would drop the windows of pipelines that these don't have.
		if err := g.AwaitSettings(ctx, r.Checkpoint.SettingsVersion); err != nil {
			return err
		}
	}
	c, from, err := t.Hooks.Restore(ctx, r)
	if err != nil {
		return fmt.Errorf("cannot restore the state of partition %s: %w", t.Name, err)
	}
	t.core = c
	t.lastFlush, t.lastCommit = g.Now(), g.Now().Add(-g.CommitEvery)
	t.Host.flushed.Store(from)
	if r.Checkpoint == nil {
		return nil
	}
	if err := t.replay(ctx, r, from); err != nil {
		return err
	}
	if err := t.readChangelogs(ctx, !r.Copying); err != nil {
		return err
	}
	now := g.Clocks()
	t.arrival.resume(windows.Tick(r.Checkpoint.Arrival), t.core.Arrival(), t.down(r.Checkpoint, now), t.moment(now))
	return nil
}

// down returns how long ago a checkpoint was committed: by this process's own clock, if it
// has seen that.
func (t *term) down(c *recovery.Checkpoint, now Reading) time.Duration {
	if t.group.Owners != nil {
		if ago, ok := t.group.Owners.Seen(t.Name); ok {
			return ago
		}
	}
	return now.Stamp.Sub(time.UnixMilli(c.WrittenAt))
}

// restoring reads the newest checkpoint and says whether the store can be used with it.
func (t *term) restoring(ctx context.Context) (Restoring, error) {
	g := t.group
	rec, found, err := g.Log.LastByKey(ctx, g.Topics.Checkpoints, t.Book(), []byte(t.Name))
	if err != nil {
		return Restoring{}, fmt.Errorf("cannot read the checkpoint of partition %s: %w", t.Name, err)
	}
	r := Restoring{Store: t.store, Yield: t.yield, Pause: t.betweenPieces, LoadSnapshot: t.loadSnapshot}
	t.rewind.Store(-1)
	if t.begun = -1; found {
		t.begun = rec.Offset
		c, err := recovery.DecodeCheckpoint(rec.Value)
		if err != nil {
			return r, fmt.Errorf("cannot decode the checkpoint of partition %s at offset %d: %w", t.Name, rec.Offset, err)
		}
		c.Remarks = bytes.Clone(eventlog.HeaderValue(rec, recovery.RemarksHeader))
		c.Zones = string(eventlog.HeaderValue(rec, recovery.ZonesHeader))
		r.Checkpoint = c
		t.noteCheckpoint(c)
		t.journalSeq, t.numbers = c.JournalSeq, eventNumbers{numbering: c.Events}
	}
	var has bool
	r.Applied, has = t.store.Applied()
	journalStart, err := t.readJournal(ctx, r.Checkpoint)
	if err != nil {
		return r, err
	}
	r.Usable = has && found && r.Applied.Offset <= r.Checkpoint.Offset
	if has && !r.Usable {
		// A store beyond the newest commit belongs to another log.
		t.logger.Warn("the local state store does not match the log; moving it aside and rebuilding it from the log, which delays this partition but needs no action")
		if err := t.replaceStore(&r); err != nil {
			return r, err
		}
	}
	if t.Kind == KindPipelines {
		err = t.findInput(ctx, &r, journalStart)
	} else {
		err = t.dropOutdatedStore(ctx, &r)
	}
	if err != nil {
		return r, err
	}
	if t.noteStore(nil); r.Usable {
		t.noteStore(&r.Applied)
	}
	return r, nil
}

// readJournal notes where the journal goes on, and from where a replay would read it. It returns where the
// journal starts.
func (t *term) readJournal(ctx context.Context, c *recovery.Checkpoint) (start int64, err error) {
	journal, err := t.group.Log.PartitionOffsets(ctx, t.group.Topics.Journal, t.Book())
	if err != nil {
		return 0, err
	}
	t.journalNext = journal.High
	switch {
	case c == nil:
		t.marks = []journalMark{{-1, t.journalNext}}
	case c.JournalLead == 0:
		t.marks = []journalMark{{-1, c.JournalOffset}}
	default:
		t.marks = []journalMark{{-1, c.JournalOffset - c.JournalLead}, {c.OldestNeeded(true), c.JournalOffset}}
	}
	return journal.Start, nil
}

// journalPlace is where a replay begins: at an input position, and in the journal at an offset and after
// the entry with a sequence number.
type journalPlace struct {
	position, offset int64
	seq              uint64
}

// replayPlace returns where the replay of a restored core begins. Pipelines that start from different states
// share one replay, so some of them get the entries at their first position again, which changes nothing.
func (t *term) replayPlace(r Restoring, from int64) (at journalPlace, fromStore bool) {
	if core, ok := t.core.(LaneCore); r.Usable && (!ok || !core.RebuiltSome()) {
		return journalPlace{from, r.Applied.JournalOffset, r.Applied.JournalSeq}, true
	}
	at = journalPlace{position: from, offset: t.journalAt(from)}
	if r.Usable && r.Applied.Offset >= from {
		at.offset = min(at.offset, r.Applied.JournalOffset)
	}
	return at, false
}

// replay feeds committed input from the restored point to the checkpoint with
// effects suppressed, each journal entry before the record that it belongs to.
func (t *term) replay(ctx context.Context, r Restoring, from int64) error {
	c := r.Checkpoint
	at, fromStore := t.replayPlace(r, from)
	t.dirty = t.Kind == KindPipelines && !fromStore // the next checkpoint may have a loss to report
	entries, err := t.journalEntries(ctx, c, at)
	if err != nil {
		return err
	}
	t.core.Suppress(true)
	replayed, pace := 0, newCopyPace(t.group.Now)
	upTo := func(position int64) error {
		for len(entries) > 0 && entries[0].Position <= position {
			if err := t.core.Replay(entries[0]); err != nil {
				return err
			}
			entries = entries[1:]
			if t.replayShouldPause() {
				t.recoveryTurn.lend()
			}
		}
		return nil
	}
	if from < c.Offset {
		err = t.replayInput(ctx, from, c.Offset, func(rec *eventlog.Record) error {
			if err := upTo(rec.Offset); err != nil {
				return err
			}
			if replayed++; r.Copying && replayed%32 == 0 {
				pace.rest(ctx)
			}
			return t.reapply(ctx, rec)
		})
		if err != nil {
			return fmt.Errorf("cannot rebuild the state by replaying topic partition %s/%d from offset %d to %d: %w", t.Source, t.Partition, from, c.Offset, err)
		}
	}
	t.core.Skip(c.Offset)
	if err := upTo(c.Offset); err != nil {
		return err
	}
	t.group.speed.note(replayed, t.group.Now().Sub(pace.began)-pace.rested)
	t.core.Effects().Reset()
	t.core.Suppress(false)
	t.group.metrics.replayed.WithLabelValues(t.Kind).Add(float64(replayed))
	t.logger.Debug("recovered", "position", c.Offset, "from", from, "replayed", replayed)
	if err := t.core.Check(c); err != nil {
		return fmt.Errorf("the local state of partition %s does not match its checkpoint at offset %d (move %s aside to rebuild the state from the log): %w", t.Name, c.Offset, t.storeOptions().Dir, err)
	}
	return nil
}

// errSliceOver interrupts the reading of a replay.
var errSliceOver = errors.New("the replay has used up its time slice (a signal to pause, not a failure)")

// replayInput calls visit for the input records between two offsets. When the core lends its turn
// between two records, it first drops what it has fetched, because the turn stands for that memory.
func (t *term) replayInput(ctx context.Context, from, to int64, visit func(*eventlog.Record) error) error {
	for {
		resumed := from
		err := t.group.Log.ReadRange(ctx, t.Source, t.Partition, from, to, func(rec *eventlog.Record) error {
			if from == resumed && t.recoveryTurn.held {
				t.recoveryTurn.begin() // or a slow fetch would leave time for only one record
			} else if t.replayShouldPause() {
				return errSliceOver
			}
			from = rec.Offset + 1
			return visit(rec)
		})
		if !errors.Is(err, errSliceOver) {
			return err
		}
		t.recoveryTurn.lend()
	}
}

// replayShouldPause reports whether a pipelines core has used up its time slice while a save or the
// recovery of another topic waits.
func (t *term) replayShouldPause() bool {
	return t.Kind == KindPipelines && t.recoveryTurn.expired() && t.recoveryTurn.wantedElsewhere()
}

// journalEntries reads what a replay of the input from an offset on needs of the
// journal: the entries up to the checkpoint that the store has not taken in yet.
//
// Cores share a partition of the journal, and a core may write no entry for weeks, so retention
// routinely passes the offset at which it would begin to read. The sequence numbers of its
// entries show whether that has deleted one that the store lacks.
func (t *term) journalEntries(ctx context.Context, c *recovery.Checkpoint, from journalPlace) ([]partition.Entry, error) {
	topic, book := t.group.Topics.Journal, t.Book()
	if from.offset >= t.journalNext {
		return nil, nil
	}
	offsets, err := t.group.Log.PartitionOffsets(ctx, topic, book)
	if err != nil {
		return nil, err
	}
	start := offsets.Start
	var entries []partition.Entry
	oldest := recovery.JournalEntry{Seq: c.JournalSeq + 1, Position: c.Offset} // of the core's entries that are left
	err = t.group.Log.ReadRange(ctx, topic, book, max(from.offset, start), t.journalNext, func(rec *eventlog.Record) error {
		if string(rec.Key) != t.Name {
			return nil
		}
		err := recovery.DecodeJournal(rec.Value, func(e recovery.JournalEntry) error {
			if e.Seq < oldest.Seq {
				oldest = e
			}
			if e.Seq <= c.JournalSeq && e.Position >= from.position && e.Seq > from.seq {
				entries = append(entries, entryOf(&e))
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("cannot decode the recovery journal entry of partition %s at offset %d: %w", t.Name, rec.Offset, err)
		}
		return nil
	})
	// Without its entries, a devices core only saves some activity again.
	core, needsEntries := t.core.(SnapshotCore)
	if err == nil && needsEntries && start > from.offset && oldest.Seq > from.seq+1 && oldest.Position >= from.position {
		core.JournalCut()
		t.logger.Info("recovering without the journal entries that retention has deleted; the result is compared with the checkpoint",
			"topic", topic, "deleted_up_to_entry", oldest.Seq-1)
	}
	return entries, err
}
