//go:build lives

package lives

import (
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// knownFault is a fault of the product that is not fixed yet. Its story is stories/NAME.txt, which must
// still fail. To remove an entry, fix the fault: the story then stays as a regression test.
type knownFault struct {
	name string

	// excuses reports whether the fault explains a finding. The condition must be as narrow as possible,
	// because it also hides any other fault that meets the condition.
	excuses func(l *life, f *finding) bool
}

// knownFaults lists special cases before general ones, because a finding counts for the first entry that
// excuses it.
func knownFaults() []knownFault {
	return []knownFault{
		// A reading does not remember its type.
		{"deleted-meter-keeps-wrong-scale", deletedMeterKeepsWrongScale},
		{"deleted-meter-does-not-warn", deletedMeterDoesNotWarn},

		// Tags have no dates, and an erasure has no bounds.
		{"late-reading-undoes-present-twins", silent(lateReadingUndoesPresentTwins)},
		{"twins-have-no-past", twinsHaveNoPast},
		{"old-import-gets-present-tags", silent(oldImportGetsPresentTags)},
		{"history-delete-freezes-all-sites", historyDeleteFreezesAllSites},

		// Warnings that nobody can act on.
		{"silence-is-a-remark", counterRemark("because of a gap")},
		{"counter-restart-is-a-remark", counterRemark("counted as a restart from zero")},
		{"waiting-edit-is-a-remark", waitingEditIsARemark},
		{"table-warns-of-its-beginning", tableWarnsOfItsBeginning},
	}
}

func (l *life) knownFaultOf(f *finding) string {
	for _, k := range knownFaults() {
		if k.excuses(l, f) {
			return k.name
		}
	}
	return ""
}

// wrongRow is what a condition knows about a row.
type wrongRow struct {
	model.Past
	got, want []model.Totals
	hasRested func(model.Span) bool
}

// silent limits a condition to wrong rows of which no query warns.
func silent(condition func(wrongRow) bool) func(*life, *finding) bool {
	return func(l *life, f *finding) bool {
		return f.Rule == honest && l.rowMeets(f, condition)
	}
}

// rowMeets reports whether the finding is about a row that meets the condition.
func (l *life) rowMeets(f *finding, condition func(wrongRow) bool) bool {
	return f.row != nil && condition(wrongRow{Past: *f.row, got: f.got, want: f.want, hasRested: l.hasRested})
}

// hasChanged reports whether the row's input or meaning has changed since its window began.
func (p wrongRow) hasChanged() bool {
	hasNewTwins := slices.ContainsFunc(p.Events(model.Repaired), func(e model.Event) bool { return e.Sites != nil })
	return hasNewTwins || len(p.Events(model.InputChanged, model.LateArrived, model.Edited)) > 0
}

// beganEarlier reports whether the window is older than a pipeline of its chain.
func (p wrongRow) beganEarlier() bool {
	from := p.Pipeline.Input(p.Window).From
	return from.Before(p.Tables[p.Pipeline.Name].Created) || from.Before(p.Tables[p.First().Pipeline.Name].Created)
}

// neededRepair reports whether the running pipeline alone may have left the row wrong.
func (p wrongRow) neededRepair() bool {
	return p.hasChanged() || p.beganEarlier() || len(p.Events(model.Recreated, model.Restored, model.Resumed, model.InputLost)) > 0
}

// mayBePending reports whether the repair of a change may not have run by a time.
func (p wrongRow) mayBePending(change model.Event, at time.Time) bool {
	due := change.At
	if closed := model.WindowOf(change.Span.To, p.First().Pipeline.Window).To; closed.After(due) {
		due = closed
	}
	return p.Concerns(change.Device) && !p.hasRested(model.Span{From: due, To: at}) && at.Sub(due) < 2*longestWindow
}
