package doubts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// The codes of the warning. The later code wins if the warning reports several states.
const (
	PendingRows    = "pendingRows"
	OutdatedRows   = "outdatedRows"
	IncompleteRows = "incompleteRows"
)

// RestoredRows is the code of a [Remark] that the owner can accept.
const RestoredRows = "restoredRows"

const (
	// maxCauses is how many causes a warning spells out.
	maxCauses = 2
	// maxDevices is how many devices it names.
	maxDevices = 3
)

// AddWarning returns some warnings about the table together with that of [Table.Warning]. A warning about marked
// rows becomes a part of the latter, so that a reader gets one warning about doubtful rows.
func (t *Table) AddWarning(others []warning.Coded, reported Set) []warning.Coded {
	all := slices.Clone(others)
	marked := slices.IndexFunc(all, func(o warning.Coded) bool { return o.Code == IncompleteRows })
	if marked >= 0 && !t.Concealed {
		all[marked].Message += "; gemello pipeline repair computes them again, or keeps them with --accept"
	}

	w, found := t.Warning(reported)
	switch {
	case !found:
		return all
	case marked >= 0:
		all[marked].Message = w.Message + ". Also, " + all[marked].Message
		return all
	}
	return append(all, w)
}

// RemarksOn returns the remarks about the rows that were written in some time.
func (t *Table) RemarksOn(written windows.Span) (list []warning.Coded) {
	for _, r := range t.Remarks {
		if !r.Written.Overlaps(written) {
			continue
		}

		text := fmt.Sprintf("rows of %s are in doubt: %s", t.Topic, r.Text)
		if r.Pipeline != "" && !t.Concealed {
			text += "; " + AcceptAdvice(r.Pipeline)
		}
		list = append(list, warning.Coded{Code: r.Code, Message: text})
	}
	return list
}

// AcceptAdvice says how a remark ends.
func AcceptAdvice(pipeline string) string {
	return fmt.Sprintf("to end this warning, run '%s'", shellword.Gemello("pipeline", "repair").Operands(pipeline).With("--accept"))
}

// Warning returns the one warning about some reported entries of the table. It reports false if there are none.
func (t *Table) Warning(reported Set) (warning.Coded, bool) {
	if len(reported) == 0 {
		return warning.Coded{}, false
	}

	groups := t.byDoubt(reported)
	var sentences []string
	for _, group := range groups[:min(len(groups), maxCauses)] {
		sentences = append(sentences, t.describe(group))
	}

	text := strings.Join(sentences, ". Also, ")
	if more := len(groups) - len(sentences); more > 0 {
		text += fmt.Sprintf(". Further windows are in doubt for %s", plural.Count(more, "other reason"))
		if !t.Concealed {
			text += ", which 'gemello pipeline show' lists"
		}
	}
	return warning.Coded{Code: reported.code(), Message: text}, true
}

func (s Set) code() string {
	has := func(state State) bool {
		return slices.ContainsFunc(s, func(e Entry) bool { return e.State == state })
	}

	switch {
	case has(Incomplete): // programs have relied on this code for lost input since before the others
		return IncompleteRows
	case has(Outdated):
		return OutdatedRows
	}
	return PendingRows
}

// byDoubt groups the entries by their doubts, in the order in which the owner should deal with them.
func (t *Table) byDoubt(s Set) (groups []Set) {
	for _, e := range s {
		// Once a repair has kept rows, the obstacle decides what the owner can do.
		at := slices.IndexFunc(groups, func(group Set) bool {
			hasSameObstacle := e.Obstacle.Code != "" && group[0].Obstacle == e.Obstacle && group[0].Pipeline == e.Pipeline
			return group[0].Doubt == e.Doubt || hasSameObstacle
		})
		if at < 0 {
			at = len(groups)
			groups = append(groups, nil)
		}
		groups[at] = append(groups[at], e)
	}

	urgency := func(e Entry) int {
		switch {
		case e.AwaitsReread(): // a repair before the reread would use the old readings
			return Outdated.rank() + 2
		case e.State != Pending && !t.isWrittenBy(e.Pipeline): // a repair goes on down the chain
			return Outdated.rank() + 1
		}
		return e.State.rank()
	}
	slices.SortStableFunc(groups, func(a, b Set) int { return cmp.Compare(urgency(b[0]), urgency(a[0])) })
	return groups
}

