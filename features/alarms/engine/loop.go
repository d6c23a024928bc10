package engine

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/windows"
)

const (
	// upkeepInterval is how often a term probes its topics and updates its metrics.
	upkeepInterval = time.Second
	// outageAfter is how long the log may be out of reach, or the process be suspended, before that
	// counts as an outage of the hub.
	outageAfter = 5 * windows.Second
)

// errStopped ends a term between two rounds, when its context has ended.
var errStopped = errors.New("the alarm rules were stopped")

// run runs rounds until an error occurs or ctx ends. It returns nil when the last rule is gone.
func (t *term) run(ctx context.Context) error {
	t.openDesk()
	upkeep := pause.NextTick(upkeepInterval)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		busy, err := t.round(ctx)
		if err == nil && t.commitDue(busy) {
			err = t.commit(ctx)
		}
		if err != nil {
			return err
		}
		t.confirm()
		if len(t.feeds) == 0 && !t.hasRules() {
			return nil
		}
		fetched, wait := t.input.Fetched(), t.idleFor()
		if busy {
			fetched, wait = nil, 0
		}
		timer.Reset(wait)
		select {
		case <-ctx.Done():
			return errStopped
		case batches := <-fetched:
			t.input.Accept(batches)
		case rows := <-t.latestPages():
			t.applyLatest(rows)
		case c := <-t.front.changes:
			t.takeChanges(ctx, c)
		case c := <-t.reads():
			err = t.takeReads(ctx, c)
		case <-upkeep:
			t.keepUp(ctx)
			upkeep = pause.NextTick(upkeepInterval)
		case <-t.rulesChanged:
		case <-t.twins.awaited:
			t.twins.awaited = nil
		case <-timer.C:
		}
		if err != nil {
			return err
		}
	}
}

// round does a bounded amount of work. It reports whether more work is ready.
func (t *term) round(ctx context.Context) (busy bool, err error) {
	select {
	case <-t.rulesChanged:
		t.readRules(ctx, nil)
	default:
	}
	if len(t.feeds) > 0 && t.now()-t.alive > outageAfter {
		// A timer must not fire before the tracker knows of the outage.
		if t.checkLog(ctx); t.outage != nil {
			return false, nil
		}
	}
	for _, f := range t.feeds {
		more, err := t.step(ctx, f)
		if err != nil {
			return false, err
		}
		busy = busy || more
	}
	return busy, t.closeUnusedFeeds(ctx)
}

// idleFor returns how long the term may wait if nothing happens.
func (t *term) idleFor() time.Duration {
	now := t.now()
	next := now + windows.Ticks(upkeepInterval)*2
	if t.outage == nil {
		next = min(next, t.twins.wakeAt(now))
		for _, f := range t.feeds {
			next = min(next, t.wakeAt(f, now))
		}
	}
	if t.latest.starting(now) {
		next = min(next, t.latest.until)
	}
	wait := (next - now).Duration()
	if rest := time.Until(t.readsAt); rest > 0 {
		wait = min(wait, rest)
	}
	return max(wait, time.Millisecond)
}

// keepUp does the work that is due once a second.
func (t *term) keepUp(ctx context.Context) {
	if len(t.feeds) == 0 {
		return
	}
	if t.checkLog(ctx); t.outage == nil {
		for _, f := range t.feeds[1:] {
			_ = t.probe(ctx, f) // the feed keeps the error
		}
		t.findDeleted(ctx)
		t.endVacantKeys()
		t.followRereads(ctx, t.now())
	}
	clear(t.answers) // mutes end without a commit
	if t.tracker.PendingEvents() == 0 {
		t.publishActive()
	}
	t.publishProgress(t.now())
}

// checkLog probes the device log. If the hub could not take messages for a while, checkLog tells the tracker.
func (t *term) checkLog(ctx context.Context) {
	if t.o.Trouble != nil {
		if t.outage = t.o.Trouble(); t.outage != nil {
			return
		}
	}
	if t.outage = t.probe(ctx, t.feeds[0]); t.outage != nil {
		return
	}
	now := t.now()
	if now-t.alive > outageAfter {
		t.o.Logger.Info("the alarm rules go on after an interruption; devices get time to reconnect before they count as silent",
			"interruption", (now - t.alive).Duration().Round(time.Second))
		t.tracker.Outage(min(max(t.alive, t.judged), now), now)
	}
	t.alive = now
}
