package schedule

import (
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Status describes the ledger. Later changes of the ledger do not affect the result.
func (l *Ledger) Status(pipeline string, closed windows.Tick, problem string, now time.Time) *pipelineapi.RepairStatus {
	s := &pipelineapi.RepairStatus{
		Problem: problem,
		Repairs: l.Repairs,
		Newest:  l.Newest,
		Devices: l.namedSenders(now),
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
		s.Requests = append(s.Requests, r.shown(pipeline, problem, now))
	}

	result := l.Result
	result.Kept = l.keptWindows()
	s.RepairResult = result.shownWith(pipeline, l.Findings.tally(now).Without(s.HasCured), now)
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

func (r *Request) shown(pipeline, problem string, now time.Time) pipelineapi.Repair {
	shown := pipelineapi.Repair{
		ID: r.ID, RepairRequest: r.RepairRequest, Created: r.Created,
		State: r.State, Cause: r.Cause, Percent: r.percent(),
		RepairResult: r.shownWith(pipeline, r.Findings.tally(now), now), OpenFrom: r.OpenFrom,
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

func (r *Result) shownWith(pipeline string, findings remark.Tally, now time.Time) pipelineapi.RepairResult {
	const prefix = "during a repair, at least "
	remedies := remark.Remedies{Repairing: true}

	shown := pipelineapi.RepairResult{
		Added: r.Added, Changed: r.Changed, Withdrawn: r.Withdrawn, Unchanged: r.Unchanged,
		Incomplete: r.Incomplete, Emptied: r.Emptied,
		Warnings: findings.LastingLines(prefix, windows.TickOf(now), remedies),
		Findings: findings.Problems(pipeline, prefix, windows.TickOf(now), remedies),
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
