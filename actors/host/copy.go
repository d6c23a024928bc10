package host

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// warm is a copy of a core whose partition another process has, ready to go on in its place.
//
// # Steps
//
//  1. It is recovered like the core of a new term, but fences nobody.
//  2. It applies the input up to each checkpoint that the owner commits, and never beyond:
//     what the owner has applied and not committed may be lost with it. The journal tells
//     what the owner's clocks had a say in. Effects are thrown away.
//  3. When this process takes the partition, the term goes on with the copy: it applies the
//     input of the last moments, and serves.
//
// The store of the copy is saved now and then, at a checkpoint, like any other.
//
// Why not copy the owner's files: they lag behind by what was not flushed, and would have
// to be replayed at the worst moment. Applying the input twice costs CPU all the time, and
// checks the owner: a copy that differs from the figures of a checkpoint says so.
type warm struct {
	*term
	at   *recovery.Checkpoint // that the core has reached
	held []*eventlog.Record   // input beyond the newest checkpoint
	next int64                // position after held
}

// errPlans: the owner runs other pipelines or routes since a checkpoint; the copy begins
// anew from its store.
var errPlans = errors.New("this node restarts its standby copy of the partition, because the node that owns the partition has switched to different pipelines or routes")

// minCopyPause is the first pause between attempts to read the state of a core whose owner
// commits all the time.
const minCopyPause = 20 * time.Millisecond

// copySave is how often copies are saved if there is anything to save.
const copySave = 30 * time.Second

// copy keeps a copy until ctx ends or there is a tenure, and returns it then; nil when there
// is none.
func (h *Host) copy(ctx context.Context) *warm {
	defer h.news.end()
	h.setStatus("copying", "")
	for {
		h.news.begin()
		began, retryIn := time.Now(), time.Second
		w, err := h.recoverCopy(ctx)
		if err == nil {
			h.setStatus("copying", "")
			err = w.follow(ctx)
		} else if ctx.Err() == nil {
			h.setStatus("copying", err.Error())
			retryIn = max(retryIn, time.Since(began))
		}
		h.caughtUp.Store(false)
		if ctx.Err() != nil {
			return w
		}
		if w != nil {
			w.close(&err)
		}
		if !errors.Is(err, errPlans) {
			h.logger.Warn("restarting the standby copy of a partition (the state that this node keeps for failover); the node that owns the partition is not affected", "err", err)
			pause.For(ctx, retryIn)
		}
	}
}

// recoverCopy brings a new copy to the newest checkpoint.
func (h *Host) recoverCopy(ctx context.Context) (w *warm, err error) {
	t := &term{Host: h, committed: make(chan commit, 1), start: h.group.Now(), loading: ctx}
	t.arrival.byLog = h.Source == h.group.Topics.DeviceLog
	defer func() {
		if err != nil {
			t.close(&err)
		}
	}()
	if t.store, err = h.openStore(); err != nil {
		return nil, err
	}
	retry := pause.Backoff{First: minCopyPause, Max: time.Second}
	for w == nil {
		r, err := t.restoring(ctx)
		if err != nil {
			return nil, err
		}
		h.caughtUp.Store(r.Checkpoint == nil) // there is nothing to copy
		if r.Checkpoint != nil {
			r.Copying = true
			if err := t.recoveryTurn.take(ctx, h.group.turns.copies, h.Source); err != nil {
				return nil, err
			}
			err = t.restore(ctx, r)
			t.recoveryTurn.give()
			if err == nil {
				w = &warm{term: t, at: r.Checkpoint, next: r.Checkpoint.Offset}
				break
			}
			if !errors.Is(err, ErrMovedOn) {
				return nil, err
			}
		}
		if !retry.Wait(ctx) {
			return nil, ctx.Err()
		}
	}
	t.core.Suppress(true)
	asked := h.group.Clocks()
	t.queue = h.Feed.open(h.Source, t.sourceID, h.Partition, w.next, w.next, asked)
	return w, nil
}

