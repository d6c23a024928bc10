package schedule

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	// A round begins every roundInterval at most, but an idle pipeline saves up to spareRounds.
	roundInterval = 10 * time.Second
	spareRounds   = 3
)

// Ledger is the pending work of one pipeline, with its tables and its recent requests. The zero value is empty.
//
// Marks are repaired in rounds:
//
//  1. Mark adds the affected windows to Pending.
//  2. A round moves the closed windows from Pending to Round. The rate of rounds is limited, so a device
//     that is always late causes no more scans than a device that is late every ten seconds.
//  3. Next cuts pieces from Round, and Finish removes them.
//
// With a single set, Finish would also remove a mark that had arrived during the piece, although the scan
// may have missed the mark's reading.
type Ledger struct {
	Version int `json:"version"`
	// Edition identifies the definition to whose windows all ends refer, and Reach is that of its plan.
	Edition uint32       `json:"edition"`
	Reach   windows.Tick `json:"reach"`
	Pending Set          `json:"pending,omitempty"`
	Round   Set          `json:"round,omitempty"`
	// Outdated is only in the ledgers of earlier releases: see [Ledger.TakeReports].
	Outdated Set `json:"outdated,omitempty"`

	// Pinned has the event times whose readings see the twins of the moment Since.
	Pinned Set `json:"pinned,omitempty"`

	Requests []*Request `json:"requests,omitempty"`
	// Rest has the windows that were still open when their requests were done. It has no ID and no state.
	Rest *Request `json:"rest,omitempty"`

	Repairs int64     `json:"repairs,omitempty"`
	Newest  time.Time `json:"newest,omitzero"`
	Result  Result    `json:"result,omitzero"`
	Senders []Sender  `json:"senders,omitempty"`
	// Findings are those of the automatic repairs since the last edit.
	Findings Findings `json:"findings,omitempty"`

	// Tables have records of their own, because they outlast the pipeline.
	Tables []*tables.Table `json:"-"`

	size      size
	turn      int
	nextRound time.Time
}

// Follow adapts the ledger to a definition of its pipeline, and must precede all other calls with that plan.
// After an edit, running requests start again, so that their whole range follows one query.
func (l *Ledger) Follow(plan Plan, edition uint32) {
	if l.Edition == edition {
		return
	}

	entries := Set(l.Queue())
	for i, e := range entries {
		sameWindows := plan.Reach() == l.Reach && plan.NextEnd(e.Ends.After) == e.Ends.First()
		if !sameWindows { // the marked readings can be anywhere in the old windows
			entries[i].Ends = plan.Affected(e.Ends.Widen(l.Reach, 0))
		}
	}
	l.Pending = entries.with(plan)
	l.Round = nil

	l.Edition = edition
	l.Reach = plan.Reach()
	l.Findings = nil

	// The owner has not seen the doubts that the edit adds, and may want to accept them.
	if l.Rest != nil && l.Rest.Doubtful {
		l.dropRest()
	}
	for _, r := range l.Running() {
		if r.Doubtful {
			r.fail("the pipeline was edited meanwhile; run the command again")
		}
	}

	for _, r := range l.unfinished() {
		r.start(plan)
	}
}

// Table returns the table of a topic, or nil.
func (l *Ledger) Table(topic string) *tables.Table {
	at := slices.IndexFunc(l.Tables, func(t *tables.Table) bool { return t.Topic == topic })
	if at < 0 {
		return nil
	}
	return l.Tables[at]
}

// Queue returns the pending windows.
func (l *Ledger) Queue() doubts.Set { return doubts.Set(slices.Concat(l.Pending, l.Round)) }

// IsBlank reports whether the ledger has never had any work.
func (l *Ledger) IsBlank() bool {
	hasWork := len(l.Pending)+len(l.Round)+len(l.Requests) > 0 || l.Rest != nil
	hasPast := len(l.Senders)+len(l.Pinned) > 0 || l.Repairs != 0 || l.HasReports()
	return !hasWork && !hasPast
}

// Mark adds the windows that marks can affect. Without a plan, no repair can follow, so they become outdated.
func (l *Ledger) Mark(plan Plan, list []marks.Mark, now time.Time) {
	since := windows.TickOf(now)
	byCause := map[reasons.Code][]marks.Mark{}
	for _, m := range list {
		byCause[m.Cause] = append(byCause[m.Cause], m)
		if doubts.IsStorable(m.Sender) {
			l.noteSender(m.Sender, now)
		}
	}

	for _, t := range l.Tables {
		if t.Output == nil && plan != nil { // the pipeline writes another topic now
			continue
		}

		for _, cause := range slices.Sorted(maps.Keys(byCause)) {
			changed := windowsOf(byCause[cause], t.Affected, since)
			if cause == reasons.OldCorrection { // a correction adds no reading, so it concerns no window before the table
				changed = changed.Common(t.Claimed(windows.UpTo(windows.MaxTick))).OnGrid(t.Grid())
			}

			if cause == "" && plan != nil {
				t.Reopen(changed, since)
			} else {
				t.Add(changed, reasons.Reason{Code: cmp.Or(cause, reasons.InputChanged)}, since)
			}
		}
	}

	if plan != nil {
		l.Pending = l.Pending.with(plan, windowsOf(byCause[""], plan.Affected, since)...)
	}
}

