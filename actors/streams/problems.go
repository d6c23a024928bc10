package streams

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/remark"
)

// A running pipeline is far behind if a partition has at least farLag unread records, and the newest record that it
// has read arrived more than farAge ago.
const (
	farLag = 10_000
	farAge = 10 * windows.Minute
)

// Problems returns what is wrong with a pipeline, the worst first. The details are among [Status.Remarks].
//
// It leaves out what is wrong with a whole partition or node, because the hub's health reports that once for all
// pipelines.
func (s *Status) Problems() []warning.Problem {
	name := s.Definition.Name
	list := slices.Concat(s.stateProblem(), s.warningProblems, s.runProblems(), s.figureProblems())
	for i := range list {
		list[i].Subject = remark.Subject(name)
	}
	return warning.Merge(list, s.records.Problems(name, remark.ThisWeek, s.now, s.remedies)...)
}

// stateProblem returns why the pipeline writes no rows, or only old ones.
func (s *Status) stateProblem() []warning.Problem {
	name := s.Definition.Name
	switch s.State {
	case "suspended":
		action := fmt.Sprintf("remove the cause, and run '%s'", shellword.Gemello("pipeline", "resume").Operands(name))
		if s.AwaitsMeaning {
			action = warning.Advice(s.Cause)
		}
		return []warning.Problem{{
			Code: "pipelineSuspended", Severity: warning.Major, Message: warning.Clause("the pipeline is suspended: " + s.Cause),
			Action:  action,
			Details: slices.DeleteFunc([]string{s.Cause, s.heldBackText()}, func(text string) bool { return text == "" }),
		}}

	case "waiting":
		return []warning.Problem{{
			Code: "pipelineWaiting", Severity: warning.Major, Message: warning.Clause("the pipeline waits: " + s.Cause),
			Action: "remove the cause, after which the pipeline starts by itself", Details: []string{s.Cause},
		}}

	case "running": // in the other states, a lag is expected
		return s.lagProblem()
	}
	return nil
}

func (s *Status) lagProblem() []warning.Problem {
	var lag, partitions int64
	for i := range s.Partitions {
		p := &s.Partitions[i]
		isOld := p.Figures.Arrival != windows.Unset && p.Figures.Arrival < s.now-farAge
		if p.Lag >= farLag && isOld {
			lag += p.Lag
			partitions++
		}
	}
	if partitions == 0 {
		return nil
	}

	return []warning.Problem{{
		Code: "pipelineBehind", Severity: warning.Major, Affected: partitions, Events: lag,
		Message: fmt.Sprintf("the pipeline is %d records and more than 10 minutes behind", lag),
		Action:  fmt.Sprintf("if the lag does not shrink, find the slow stage with '%s'", shellword.Gemello("pipeline", "explain").Operands(s.Definition.Name)),
	}}
}

// runProblems returns the problems with the way in which the pipeline runs.
func (s *Status) runProblems() (list []warning.Problem) {
	if text := s.slowsText(); text != "" {
		list = append(list, warning.Problem{
			Code: "slowsOthers", Severity: warning.Minor, Details: []string{text},
			Message: "the pipeline slows the other pipelines that read its source",
			Action:  "make its query cheaper, or let it read a separate topic",
		})
	}
	return list
}

// warn adds warnings to the status, as the details of a problem. It does nothing without warnings.
func (s *Status) warn(p warning.Problem, warnings ...pipeline.Warning) {
	for _, w := range warnings {
		if !slices.Contains(s.Warnings, w) {
			s.Warnings = append(s.Warnings, w)
			p.Details = append(p.Details, w.String())
		}
	}
	if len(p.Details) > 0 {
		s.warningProblems = append(s.warningProblems, p)
	}
}

// warnOf is warn for one text, which may be empty.
func (s *Status) warnOf(p warning.Problem, text string) { s.warn(p, WithWarning(nil, text)...) }

// warnOfDefinition adds the warnings that follow from the query and the settings alone.
func (s *Status) warnOfDefinition(warnings []pipeline.Warning) {
	if len(warnings) == 0 {
		return
	}

	s.warn(warning.Problem{
		Code: "doubtfulQuery", Severity: warning.Minor, Affected: int64(len(warnings)),
		Message: warning.Clause(warnings[0].Message),
		Action:  fmt.Sprintf("correct what '%s' names", shellword.Gemello("pipeline", "show").Operands(s.Definition.Name)),
	}, warnings...)
}

// warnOfState adds the warnings about state that is lost, or has only one copy.
func (s *Status) warnOfState(found []StateProblem) {
	for _, f := range found {
		if f.LostAt.IsZero() {
			s.warnOf(unprotectedState, f.Text)
			continue
		}

		s.loss = f
		s.warnOf(warning.Problem{ // the doubts of a table with windows have the same cause and code
			Code: doubts.IncompleteRows, Severity: warning.Major,
			Message: "rows may be incomplete or missing, because retention deleted input of the pipeline",
			Action:  fmt.Sprintf("compute them from the history with '%s' or 'gemello sql'", shellword.Gemello("pipeline", "repair").Operands(s.Definition.Name)),
		}, f.Text)
	}
}