// follow applies what the owner commits.
func (w *warm) follow(ctx context.Context) error {
	save := time.NewTicker(copySave)
	defer save.Stop()
	pause.Wake(w.news.changed) // an idle owner may never commit again
	for {
		var ready <-chan struct{}
		if len(w.held) == 0 {
			ready = w.queue.ready
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-w.news.changed:
		case <-ready:
			if err := w.fetch(); err != nil {
				return err
			}
		case <-save.C:
			if err := w.saveAbove(ctx, 0); err != nil {
				return err
			}
		}
		for {
			c, entries, ok := w.news.next(w.journalSeq)
			if !ok {
				return errors.New("this node cannot update its standby copy of the partition, because entries are missing from the partition's journal topic (its recovery log)")
			}
			if c == nil || c.Offset == w.at.Offset && c.JournalSeq == w.at.JournalSeq && samePlans(c, w.at) {
				w.caughtUp.Store(true)
				break
			}
			if !samePlans(c, w.at) {
				return errPlans
			}
			w.caughtUp.Store(false)
			if done, err := w.reach(ctx, c, entries); err != nil || !done {
				if err != nil {
					return err
				}
				break // its input is on the way
			}
		}
		if err := w.readChangelogs(ctx, false); err != nil {
			return err
		}
		// Changed twins stay in memory until they are saved, and a fleet that connects changes them all.
		if w.Kind == KindDevices && w.caughtUp.Load() {
			if err := w.saveAbove(ctx, w.group.FlushRecords); err != nil {
				return err
			}
		}
	}
}

// saveAbove saves a copy that is at a checkpoint and has more unsaved records than the given number.
func (w *warm) saveAbove(ctx context.Context, unsaved int64) error {
	if w.core.Unsaved() <= unsaved || w.core.Position() != w.at.Offset {
		return nil
	}
	if err := w.checkInputKept(ctx, w.at); err != nil {
		return err
	}

	w.journalNext = w.at.JournalOffset // what comes after the checkpoint may be there already
	return w.saveInTurn(ctx, func() error { return w.save(w.at) })
}

// checkInputKept gives up the copy of a devices core if retention has deleted input between the copy's last
// save and a checkpoint. The owner may have skipped records that the copy had fetched in time, and the
// checkpoint does not say so. Such a copy would have state that the state topic lacks.
func (w *warm) checkInputKept(ctx context.Context, c *recovery.Checkpoint) error {
	saved := w.flushed.Load()
	if w.Kind != KindDevices || saved >= c.Offset {
		return nil
	}

	offsets, err := w.group.Log.PartitionOffsets(ctx, w.Source, w.Partition)
	if err != nil {
		return err
	}
	if saved < offsets.Start {
		return fmt.Errorf("retention has deleted input that the standby copy has not saved%.0w", errPlans)
	}
	return nil
}

// fetch takes the next input from the feed.
func (w *warm) fetch() error {
	b, ok, resume := w.queue.pop()
	if resume {
		w.Feed.resume(w.Source, w.Partition, w.queue)
	}
	switch {
	case !ok:
		return nil
	case b.Err != nil:
		return b.Err
	case anotherTopic(b.TopicID, w.sourceID):
		return inputReplaced(w.Source)
	case b.First > w.next:
		return fmt.Errorf("cannot update this node's standby copy of the partition because records are missing: the input topic continues at offset %d instead of the expected offset %d", b.First, w.next)
	}
	held, err := b.Take(new(eventlog.Piece), math.MaxInt)
	if err != nil {
		return err
	}
	w.held = slices.DeleteFunc(slices.Clone(held), func(r *eventlog.Record) bool { return r.Offset < w.next })
	w.next = max(w.next, b.Next)
	return nil
}

