package host

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/store"
)

// commit is one transaction: the effects since the last one, and a checkpoint with the
// position of the input that they belong to.
//
// # When one begins
//
//   - every CommitEvery, if there is anything to commit (commitRegular);
//   - at once when the effects fill the core's share of memory (afterApply);
//   - early for rare rows, for rows that a device waits for, and at the end of a burst (commitEarly);
//   - before the store is written, and on both sides of a change of plans: there the
//     core waits for it (flush, change);
//   - without anything to commit every Heartbeat, as a sign of life (commitDue).
//
// # Who has it
//
// beginCommit takes the effects and the position in one step of the host's goroutine.
// No record comes between the two, so the checkpoint fits the effects exactly. From
// there on only the committing goroutine changes the commit, until it comes back by
// term.committed and endCommit takes its outcome.
//
// # When it fails
//
// The term ends. To try again would be the obvious thing, but an error does not say
// whether the transaction has taken effect. If it has, all rows would be written twice.
// The next term looks: either the checkpoint is in the log and the rows are too, or
// neither is.
type commit struct {
	effects    *partition.Effects
	checkpoint recovery.Checkpoint
	started    Reading // its records are stamped so
	numbers    eventNumbers
	piece      bool            // it was begun in the middle of a step
	confirms   []chan struct{} // are closed if it succeeds

	// The outcome.
	err       error
	journaled bool                // it had journal entries
	journalAt int64               // where the journal goes on after them
	unused    []recovery.Snapshot // the checkpoint's UnusedSnapshots
}

// journalMark says that all entries for input from position on lie at the offset
// journal of the journal, or after it.
type journalMark struct{ position, journal int64 }

// beginCommit hands the effects so far to a committing goroutine; the core applies on
// meanwhile (design 3.5).
func (t *term) beginCommit(ctx context.Context, released bool) {
	c := &commit{effects: t.core.Take(t.group.buffers.effects()), started: t.group.Clocks(), numbers: t.numbers}
	if t.step.paused {
		c.piece, t.step.divided = true, true
	}
	t.checkpoint(c, released)
	c.confirms, t.confirms = t.confirms, nil
	t.inflight, t.dirty, t.uncommitted, t.lastCommit = c, false, 0, c.started.At
	t.schedule.urgent = urgentWork{}
	// A stop does not cut a commit short: it would leave its outcome unknown.
	ctx = context.WithoutCancel(ctx)
	endTurn := t.handTurn(c.effects.Bytes())
	go func() {
		c.err = t.produce(ctx, c)
		endTurn()
		t.committed <- *c
	}()
}

// checkpoint fills in the commit's checkpoint as of now.
func (t *term) checkpoint(c *commit, released bool) {
	cp := &c.checkpoint
	cp.Core = t.Name
	cp.Offset = t.core.Position()
	cp.JournalSeq = t.journalSeq + uint64(len(c.effects.Journal))
	cp.WrittenAt = c.started.Stamp.UnixMilli()
	cp.Node = t.group.Life
	cp.Released = released
	if t.Kind == KindPipelines {
		copy(cp.PlanHash[:], t.sourceID[:])
	}
	t.core.Checkpoint(cp)
	if t.arrival.known {
		cp.Arrival = int64(t.arrival.estimate(t.moment(c.started)))
	}
	t.placeJournal(cp)
}

// placeJournal says in a checkpoint where replays must begin to read the journal, and forgets the marks
// that no replay needs any more. An edit, or a damaged snapshot, still leads back to the rewind points.
func (t *term) placeJournal(cp *recovery.Checkpoint) {
	rewind, replay := cp.Offset, cp.Offset
	if t.needsRewind() {
		rewind, replay = cp.RewindOffset, cp.OldestNeeded(true)
	}
	cp.JournalOffset = t.journalAt(replay)
	for i := range cp.Pipelines {
		p := &cp.Pipelines[i]
		rewind = min(rewind, p.Rewind)
		if p.Snapshot.Pieces > 0 {
			cp.JournalOffset = min(cp.JournalOffset, p.Snapshot.JournalOffset)
		}
	}
	t.marks = slices.Delete(t.marks, 0, t.markFor(rewind))
	cp.JournalLead = max(0, cp.JournalOffset-t.marks[0].journal)
}

// journalAt returns where a replay from an input position must begin to read the journal.
func (t *term) journalAt(position int64) int64 { return t.marks[t.markFor(position)].journal }

func (t *term) markFor(position int64) (index int) {
	for i, m := range t.marks {
		if m.position <= position {
			index = i
		}
	}
	return index
}

// mark notes where the journal stood at a commit. Old marks are thinned out: an
// earlier one is always a safe place to read from.
func (t *term) mark(m journalMark) {
	const limit = 4096
	if len(t.marks) >= limit {
		kept := t.marks[:1]
		for i := 2; i < len(t.marks); i += 2 {
			kept = append(kept, t.marks[i])
		}
		t.marks = kept
	}
	t.marks = append(t.marks, m)
}

// awaitCommit waits for the commit under way, if there is one.
func (t *term) awaitCommit(ctx context.Context) error {
	if t.inflight == nil {
		return nil
	}
	t.giveTurn()
	return t.endCommit(<-t.committed)
}

