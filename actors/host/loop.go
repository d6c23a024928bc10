package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// flushEvery bounds the age of saved state on a quiet partition, so that the
// input that it depends on can expire.
const flushEvery = 10 * time.Minute

// burst is how many records a core that has caught up does not hold back until
// the next regular commit: the end of a backlog or a burst is committed at once,
// a trickle pays for no further transactions.
const burst = 4096

// loop feeds the core until an error or the end of ctx. Whatever reaches the core comes
// by one of its cases, so that nothing in the core needs a lock, and a barrier is a case
// that takes longer.
func (t *term) loop(ctx context.Context) error {
	o := t.group
	commit := time.NewTicker(t.phase())
	defer commit.Stop()
	idle := time.NewTicker(o.IdleTick)
	defer idle.Stop()
	t.soon = time.NewTimer(time.Hour)
	defer t.soon.Stop()
	t.openLanes(ctx)
	defer t.closeLanes()
	for resting := false; ; {
		t.feedLanes()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-t.readable():
			if err := t.drain(ctx); err != nil {
				return err
			}
		case due := <-t.lanes.ready:
			if err := t.stepLane(ctx, due); err != nil {
				return err
			}
		case <-t.lanes.hold:
			t.lanes.release()
		case <-t.wake:
			if err := t.change(ctx); err != nil {
				return err
			}
		case <-t.saveNow:
			if err := t.saveForRetention(ctx); err != nil {
				return err
			}
		case r := <-t.answerable():
			t.answer(r)
		case c := <-t.committed:
			if err := t.endCommit(c); err != nil {
				return err
			}
			t.commitSoon()
		case <-idle.C:
			if err := t.tick(ctx); err != nil {
				return err
			}
		case <-t.soon.C:
			if err := t.maybeCommit(ctx); err != nil {
				return err
			}
		case <-commit.C:
			// A core that has nothing to commit looks half as often. What comes
			// first after a rest is committed at once.
			if resting = t.atRest(); resting {
				commit.Reset(2 * t.commitPeriod())
			} else {
				commit.Reset(t.commitPeriod())
			}
			if err := t.maybeCommit(ctx); err != nil {
				return err
			}
			t.report()
		}
		if resting && !t.atRest() {
			resting = false
			commit.Reset(t.phase())
		}
	}
}

// heartbeat is how often the core commits without anything to commit; 0: never. Among
// several processes the devices core speaks for all cores of its partition.
func (t *term) heartbeat() time.Duration {
	if t.group.Owners != nil && t.Kind != KindDevices {
		return 0
	}
	return t.group.Heartbeat
}

// commitPeriod is how often the core looks for something to commit. Heartbeats must not
// wait for rare commits.
func (t *term) commitPeriod() time.Duration {
	if beat := t.heartbeat(); t.group.Owners != nil && beat > 0 {
		return min(t.group.CommitEvery, beat/4)
	}
	return t.group.CommitEvery
}

// atRest reports whether there is nothing to commit or to wait for.
func (t *term) atRest() bool { return !t.dirty && t.inflight == nil && t.core.Effects().Empty() }

// phase is when in the period of commits this core's turn comes: if all committed
// at the same moment, devices would wait for their answers meanwhile.
func (t *term) phase() time.Duration {
	n := time.Duration(t.group.Partitions)
	return t.group.CommitEvery * (time.Duration(t.Partition)%n + 1) / n
}

// drain applies one batch, in pieces: a commit need not wait for the end of a large
// fetch.
func (t *term) drain(ctx context.Context) error {
	b, ok, resume := t.queue.pop()
	if resume {
		t.Feed.resume(t.Source, t.Partition, t.queue)
	}
	if !ok {
		return nil
	}
	if b.Err != nil {
		if errors.Is(b.Err, eventlog.ErrOffsetOutOfRange) {
			return fmt.Errorf("cannot read %s/%d at offset %d because the log no longer contains that record: %w", t.Source, t.Partition, t.core.Position(), b.Err)
		}
		return b.Err
	}
	if b.First > t.core.Position() {
		return nil // fetched for an earlier assignment
	}
	memory := t.group.buffers.piece()
	defer t.group.buffers.givePiece(memory)
	for {
		piece, err := b.Take(memory, pieceRecords)
		if err != nil {
			return err
		}
		if len(piece) == 0 {
			break
		}
		// What an earlier assignment fetched may have been applied: the two overlap.
		for len(piece) > 0 && piece[0].Offset < t.core.Position() {
			piece = piece[1:]
		}
		if len(piece) == 0 {
			continue
		}
		if err := t.applyPiece(ctx, piece); err != nil {
			return err
		}
	}
	if b.Next > t.core.Position() {
		t.core.Skip(b.Next)
		t.Hooks.Noted(t.core)
	}
	t.commitSoon()
	return nil
}

// pieceRecords is how many records are applied between two looks at the clock.
const pieceRecords = 1024

