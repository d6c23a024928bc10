package schedule

import (
	"slices"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	maxReports     = 8
	maxReasonRunes = 600
	reportLife     = 7 * 24 * time.Hour
)

// Result says what repairs have done with the rows that they compared.
type Result struct {
	Added     int64    `json:"added"`
	Changed   int64    `json:"changed"`
	Withdrawn int64    `json:"withdrawn"`
	Unchanged int64    `json:"unchanged"`
	Kept      []Report `json:"kept,omitempty"`
}

// Report describes windows that could not be repaired, and whose rows therefore stay as they are.
type Report struct {
	Reason reasons.Reason
	Ends   windows.Span
	Rows   int64     // 0 if the number is unknown
	At     time.Time // of the newest attempt
}

// report adds a report to the result of the automatic repairs.
func (l *Ledger) report(k Report) {
	l.Result.Kept = withReport(l.Result.Kept, k)

	for _, r := range l.Running() {
		if passed := k.Ends.First() <= r.Left.After; passed {
			r.afterReports = false
		}
	}
}

// withReport returns a new list that has one report for each reason.
func withReport(list []Report, k Report) []Report {
	list = current(list, k.At)
	k.Reason.Subject = shortened(k.Reason.Subject)
	k.Reason.Device = shortened(k.Reason.Device)

	sameReason := func(old Report) bool { return old.Reason == k.Reason }
	if len(list) >= maxReports && !slices.ContainsFunc(list, sameReason) {
		k.Reason = reasons.Reason{Code: reasons.Further}
	}
	i := slices.IndexFunc(list, sameReason)
	if i < 0 {
		return append(list, k)
	}

	old := list[i]
	if k.Ends.Overlaps(old.Ends) { // another attempt may have counted the same rows
		k.Rows = max(k.Rows, old.Rows)
	} else {
		k.Rows += old.Rows
	}
	k.Ends = k.Ends.Join(old.Ends)
	list[i] = k
	return list
}

func shortened(text string) string {
	if runes := []rune(text); len(runes) > maxReasonRunes {
		return string(runes[:maxReasonRunes]) + "…"
	}
	return text
}

// current returns a copy of the reports that have not expired.
func current(list []Report, now time.Time) []Report {
	return slices.DeleteFunc(slices.Clone(list), func(k Report) bool { return now.Sub(k.At) > reportLife })
}

// replaceReports removes the reports on windows that a finished request has repaired after all.
func (l *Ledger) replaceReports(r *Request) {
	requested := windows.Span{After: windows.TickOf(r.From), Until: r.Left.Until}

	l.Result.Kept = slices.DeleteFunc(l.Result.Kept, func(old Report) bool {
		repairedLater := r.afterReports || old.At.Before(r.Created)
		keptAgain := slices.ContainsFunc(r.Kept, func(k Report) bool { return k.Ends.Overlaps(old.Ends) })
		return requested.Covers(old.Ends) && repairedLater && !keptAgain
	})
}

// NoteOutdated records which windows of a computed piece wait for a reread. It removes each report
// that asks for a reread and has no such window left.
func (l *Ledger) NoteOutdated(plan Plan, p Piece, outdated []Entry) {
	if p.DryRun {
		return
	}

	// What the piece has found replaces what was known about its windows.
	before, rest := l.Outdated.cut(plan, p.Ends.After, p.Devices)
	_, rest = rest.cut(plan, p.Ends.Last(), p.Devices)
	l.Outdated = rest.with(plan, slices.Concat(before, outdated)...)

	mended := func(k Report) bool { return k.Reason.Code == reasons.NeedsReread && !l.Outdated.overlaps(k.Ends) }
	l.Result.Kept = slices.DeleteFunc(l.Result.Kept, mended)
	for _, r := range l.Requests {
		if !r.DryRun {
			r.Kept = slices.DeleteFunc(r.Kept, mended)
		}
	}
}