// RenewDoubts gives a new entry to the outdated windows that marks can affect. No repair writes those windows, so a
// reader that has accepted the earlier doubt would not learn of the marks otherwise.
func (l *Ledger) RenewDoubts(list []marks.Mark, now time.Time) {
	since := windows.TickOf(now)
	for _, t := range l.Tables {
		outdated := t.Frozen().Where(doubts.Entry.IsOpen)
		t.Add(windowsOf(list, t.Affected, since).Common(outdated), reasons.Reason{Code: reasons.InputChanged}, since)
	}
}

func windowsOf(list []marks.Mark, affected func(events windows.Span) windows.Span, since windows.Tick) (entries doubts.Set) {
	for _, m := range list {
		entries = append(entries, pendingEntry(m.Device, affected(m.Events), since))
	}
	return entries
}

// Enqueue makes some windows pending. Without a plan, they wait until the pipeline has one again.
func (l *Ledger) Enqueue(plan Plan, due doubts.Set, now time.Time) {
	var grid doubts.Grid = doubts.AnyTime{}
	if plan != nil {
		grid = plan
	}

	due = due.Changed(func(e *doubts.Entry) { *e = pendingEntry(e.Device, e.Ends, windows.TickOf(now)) })
	l.Pending = Set(doubts.Set(l.Pending).With(grid, due...))
}

// beginRound makes step 2, if a round is needed and allowed.
func (l *Ledger) beginRound(plan Plan, closed windows.Tick, now time.Time) {
	if l.runsRemedy() { // its pieces take what they compute out of the round
		due, open := l.Pending.cut(plan, closed, nil)
		l.Round, l.Pending = l.Round.with(plan, due...), open
		return
	}
	if len(l.Round) > 0 || !l.Pending.hasClosed(closed) {
		return
	}

	clockSetBack := l.nextRound.Sub(now) > roundInterval
	if now.Before(l.nextRound) && !clockSetBack {
		return
	}

	l.Round, l.Pending = l.Pending.cut(plan, closed, nil)
	l.dropFrozen(plan)

	saved := min(max(now.Sub(l.nextRound), 0), spareRounds*roundInterval)
	l.nextRound = now.Add(roundInterval - saved)
}

// dropFrozen spares the round the windows that no table lets it write. Those stay in doubt as they are.
func (l *Ledger) dropFrozen(plan Plan) {
	var writable doubts.Set
	hasFrozen := false
	for _, t := range l.Tables {
		if t.Output != nil {
			frozen := t.Frozen()
			hasFrozen = hasFrozen || len(frozen) > 0
			writable = append(writable, doubts.Set(l.Round).Without(frozen).OnGrid(t.Grid())...)
		}
	}

	if hasFrozen {
		l.Round = Set(nil).with(plan, writable...)
	}
}

// Awaited returns the span from the first to the last end of the windows that are still to be repaired, and
// reports whether any work is left. The span can be empty while a request waits for [Ledger.Conclude].
func (l *Ledger) Awaited(plan Plan) (ends windows.Span, pending bool) {
	if plan == nil {
		return windows.Span{}, false
	}

	first, last := windows.MaxTick, windows.Unset
	for _, e := range l.Queue() {
		first = min(first, e.Ends.First())
		last = max(last, e.Ends.Last())
	}
	for _, r := range l.unheld() {
		first = min(first, r.nextEnd(plan))
		last = max(last, r.Left.Last())
	}
	return windows.Between(first, last), last != windows.Unset
}

// Abandon ends all work, because the pipeline can no longer be repaired. The pending windows become outdated. Abandon
// returns false if there was no work.
func (l *Ledger) Abandon(cause string, now time.Time) bool {
	hadWork := len(l.Queue()) > 0 || l.Rest != nil
	l.GiveUpQueue(now)
	l.dropRest()

	for _, r := range l.Running() {
		if !r.Accept { // that needs no plan
			r.fail(cause)
			hadWork = true
		}
	}
	return hadWork
}

// GiveUpQueue makes the pending windows outdated.
func (l *Ledger) GiveUpQueue(now time.Time) {
	for _, t := range l.Tables {
		t.Add(l.Queue(), reasons.Reason{Code: reasons.InputChanged}, windows.TickOf(now))
	}
	l.Pending, l.Round = nil, nil
}

// Retire returns the ledger of a pipeline that has been deleted. A new pipeline of that name repairs its pending windows.
func (l *Ledger) Retire() *Ledger {
	l.dropRest()

	queue := Set(l.Queue().With(doubts.AnyTime{}))
	return &Ledger{
		Edition: l.Edition, Reach: l.Reach, Pending: queue, Pinned: l.Pinned,
		Result: Result{Kept: l.Result.Kept}, Outdated: l.Outdated, Tables: l.Tables,
	}
}