// reach applies the input below a checkpoint, each journal entry before the record that it
// belongs to. It is false while the rest of the input has not come.
func (w *warm) reach(ctx context.Context, c *recovery.Checkpoint, entries []partition.Entry) (bool, error) {
	upTo := func(position int64) error {
		for len(entries) > 0 && entries[0].Position <= position {
			if err := w.core.Replay(entries[0]); err != nil {
				return err
			}
			entries = entries[1:]
			w.journalSeq++
		}
		return nil
	}
	applied, began := len(w.held), w.group.Now()
	for len(w.held) > 0 && w.held[0].Offset < c.Offset {
		if err := upTo(w.held[0].Offset); err != nil {
			return false, err
		}
		if err := w.reapply(ctx, w.held[0]); err != nil {
			return false, err
		}
		w.held = w.held[1:]
	}
	w.group.speed.note(applied-len(w.held), w.group.Now().Sub(began))
	if len(w.held) == 0 && w.next < c.Offset {
		return false, nil
	}
	if w.core.Position() < c.Offset {
		w.core.Skip(c.Offset)
	}
	if err := upTo(c.Offset); err != nil {
		return false, err
	}
	w.group.buffers.giveEffects(w.core.Take(w.group.buffers.effects()))
	if err := w.core.Check(c); err != nil {
		return false, fmt.Errorf("this node's standby copy of the partition does not match the checkpoint that the owning node saved at offset %d: %w", c.Offset, err)
	}
	w.at, w.journalSeq = c, c.JournalSeq
	w.rewind.Store(c.ReplayFrom())
	return true, nil
}

// samePlans reports whether a core runs the same pipelines and routes at two checkpoints.
func samePlans(a, b *recovery.Checkpoint) bool {
	sameRules := a.PlanHash == b.PlanHash && a.EnrichedFrom == b.EnrichedFrom && a.Zones == b.Zones
	return sameRules && slices.EqualFunc(a.Pipelines, b.Pipelines, func(x, y recovery.PipelineClock) bool {
		return x.ID == y.ID && x.From == y.From && x.Suspended == y.Suspended && x.Lane.Behind == y.Lane.Behind && x.Loss.Count == y.Loss.Count
	})
}

// promote brings the copy to the newest checkpoint of an owner that is fenced, and lets it
// go on from there as the core of its term.
func (w *warm) promote(ctx context.Context) (err error) {
	applied, own := w.journalSeq, w.store
	r, err := w.restoring(ctx)
	if err != nil {
		return err
	}
	if w.store != own {
		// The core would read the closed store, and save only its latest changes to the empty store.
		return fmt.Errorf("the state store of the standby copy is outdated%.0w", errPlans)
	}
	w.journalSeq = applied
	if r.Checkpoint == nil || !samePlans(r.Checkpoint, w.at) {
		return errPlans
	}
	if err := w.checkInputKept(ctx, r.Checkpoint); err != nil {
		return err
	}
	if w.Kind == KindDevices {
		end, e := w.claim(ctx, r.Checkpoint)
		if e != nil {
			return e
		}
		defer func() { err = errors.Join(err, end()) }()
	}
	entries, err := w.journalEntries(ctx, r.Checkpoint, journalPlace{w.core.Position(), w.at.JournalOffset, w.journalSeq})
	if err != nil {
		return err
	}
	for {
		applied = w.journalSeq
		done, err := w.reach(ctx, r.Checkpoint, entries)
		if err != nil {
			return err
		}
		if done {
			break
		}
		entries = entries[w.journalSeq-applied:]
		select {
		case <-w.queue.ready:
			if err := w.fetch(); err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err := w.readChangelogs(ctx, true); err != nil {
		return err
	}
	w.core.Suppress(false)
	now := w.group.Clocks()
	w.arrival.resume(windows.Tick(r.Checkpoint.Arrival), w.core.Arrival(), w.down(r.Checkpoint, now), w.moment(now))
	w.lastFlush, w.lastCommit = now.At, now.At.Add(-w.group.CommitEvery)
	return nil
}