// ForgetLoss removes the warning about lost state if a repair has run since the loss. The doubts of the pipeline's
// tables then say which rows are still incomplete.
func (s *Status) ForgetLoss(hasRepairedSince func(time.Time) bool) {
	if s.loss.LostAt.IsZero() || !hasRepairedSince(s.loss.LostAt) {
		return
	}

	s.Warnings = slices.DeleteFunc(s.Warnings, func(w pipeline.Warning) bool { return w.Message == s.loss.Text })
	s.warningProblems = slices.DeleteFunc(s.warningProblems, func(p warning.Problem) bool { return p.Code == doubts.IncompleteRows })
}

// warnOfGaps adds the gaps of a course that the status still reports.
func (s *Status) warnOfGaps(course *settings.Course, now time.Time) {
	for _, gap := range course.Gaps {
		if now.Before(gap.Until) && !gap.IsDoubt() { // the repairs report the doubts
			s.warnOf(inexactRows, gap.Text)
		}
	}
}

// The problems whose warnings have all particulars.
var (
	unprotectedState = warning.Problem{
		Code: "stateUnprotected", Severity: warning.Minor,
		Message: "retention has deleted input of the pipeline's state, which is now on only one disk",
		Action:  "keep all nodes and their data directories until the node has written a snapshot",
	}
	inexactRows = warning.Problem{
		Code: "inexactRows", Severity: warning.Minor, Affected: 1,
		Message: "rows around an edit, a restore or a gain of partitions may be wrong or missing",
		Action:  "check those rows with 'gemello sql', and correct them with 'gemello pipeline repair'",
	}
	ownClock = warning.Problem{
		Code: "chainFollowsClock", Severity: warning.Major,
		Message: "rows may count in the wrong window, because the pipeline cannot follow its source's writer",
		Action:  "let exactly one pipeline write the source, and read the end of its windows with TIMESTAMP BY",
	}
	skipsCorrections = warning.Problem{
		Code: remark.CorrectionsSkipped, Severity: warning.Major,
		Message: "the pipeline misses the corrections of its source's rows",
		Action:  "add the setting repair to each pipeline of the chain that allows it",
	}
	countsRevisions = warning.Problem{
		Code: "revisionsCounted", Severity: warning.Major,
		Message: "the pipeline counts each revision of a row of its source as another row",
		Action:  "remove GRACE and accept from the source's writer, and raise its delay",
	}
	silentWriter = warning.Problem{
		Code: "waitsForWriter", Severity: warning.Minor,
		Message: "windows cannot close while the input of the source's writer is silent",
		Action:  "send a record to that input",
	}
	unmergedPartitions = warning.Problem{
		Code: "partitionsUnmerged", Severity: warning.Major,
		Message: "a group can get several rows, because the query cannot merge the partitions of its source",
		Action:  "set on_late and on_out_of_order to another action than accept",
	}
	staleReference = warning.Problem{
		Code: "referenceOutdated", Severity: warning.Major,
		Message: "reference data may be incomplete or outdated",
		Action:  "correct the records of the reference's topic",
	}
)

// ForgetRecords removes the counts of affected records for which a condition holds.
func (s *Status) ForgetRecords(isOver func(remark.Count) bool) { s.records = s.records.Without(isOver) }

// Affected explains what the pipeline has not used as it was sent in the last seven days.
func (s *Status) Affected() []string {
	return s.records.LastingLines(remark.ThisWeek, s.now, s.remedies)
}

// noteRecords gives the status the counts of its cores.
func (rn *Runner) noteRecords(s *Status, counts remark.Tally, merged bool) {
	if len(counts.Counts) == 0 {
		return
	}

	queries, _ := rn.catalog.PlanFor(&s.Definition, !merged) // its topics are known
	s.records, s.remedies = counts, pipelines.RemediesOf(&s.Definition, queries, rn.catalog.EnrichmentKeys())

	// If a new driver or sensor rule has not helped, the next message says so.
	s.ForgetRecords(func(c remark.Count) bool {
		return s.remedies.DriverHelps(c.Kind) && c.Last != 0 && c.Last.Time().Before(rn.lastChangeOfDrivers())
	})
}

// lastChangeOfDrivers returns when a device type or a sensor rule was last applied, or the zero time.
func (rn *Runner) lastChangeOfDrivers() (last time.Time) {
	for _, prefix := range []string{settings.DeviceType, settings.SensorRule} {
		values, _ := rn.Settings.WithPrefix(prefix)
		for key := range values {
			if at := rn.Settings.ChangedAt(key); at.After(last) {
				last = at
			}
		}
	}
	return last
}
