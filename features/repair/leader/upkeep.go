package leader

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	// A worker checks the IDs of its topics every identifyInterval while it has work, and else with each look.
	identifyInterval = time.Second
	// expiryInterval is how often it looks for rows that have expired.
	expiryInterval = time.Hour
)

// upkeep brings the tables of one pipeline up to date. No piece runs before that.
//
// # Steps
//
//  1. With the lock, the worker lists what is due: new tables, notes, changed device types, requests for the doubtful
//     windows, and now and then the expiry of rows.
//  2. Without the lock, it waits for the marks that were written before, and looks at the topics.
//  3. With the lock, it applies what step 1 has listed, and nothing newer, because step 2 may be older than that.
//
// Step 2 waits for the marks, because a reread marks the values that it removes before it ends. In the other order,
// an automatic repair would empty those values.
type upkeep struct {
	worker *worker

	topics   []string // whose IDs are needed
	rows     bool     // the rows of the pipeline's tables are needed
	stamps   *settings.Stamps
	requests []*schedule.Request
	uses     map[*tables.Table][]pastsql.TypeUse // of the tables that have not seen them
	lookers  []tables.Table                      // copies of the tables, for step 2

	followsChain bool // a request is due, and the pipeline reads other tables

	ids       map[string]string
	sights    map[string]tables.Sight
	inherited map[string]doubts.Set // by topic, for an accept
	oldest    windows.Tick          // the time before which readings have expired
}

// keepUp does what is due.
func (w *worker) keepUp(ctx context.Context) error {
	if err := w.o.Trouble(); err != nil {
		return err
	}

	u := &upkeep{worker: w}
	if err := w.during(ctx, u.plan); err != nil || len(u.topics) == 0 {
		return err
	}
	if err := u.look(ctx); err != nil {
		return err
	}
	return w.during(ctx, u.apply)
}

// isUpToDate reports whether a piece may run. It requires the lock.
func (w *worker) isUpToDate() bool {
	stamps := w.stampsOf(w.name)
	for _, t := range w.ledger.Tables {
		if !t.Known || len(stamps.NotesAfter(t.Topic, t.Noted)) > 0 || !t.HasSeen(w.usesOf(t)) {
			return false
		}
	}

	// The writers of the sources must know which rows they lack.
	isRestore := func(n settings.Note) bool { return n.Cause == reasons.Restored }
	return !w.ledger.HasReports() && !slices.ContainsFunc(w.sourceTables(), func(t *tables.Table) bool {
		return !t.Known || slices.ContainsFunc(w.stampsOf(t.Pipeline).NotesAfter(t.Topic, t.Noted), isRestore)
	})
}

// usesOf returns how a table depends on the device types. Without the setting repair, it promises nothing about them.
func (w *worker) usesOf(t *tables.Table) []pastsql.TypeUse {
	if t.Output == nil || t.Output.Pipeline.Repair == 0 || !t.Output.ReadsDevices() {
		return nil
	}
	return w.o.TypeUses(t.Output.ReadsField)
}

// plan is step 1.
func (u *upkeep) plan() error {
	w := u.worker
	u.stamps = w.stampsOf(w.name)
	u.requests = slices.DeleteFunc(w.ledger.Unplanned(), w.awaitsChain)
	u.rows = len(u.requests) > 0 || w.ledger.HasReports()
	u.followsChain = len(u.requests) > 0 && len(w.sourceTables()) > 0
	u.uses = map[*tables.Table][]pastsql.TypeUse{}

	hasEntries := false
	for _, t := range w.ledger.Tables {
		hasEntries = hasEntries || len(t.Entries) > 0
		u.lookers = append(u.lookers, *t)

		if uses := w.usesOf(t); !t.HasSeen(uses) {
			u.uses[t] = uses
		}
		hasNotes := len(u.stamps.NotesAfter(t.Topic, t.Noted)) > 0 && !w.isSwitching()
		u.rows = u.rows || !t.Known || hasNotes
	}
	u.rows = u.rows || (hasEntries && time.Since(w.sawRows) >= expiryInterval)

	_, hasWork := w.ledger.Awaited(w.plan)
	identifies := (hasWork || hasEntries) && time.Since(w.sawIDs) >= identifyInterval
	if u.rows || identifies || len(u.uses) > 0 {
		for _, t := range slices.Concat(w.ledger.Tables, w.sourceTables()) {
			u.topics = append(u.topics, t.Topic)
		}
	}
	return nil
}

// isSwitching reports whether it is still unknown up to which window the query before an edit writes rows.
func (w *worker) isSwitching() bool { return w.o.Settings.Course(w.name).Deciding != 0 }

// look is step 2.
func (u *upkeep) look(ctx context.Context) (err error) {
	w := u.worker
	if u.followsChain { // otherwise, the marks of the corrected source would put the remedy's rows in doubt again
		w.awaitLateReadings(ctx, w.name)
	}

	if u.rows || len(u.uses) > 0 {
		if err := cmp.Or(w.awaitMarks(ctx), w.o.Settings.CatchUpShared(ctx)); err != nil {
			return err
		}
	}

	u.ids = map[string]string{}
	for _, topic := range u.topics {
		u.ids[topic], err = w.topicID(ctx, topic)
		if err != nil {
			return err
		}
	}

	if len(u.uses) > 0 {
		kept, err := w.o.Past.Keeps(ctx, history.Devices)
		if err != nil {
			return err
		}
		u.oldest = windows.TickOf(w.now()) - windows.Ticks(kept.Longest())
	}
	if u.rows {
		return u.lookAtRows(ctx)
	}
	return nil
}