// endCommit takes a commit's outcome; any error ends the term (design 3.4).
func (t *term) endCommit(c commit) error {
	t.inflight = nil
	if c.err != nil {
		return c.err
	}
	for _, committed := range c.confirms {
		close(committed)
	}
	t.owned = true
	t.signed.Store(&c.started.At)
	c.checkpoint.UnusedSnapshots = c.unused
	t.reportLosses(&c.checkpoint)
	t.noteCheckpoint(&c.checkpoint)
	t.finishSnapshots()
	t.journalSeq, t.numbers = c.checkpoint.JournalSeq, c.numbers
	if c.journaled {
		t.journalNext = c.journalAt
		if !c.piece { // a piece repeats older rewind points, which may need its entries
			t.mark(journalMark{c.checkpoint.Offset, c.journalAt})
		}
	}
	t.group.metrics.commitSeconds.WithLabelValues(t.Kind).Observe(t.group.Now().Sub(c.started.At).Seconds())
	t.group.metrics.rowsOut.WithLabelValues(t.Kind).Add(float64(c.effects.Len()))
	t.group.buffers.giveEffects(c.effects)
	st := *t.status.Load()
	st.Committed, st.Position, st.Lag = c.checkpoint.Offset, t.core.Position(), t.queue.lag(t.core.Position())
	t.status.Store(&st)
	return nil
}

// noteCheckpoint takes the newest checkpoint, which the term has read or committed.
func (t *term) noteCheckpoint(c *recovery.Checkpoint) {
	t.latest, t.snapshots.inLog = c, append(c.Snapshots(), c.UnusedSnapshots...)
	t.rewind.Store(c.ReplayFrom())
	t.noteCommitted(c)
}

// maybeFlush flushes when a restart would have to replay too much.
func (t *term) maybeFlush(ctx context.Context) error {
	unsaved := t.core.Unsaved()
	if t.step.paused || unsaved == 0 || unsaved < t.flushRecords() && t.group.Now().Sub(t.lastFlush) < flushEvery {
		return nil
	}
	return t.flush(ctx, false)
}

// flushRecords returns how many unsaved records cause a flush. A fleet loads all partitions evenly, so
// with one number all devices cores would flush together, and answer no request while they queue
// for their turns.
func (h *Host) flushRecords() int64 {
	most := h.group.FlushRecords
	if h.Kind != KindDevices {
		return most
	}
	return most - most/100*int64(h.Partition%16)
}

// flush is a barrier: commit, then save with nothing applied beyond the
// committed point, in one atomic step with the applied offset (design 3.3). A
// store that can't be written lags on; replay covers it.
func (t *term) flush(ctx context.Context, release bool) error {
	if c, ok := t.core.(ChangelogCore); ok {
		c.MarkChangelogs(ctx)
	}
	checkpoint, err := t.commitAll(ctx, release)
	if err != nil {
		return err
	}
	t.lastFlush = t.group.Now()
	return t.saveInTurn(context.WithoutCancel(ctx), func() error { return t.save(checkpoint) })
}

// commitAll commits all effects, waits for the outcome, and returns the checkpoint.
func (t *term) commitAll(ctx context.Context, release bool) (*recovery.Checkpoint, error) {
	if err := t.awaitCommit(ctx); err != nil {
		return nil, err
	}
	t.beginCommit(ctx, release)
	checkpoint := t.inflight.checkpoint
	if err := t.awaitCommit(ctx); err != nil {
		return nil, err
	}
	if release && t.within != nil {
		t.within.released(t.Host)
	}
	return &checkpoint, nil
}

func (t *term) save(checkpoint *recovery.Checkpoint) error {
	b := t.store.NewBatch()
	defer b.Reset()
	if err := t.core.Save(b); err != nil {
		return fmt.Errorf("cannot save the state of partition %s at offset %d: %w", t.Name, checkpoint.Offset, err)
	}
	applied := store.Applied{
		Offset:          checkpoint.Offset,
		JournalSeq:      checkpoint.JournalSeq,
		JournalOffset:   t.journalNext,
		SettingsVersion: checkpoint.SettingsVersion,
		Extra:           recovery.AppendCheckpoint(nil, checkpoint),
	}
	if err := t.store.Flush(b, applied); err != nil {
		return fmt.Errorf("cannot flush the state of partition %s to disk at offset %d: %w", t.Name, checkpoint.Offset, err)
	}
	t.Host.flushed.Store(applied.Offset)
	t.noteStore(&applied)
	t.group.metrics.stateBytes.WithLabelValues(t.Kind, fmt.Sprint(t.Partition)).Set(float64(t.store.Bytes()))
	return nil
}

// abandonCommit ends a commit under way so that no goroutine outlives the term; its
// outcome does not matter, the next term reads the checkpoint.
func (t *term) abandonCommit() {
	if t.inflight != nil {
		t.producer.Close()
		<-t.committed
		t.inflight = nil
	}
}

// release ends a term politely: commit, flush, mark the checkpoint released.
func (t *term) release() error {
	err := t.secureState()
	if err == nil {
		err = t.flush(context.Background(), true)
	}
	t.abandonCommit()
	return err
}
