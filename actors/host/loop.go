package host

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// flushEvery bounds the age of saved state on a quiet partition, so that the
// input that it depends on can expire.
const flushEvery = 10 * time.Minute

// loop feeds the core until an error or the end of ctx. Whatever reaches the core comes
// by one of its cases, so that nothing in the core needs a lock, and a barrier is a case
// that takes longer.
func (t *term) loop(ctx context.Context) error {
	defer t.startSchedule()()
	t.openLanes(ctx)
	defer t.closeLanes()
	if err := t.repeatStep(ctx); err != nil {
		return err
	}
	for {
		// A core keeps its turn from one batch to the next. If it queued for each small batch, a slow
		// topic would make it fall further and further behind.
		if t.inputTurn.held && len(t.readable()) == 0 {
			t.giveTurn()
		}
		t.feedLanes()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-t.readable():
			if err := t.drain(ctx); err != nil {
				return err
			}
		case <-t.inputTurn.granted():
			if t.inputTurn.begin(); t.readable() == nil {
				break
			}
			if err := t.drain(ctx); err != nil {
				return err
			}
		case <-t.queue.answered:
			t.tickDue = true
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
			if err := t.outliveInput(ctx); err != nil {
				return err
			}
		case r := <-t.answerable():
			t.answer(r)
		case c := <-t.committed:
			if err := t.endCommit(c); err != nil {
				return err
			}
		case <-t.schedule.early.C:
			if err := t.commitEarly(ctx); err != nil {
				return err
			}
		case <-t.schedule.regular.C:
			if err := t.commitRegular(ctx); err != nil {
				return err
			}
		}
		if err := t.tick(); err != nil {
			return err
		}
		if err := t.afterStep(ctx); err != nil {
			return err
		}
		t.endRest()
		t.planEarly()
	}
}

// openBatch is the batch that a core is applying, which can take many time slices.
type openBatch struct {
	eventlog.Batch
	memory *eventlog.Piece    // nil: there is no open batch
	piece  []*eventlog.Record // decoded, and not applied yet
}

// drain applies one batch, or as much of it as fits into the core's time slice. It works in pieces,
// so that a commit need not wait for the end of a large fetch.
func (t *term) drain(ctx context.Context) error {
	if !t.tryTurn() {
		pause.Wake(t.queue.ready)
		return nil
	}
	b := &t.batch
	if b.memory == nil {
		if err := t.nextBatch(); err != nil || b.memory == nil {
			return err
		}
	}
	for applied := false; ; {
		// What an earlier assignment fetched may have been applied: the two overlap.
		for len(b.piece) > 0 && b.piece[0].Offset < t.core.Position() {
			b.piece = b.piece[1:]
		}
		var err error
		switch {
		case len(b.piece) == 0:
			if b.piece, err = b.Take(b.memory, pieceRecords); err == nil && len(b.piece) == 0 {
				t.closeBatch()
				return nil
			}
		case applied && (t.sliceOver() || t.Kind == KindPipelines && !t.inputTurn.held):
			pause.Wake(t.queue.ready)
			return nil
		default:
			applied, err = true, t.applyPiece(ctx, b.piece)
		}
		if err != nil {
			return err
		}
	}
}

// nextBatch opens the oldest batch of the queue, if there is one that the core needs.
func (t *term) nextBatch() error {
	b, ok, resume := t.queue.pop()
	if resume {
		t.Feed.resume(t.Source, t.Partition, t.queue)
	}
	if !ok {
		return nil
	}
	if b.Err != nil {
		if errors.Is(b.Err, eventlog.ErrOffsetOutOfRange) {
			return fmt.Errorf("cannot read topic partition %s/%d at offset %d because the log no longer contains that record: %w", t.Source, t.Partition, t.core.Position(), b.Err)
		}
		return b.Err
	}
	if anotherTopic(b.TopicID, t.sourceID) { // see Feed.confirmTopic
		return inputReplaced(t.Source)
	}
	if b.First > t.core.Position() {
		return nil // fetched for an earlier assignment
	}
	t.batch = openBatch{Batch: b, memory: t.group.buffers.piece()}
	return nil
}

// closeBatch ends the open batch, whose records have all been applied.
func (t *term) closeBatch() {
	if t.batch.Next > t.core.Position() {
		t.core.Skip(t.batch.Next)
		t.Hooks.Noted(t.core)
	}
	t.group.buffers.givePiece(t.batch.memory)
	t.batch = openBatch{}
	t.queue.remind()
}

// pieceRecords is how many records are applied between two looks at the clock. A piece should still
// be in the processor's cache when its records are applied.
const pieceRecords = 128

// applyPiece applies a part of a batch, up to the end of the time slice but at least one record.
func (t *term) applyPiece(ctx context.Context, piece []*eventlog.Record) error {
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
		if err != nil {
			if err := t.applyAfterWait(ctx, rec, err, t.serveWhileWaiting); err != nil {
				return err
			}
		}
		bytes += len(rec.Key) + len(rec.Value)
		// One record can close a window of many groups.
		if t.core.Effects().Bytes() >= share || t.sliceOver() || t.step.pending() {
			piece = piece[:i+1]
			break
		}
	}
	t.observe(piece[len(piece)-1])
	t.group.metrics.recordsIn.WithLabelValues(t.Kind).Add(float64(len(piece)))
	t.group.metrics.bytesIn.WithLabelValues(t.Kind).Add(float64(bytes))
	t.dirty = true
	t.uncommitted += len(piece)
	if err := t.afterStep(ctx); err != nil {
		return err
	}
	return t.afterApply(ctx)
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
	if !full {
		if !t.overdue() || !t.commitDue() {
			return nil
		}
		if _, urgent := t.earlyAfter(); urgent {
			return t.maybeCommit(ctx)
		}
		t.beginCommit(t.sharingSync(ctx), false)
		return t.maybeFlush(ctx)
	}
	if t.inflight != nil {
		if err := t.awaitCommit(ctx); err != nil {
			return err
		}
	}
	return t.maybeCommit(ctx)
}

// stamp tells the core what the clocks say.
func (t *term) stamp() {
	now := t.moment(t.group.Clocks())
	t.timeRows(now)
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

// tick advances an idle partition's clock, once for each answer that [Feed.Watch] gets from the log.
// A partition that has not caught up never consults the wall clock.
func (t *term) tick() error {
	if !t.tickDue {
		return nil
	}
	asked, idle := t.queue.idleSince(t.core.Position())
	if !idle || t.batch.memory != nil || !t.tryTurn() { // the loop tries again when the turn comes
		return nil
	}
	t.tickDue = false
	t.timeRows(t.moment(t.group.Clocks()))
	at := t.moment(asked)
	if err := t.core.Tick(t.arrival.idle(at), at.wall); err != nil {
		return err
	}
	if e := t.core.Effects(); !e.Empty() {
		t.dirty = true
		t.Hooks.Applied(e)
	}
	return nil
}

// report updates the figures that need the core.
func (t *term) report() {
	st := *t.status.Load()
	st.Position, st.Lag = t.core.Position(), t.queue.lag(t.core.Position())
	t.status.Store(&st)
	t.Hooks.Look(t.core, st.Lag == 0)
}
