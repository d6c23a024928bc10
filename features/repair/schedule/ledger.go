package schedule

import (
	"encoding/json"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	// A round begins every roundInterval at most, but an idle pipeline saves up to spareRounds.
	roundInterval = 10 * time.Second
	spareRounds   = 3
	// maxDeviceBytes is the length of the longest device ID. The column deviceId of a topic can be longer.
	maxDeviceBytes = 128
)

// Ledger is the pending work of one pipeline, with the reports on finished work. The zero value is empty.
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
	// Outdated has the windows whose newest repair has met readings that need a reread.
	Outdated Set `json:"outdated,omitempty"`

	Requests []*Request `json:"requests,omitempty"`
	// Rest has the windows that were still open when their requests were done. It has no ID and no state.
	Rest *Request `json:"rest,omitempty"`

	Repairs int64     `json:"repairs,omitempty"`
	Newest  time.Time `json:"newest,omitzero"`
	Result  Result    `json:"result,omitzero"`
	Senders []Sender  `json:"senders,omitempty"`
	// Findings are those of the automatic repairs since the last edit.
	Findings Findings `json:"findings,omitempty"`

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

	entries := slices.Concat(l.Pending, l.Round)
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
	for _, r := range l.unfinished() {
		r.start(plan)
	}
}

// Mark adds the windows that marks can affect.
func (l *Ledger) Mark(plan Plan, list []marks.Mark, now time.Time) {
	var entries []Entry
	for _, m := range list {
		e := Entry{Ends: plan.Affected(m.Events)}
		if storable(m.Device) {
			e.Device = m.Device
		}
		if !e.Ends.IsEmpty() {
			entries = append(entries, e)
		}

		if storable(m.Sender) {
			l.noteSender(m.Sender, now)
		}
	}
	l.Pending = l.Pending.with(plan, entries...)
}

// storable reports whether JSON stores a device's ID exactly, and in little space.
func storable(id string) bool {
	quoted, _ := json.Marshal(id) // a string always encodes
	return id != "" && len(quoted) <= maxDeviceBytes+len(`""`) && utf8.ValidString(id)
}

// beginRound makes step 2, if a round is needed and allowed.
func (l *Ledger) beginRound(plan Plan, closed windows.Tick, now time.Time) {
	if len(l.Round) > 0 || !l.Pending.hasClosed(closed) {
		return
	}

	clockSetBack := l.nextRound.Sub(now) > roundInterval
	if now.Before(l.nextRound) && !clockSetBack {
		return
	}

	l.Round, l.Pending = l.Pending.cut(plan, closed, nil)
	saved := min(max(now.Sub(l.nextRound), 0), spareRounds*roundInterval)
	l.nextRound = now.Add(roundInterval - saved)
}

// Awaited returns the span from the first to the last end of the windows that are still to be repaired, and
// reports whether any work is left. The span can be empty while a request waits for [Ledger.Conclude].
func (l *Ledger) Awaited(plan Plan) (ends windows.Span, pending bool) {
	first, last := windows.MaxTick, windows.Unset
	for _, e := range slices.Concat(l.Pending, l.Round) {
		first = min(first, e.Ends.First())
		last = max(last, e.Ends.Last())
	}
	for _, r := range l.unfinished() {
		first = min(first, r.nextEnd(plan))
		last = max(last, r.Left.Last())
	}
	return windows.Between(first, last), last != windows.Unset
}

// Abandon turns all pending work and further marks into a report, because the pipeline can no longer be
// repaired. It returns false if there was nothing to report.
func (l *Ledger) Abandon(list []marks.Mark, reason reasons.Reason, now time.Time) bool {
	var abandoned []windows.Span
	for _, e := range slices.Concat(l.Pending, l.Round) {
		abandoned = append(abandoned, e.Ends)
	}
	for _, m := range list { // without a plan, only the last known reach says which windows a mark affects
		abandoned = append(abandoned, m.Events.Widen(0, l.Reach))
	}
	if l.Rest != nil {
		abandoned = append(abandoned, windows.Between(l.Rest.Left.After, l.Rest.Left.Last()))
	}
	for _, ends := range abandoned {
		l.report(Report{Reason: reason, Ends: ends, At: now})
	}

	requests := l.unfinished()
	for _, r := range requests {
		r.fail(reason.Text())
	}

	l.Pending = nil
	l.Round = nil
	l.Rest = nil
	return len(abandoned)+len(requests) > 0
}