// applyPiece applies a part of a batch.
func (t *term) applyPiece(ctx context.Context, piece []*eventlog.Record) error {
	if err := t.takeRows(ctx); err != nil {
		return err
	}
	share := t.group.commitShare()
	bytes := 0
	t.stamp()
	for i, rec := range piece {
		if i%windows.TouchKeys == 0 {
			t.touch(piece[i:min(i+windows.TouchKeys, len(piece))])
		}
		err := t.apply(rec)
		if errors.Is(err, partition.ErrPlans) {
			err = t.startPlans(ctx, rec)
		}
		if errors.Is(err, partition.ErrFull) {
			err = t.applyInSteps(ctx, rec)
		}
		if err != nil {
			if err := t.applyAfterWait(ctx, rec, err, t.serveWhileWaiting); err != nil {
				return err
			}
		}
		bytes += len(rec.Key) + len(rec.Value)
		// One record can close a window of many groups.
		if t.core.Effects().Bytes() >= share {
			t.dirty = true
			if err := t.afterApply(ctx); err != nil {
				return err
			}
			if err := t.takeRows(ctx); err != nil {
				return err
			}
		}
	}
	t.observe(piece[len(piece)-1])
	t.group.metrics.recordsIn.WithLabelValues(t.Kind).Add(float64(len(piece)))
	t.group.metrics.bytesIn.WithLabelValues(t.Kind).Add(float64(bytes))
	t.dirty = true
	t.uncommitted += len(piece)
	if err := t.afterApply(ctx); err != nil {
		return err
	}
	t.giveRows()
	return nil
}

// applyInSteps goes on with a record for which Apply has returned partition.ErrFull. Between the
// steps, the host commits as it does between records.
func (t *term) applyInSteps(ctx context.Context, rec *eventlog.Record) error {
	err := partition.ErrFull
	for ; errors.Is(err, partition.ErrFull); err = t.apply(rec) {
		t.dirty = true
		if err := t.afterApply(ctx); err != nil {
			return err
		}
		t.giveRows()
		if err := cmp.Or(ctx.Err(), t.takeRows(ctx)); err != nil {
			return err
		}
	}
	if errors.Is(err, partition.ErrPlans) { // a function has suspended the record's pipeline meanwhile
		return t.startPlans(ctx, rec)
	}
	return err
}

// commitSoon has a burst committed soon when there is no more of it.
func (t *term) commitSoon() {
	if t.uncommitted >= burst && t.queue.lag(t.core.Position()) == 0 {
		t.soon.Reset(t.group.CommitEvery/10 - t.group.Now().Sub(t.lastCommit))
	}
}

// touch tells the core which keys come next.
func (t *term) touch(recs []*eventlog.Record) {
	t.keys = t.keys[:0]
	for _, r := range recs {
		t.keys = append(t.keys, r.Key)
	}
	t.core.Touch(t.keys)
}

// afterApply sends what may leave at once and commits when the effects are
// large or due; it waits for the commit before last when both buffers are full.
func (t *term) afterApply(ctx context.Context) error {
	e := t.core.Effects()
	t.Hooks.Applied(e)
	t.Hooks.Noted(t.core)
	full := e.Bytes() >= t.group.commitShare()
	if !full && t.group.Now().Sub(t.lastCommit) < t.group.CommitEvery {
		return nil
	}
	if t.inflight != nil {
		if !full {
			return nil
		}
		if err := t.awaitCommit(ctx); err != nil {
			return err
		}
	}
	return t.maybeCommit(ctx)
}

// stamp tells the core what the clocks say.
func (t *term) stamp() {
	now := t.moment(t.group.Clocks())
	t.core.Stamp(t.arrival.estimate(now), now.wall)
}

// observe tells the clocks of the newest record that was read.
func (t *term) observe(last *eventlog.Record) {
	now := t.group.Clocks()
	at, stamp := t.moment(now), tickOf(last)
	if off := max(at.wall-stamp, stamp-at.wall); off > mostSkew && t.arrival.fresh(at) && eventlog.StampedByLog(last) {
		t.group.Log.Stamped(last.Timestamp, now.At)
		at = t.moment(t.group.Clocks())
	}
	t.arrival.observe(stamp, t.stampedByLog(last), t.core.Arrival(), at)
}

// moment takes the stamps of the log for the wall clock: they are what the arrival
// clock follows, and do not jump when the wall clock is set.
func (t *term) moment(r Reading) moment {
	return moment{windows.TickOf(r.Stamp), r.At.Sub(t.start)}
}

// tick advances an idle partition's clock; a partition that has not caught up
// never consults the wall clock.
func (t *term) tick(ctx context.Context) error {
	asked, idle := t.queue.idleSince(t.core.Position())
	if !idle || !t.tryRows() {
		return nil
	}
	defer t.giveRows()
	at := t.moment(asked)
	if err := t.core.Tick(t.arrival.idle(at), at.wall); err != nil {
		return err
	}
	if e := t.core.Effects(); !e.Empty() {
		t.dirty = true
		t.Hooks.Applied(e)
	}
	return t.maybeFlush(ctx)
}

// maybeCommit begins a commit when there is something to commit and none is
// under way; a heartbeat commits an unchanged checkpoint so that others see a
// live owner.
func (t *term) maybeCommit(ctx context.Context) error {
	beat := t.heartbeat()
	due := t.dirty || !t.core.Effects().Empty() || beat > 0 && t.group.Now().Sub(t.lastCommit) >= beat
	if t.inflight != nil || !due {
		return nil
	}
	t.beginCommit(ctx, false)
	return t.maybeFlush(ctx)
}

// report updates the figures that need the core.
func (t *term) report() {
	st := *t.status.Load()
	st.Position, st.Lag = t.core.Position(), t.queue.lag(t.core.Position())
	t.status.Store(&st)
	t.Hooks.Look(t.core, st.Lag == 0)
}