// describe returns a sentence about a group of entries.
func (t *Table) describe(group Set) string {
	d := group.worst()
	subject := "rows of " + t.Topic
	if devices := group.Devices(); devices[0] != "" && !t.Concealed {
		subject += " for " + nameDevices(devices)
	}

	text := fmt.Sprintf("%s %s (%s), because %s", subject, d.State.predicate(), nameWindows(group.Span()), t.Reason(d))
	if t.Concealed || d.Passing {
		return text
	}
	if t.wasAcceptedAfterEdit(group) {
		text += "; they were accepted after an edit, and a repair would apply the present query to them"
	}
	return text + "; " + d.Advice()
}

// worst returns the doubt with the worst state. The set must not be empty.
func (s Set) worst() Doubt {
	return slices.MaxFunc(s, func(a, b Entry) int { return cmp.Compare(a.State.rank(), b.State.rank()) }).Doubt
}

// predicate says what the state means for rows.
func (s State) predicate() string {
	switch s {
	case Pending:
		return "await a repair"
	case Incomplete:
		return "may be incomplete or missing"
	case Outdated, Final, Open:
	}
	return "are outdated"
}

// wasAcceptedAfterEdit reports whether some windows have rows of an earlier query that the owner wanted to keep.
func (t *Table) wasAcceptedAfterEdit(group Set) bool {
	isEdit := func(e Entry) bool {
		return e.Cause.Code == reasons.QueryChanged || e.Cause.Code == reasons.WindowsChanged || e.Cause.Code == reasons.ReferenceChanged
	}
	if isEdit(group[0]) { // the warning is about the query anyway
		return false
	}

	return slices.ContainsFunc(t.Writers, func(w Writer) bool {
		accepted := w.Entries.Where(func(e Entry) bool { return e.Accepted && isEdit(e) })
		return len(group.Common(accepted)) > 0
	})
}

// Reason returns the cause of a doubt, and any obstacle, in words that can follow "because".
func (t *Table) Reason(d Doubt) string {
	text := reasons.Reason.Text
	if t.Concealed {
		text = reasons.Reason.PublicText
	}

	reason := text(d.Cause)
	switch {
	case d.Obstacle.Code == "":
	case d.Cause.Code == reasons.MarkedRows, d.Obstacle.Code == reasons.LostToRestore && d.State == Incomplete: // the obstacle says which input was missing
		reason = text(d.Obstacle)
	default:
		reason += ", and a repair keeps them, because " + text(d.Obstacle)
	}

	switch {
	case t.isWrittenBy(d.Pipeline):
		return reason
	case t.Concealed:
		return "in an earlier pipeline of the chain, " + reason
	}
	return "in the pipeline " + d.Pipeline + ", " + reason
}

func (t *Table) isWrittenBy(pipeline string) bool {
	return slices.ContainsFunc(t.Writers, func(w Writer) bool { return w.Pipeline == pipeline })
}

func nameDevices(ids []string) string {
	if len(ids) > maxDevices {
		return plural.Count(len(ids), "device")
	}
	return strings.Join(ids, ", ")
}

func nameWindows(ends windows.Span) string {
	format := func(t windows.Tick) string { return t.Time().UTC().Format(time.RFC3339) }
	first, last := format(ends.First()), format(ends.Last())

	switch {
	case first == last:
		return "the window that ends at " + last
	case ends.First() <= 0: // the beginning is not known
		return "windows that end by " + last
	}
	return "windows that end from " + first + " to " + last
}
