package schedule

import (
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// Releases without doubtful windows stored reports on kept rows instead, and proved by their last requests that a
// restored topic had been filled again. The functions in this file turn that into entries.

// refillMargin is how long those releases could take to notice a restore, and so to date its loss.
const refillMargin = 2 * windows.Minute

// TakeReports moves the reports on automatic repairs into the tables. Only an earlier release writes such reports.
func (l *Ledger) TakeReports(now time.Time) {
	for _, t := range l.Tables {
		for _, k := range l.Result.Kept {
			t.TakeReport(k.Reason, k.Ends, k.Rows > 0, windows.TickOf(now))
		}
		t.Add(doubts.Set(l.Outdated), reasons.Reason{Code: reasons.InputChanged}, windows.TickOf(now))
	}

	l.Result.Kept = nil
	l.Outdated = nil
}

// HasReports reports whether [Ledger.TakeReports] has anything to do.
func (l *Ledger) HasReports() bool { return len(l.Result.Kept)+len(l.Outdated) > 0 }

// TakeRequests gives a new table the rows that the finished requests have kept, and that no later request has covered.
func (l *Ledger) TakeRequests(t *tables.Table, now time.Time) {
	for _, r := range l.Requests {
		if r.DryRun {
			continue
		}

		// A restored table has no rows that could show where it began.
		if wroteRows := r.Added+r.Changed > 0; wroteRows && r.From.UnixMilli() > 0 {
			t.Begin = min(t.Begin, windows.TickOf(r.From))
		}

		for _, k := range r.Kept {
			for _, ends := range windows.SpansOf(k.Ends).Without(l.refilledAfter(windows.TickOf(r.Created))...) {
				t.TakeReport(k.Reason, ends, k.Rows > 0, windows.TickOf(now))
			}
		}
	}
}

// TakeLoss gives a new table the rows that it had lost by a time, and that no request has put back since.
func (l *Ledger) TakeLoss(t *tables.Table, lost windows.Span, by windows.Tick, now time.Time) {
	for _, ends := range windows.SpansOf(lost).Without(l.refilledAfter(by - refillMargin)...) {
		t.Add(t.Past(ends), reasons.Reason{Code: reasons.Restored}, windows.TickOf(now))
	}
}

// refilledAfter returns the ends that finished requests from after a time have computed.
func (l *Ledger) refilledAfter(t windows.Tick) (refilled windows.Spans) {
	for _, r := range l.Requests {
		if r.State != pipelineapi.RepairDone || r.DryRun || windows.TickOf(r.Created) <= t {
			continue
		}

		covered := windows.Span{After: windows.TickOf(r.From), Until: r.Left.After}
		if r.reachesPresent() { // the running pipeline has written the later windows
			covered.Until = windows.MaxTick
		}

		computed := windows.SpansOf(covered)
		for _, k := range r.Kept {
			computed = computed.Without(k.Ends)
		}
		refilled = refilled.With(computed...)
	}
	return refilled
}