func (u *upkeep) lookAtRows(ctx context.Context) (err error) {
	w := u.worker
	accepts := slices.ContainsFunc(u.requests, func(r *schedule.Request) bool { return r.Accept })

	u.sights, u.inherited = map[string]tables.Sight{}, map[string]doubts.Set{}
	for i := range u.lookers {
		t := &u.lookers[i]
		u.sights[t.Topic], err = w.lookAt(ctx, t, u.stamps.NotesAfter(t.Topic, t.Noted), len(u.requests) > 0)
		if err != nil {
			return err
		}

		if accepts {
			u.inherited[t.Topic], err = w.inheritedBy(ctx, t)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// apply is step 3.
func (u *upkeep) apply() error {
	w := u.worker
	now := w.now()
	w.sawIDs = time.Now()
	for _, t := range slices.Concat(w.ledger.Tables, w.sourceTables()) {
		if id, seen := u.ids[t.Topic]; seen && id != t.TopicID {
			hasReaders := len(w.known.Graph().Readers(t.Topic)) > 0
			t.SeeTopic(id, w.stampsOf(t.Pipeline), hasReaders, windows.TickOf(now))
			w.workers[t.Pipeline].changed = true
		}
	}

	if u.rows {
		w.sawRows = time.Now()
		u.applyRows(now)
	}

	// A note may have made the table forget the types, and the types may have changed since.
	for t, uses := range u.uses {
		if t.Known && reflect.DeepEqual(uses, w.usesOf(t)) {
			w.enqueue(t.SeeTypes(uses, u.oldest, windows.TickOf(now)))
			w.changed = true
		}
	}

	if w.isUpToDate() {
		u.planRequests(now)
	}
	return w.commit(nil)
}

func (u *upkeep) applyRows(now time.Time) {
	w := u.worker
	w.changed = true
	isFirst := !slices.ContainsFunc(w.ledger.Tables, func(t *tables.Table) bool { return t.Known })

	for _, t := range w.ledger.Tables {
		sight, seen := u.sights[t.Topic]
		if !seen {
			continue
		}

		t.SeeRows(sight, u.stamps, windows.TickOf(now))
		if isFirst {
			w.takeFormerDoubts(t, sight, now)
		}
		t.Known = true

		if !w.isSwitching() {
			for _, n := range u.stamps.NotesAfter(t.Topic, t.Noted) {
				if n.Cause == reasons.Recreated {
					t.BeginWith(w.sourceTables())
				}
				w.enqueue(t.Take(n, sight, w.switchTime(), windows.TickOf(now)))
			}
		}
	}
	w.ledger.TakeReports(now)
}

// switchTime returns the time up to which the runs before the newest edit write rows, or Unset.
func (w *worker) switchTime() windows.Tick {
	run := w.o.Settings.Course(w.name).Current
	if !run.Edited || run.After == nil {
		return windows.Unset
	}

	until := *run.After
	for _, starts := range run.Starts {
		for _, start := range starts {
			if start.After != nil {
				until = max(until, *start.After)
			}
		}
	}
	return until
}

// takeFormerDoubts gives a pipeline's first tables what an earlier release has stored about their rows.
func (w *worker) takeFormerDoubts(t *tables.Table, sight tables.Sight, now time.Time) {
	w.ledger.TakeRequests(t, now)

	hasNote := slices.ContainsFunc(w.stampsOf(w.name).NotesAfter(t.Topic, t.Noted), func(n settings.Note) bool { return n.Cause == reasons.Restored })
	if hasNote { // this release has restored the hub, and has noted all that is lost
		if w.ledger.Repairs > 0 && t.Output != nil && t.Begin != windows.Never {
			t.Begin -= t.Output.Pipeline.Repair // late readings may have made rows before the pipeline's start
		}
		return
	}

	if sight.Replaced != 0 {
		w.ledger.TakeLoss(t, windows.UpTo(sight.Replaced), sight.Replaced, now)
	}
	for _, hole := range w.holesIn(t.Topic) {
		w.ledger.TakeLoss(t, hole.Span, windows.TickOf(hole.Restored), now)
	}
}

// planRequests accepts or plans the requests that step 1 has listed.
func (u *upkeep) planRequests(now time.Time) {
	w := u.worker
	for _, r := range u.requests {
		if !slices.Contains(w.ledger.Unplanned(), r) { // it has been canceled
			continue
		}

		if r.Accept {
			w.ledger.EndAccept(r, w.accept(u.inherited, now))
		} else {
			w.ledger.PlanRemedy(r, now)
		}
		w.changed = true
	}
}

// enqueue makes some windows pending. Without a plan, they stay outdated.
func (w *worker) enqueue(due doubts.Set) {
	if len(due) > 0 {
		w.ledger.Enqueue(w.plan, due, w.now())
	}
}
