package schedule

import (
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/windows"
)

// Status describes the ledger. Later changes of the ledger do not affect the result.
func (l *Ledger) Status(closed windows.Tick, problem string, now time.Time) *pipelineapi.RepairStatus {
	result := l.Result
	result.Kept = l.keptWindows()
	s := &pipelineapi.RepairStatus{
		Problem:      problem,
		Repairs:      l.Repairs,
		Newest:       l.Newest,
		RepairResult: result.shownWith(l.Findings.warnings(now)),
		Devices:      l.namedSenders(now),
	}

	s.Due = len(l.Round)
	for _, e := range l.Pending {
		if e.Ends.First() <= closed {
			s.Due++
		} else {
			s.Open++
		}
	}
	if l.Rest != nil {
		s.Open++
	}

	for _, r := range l.Requests {
		s.Requests = append(s.Requests, r.shown(problem, now))
	}
	return s
}

// keptWindows returns the doubtful windows that repairs have kept, with one report for each obstacle.
func (l *Ledger) keptWindows() (kept []Report) {
	for _, t := range l.Tables {
		for _, e := range t.Entries {
			if e.IsOpen() && e.Obstacle.Code != "" {
				kept = withReport(kept, Report{Reason: e.Obstacle, Ends: e.Ends, At: e.Since.Time().UTC()})
			}
		}
	}
	return kept
}

func (r *Request) shown(problem string, now time.Time) pipelineapi.Repair {
	shown := pipelineapi.Repair{
		ID: r.ID, RepairRequest: r.RepairRequest, Created: r.Created,
		State: r.State, Cause: r.Cause, Percent: r.percent(),
		RepairResult: r.shownWith(r.Findings.warnings(now)), OpenFrom: r.OpenFrom,
		Chain: r.Chain, Accepted: r.Accepted, Totals: r.Totals,
	}
	if r.State == pipelineapi.RepairRunning {
		shown.Cause = problem
	}
	return shown
}

func (r *Request) percent() int {
	if r.State == pipelineapi.RepairDone {
		return 100
	}

	from := windows.TickOf(r.From)
	passed := r.Left.After - from
	whole := max(windows.TickOf(r.To)-from, 1)
	return int(min(99, max(100*float64(passed)/float64(whole), 0)))
}

func (r *Result) shownWith(warnings []string) pipelineapi.RepairResult {
	shown := pipelineapi.RepairResult{
		Added: r.Added, Changed: r.Changed, Withdrawn: r.Withdrawn, Unchanged: r.Unchanged,
		Incomplete: r.Incomplete, Emptied: r.Emptied, Warnings: warnings,
	}
	for _, k := range r.Kept {
		shown.Kept = append(shown.Kept, k.shown())
	}
	return shown
}

func (k *Report) shown() pipelineapi.KeptRows {
	return pipelineapi.KeptRows{
		Reason: shortened(k.Reason.Text()), Code: string(k.Reason.Code),
		From: k.Ends.First().Time(), To: k.Ends.Last().Time(), Rows: k.Rows, At: k.At,
	}
}

// Remarks returns the warnings that follow from a status. They include a failure of the newest request,
// because nobody may have waited for that request.
func Remarks(s *pipelineapi.RepairStatus, now time.Time) (remarks []string) {
	if s.Problem != "" {
		remarks = append(remarks, "repairs are delayed: "+s.Problem)
	}
	if len(s.Devices) > 0 {
		remarks = append(remarks, "late readings of "+strings.Join(s.Devices, ", ")+" keep causing repairs; check the clock of each device, or raise delay")
	}

	newest := newestRequest(s, now)
	if newest.State == pipelineapi.RepairFailed {
		remarks = append(remarks, "the last requested repair has failed: "+newest.Cause)
	}

	return append(remarks, s.Warnings...)
}

// newestRequest returns the newest recent request that is no dry run, or the zero value.
func newestRequest(s *pipelineapi.RepairStatus, now time.Time) pipelineapi.Repair {
	for _, r := range slices.Backward(s.Requests) {
		if !r.DryRun && now.Sub(r.Created) <= findingLife {
			return r
		}
	}
	return pipelineapi.Repair{}
}
