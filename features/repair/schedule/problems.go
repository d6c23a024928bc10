package schedule

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows/remark"
)

// Remarks returns the warnings and notes that follow from a status.
func Remarks(s *pipelineapi.RepairStatus, now time.Time) (remarks []string) {
	for _, p := range obstacles("", s, now) {
		remarks = append(remarks, p.Details...)
	}
	return append(remarks, s.Warnings...)
}

// Problems returns the problems of a pipeline that follow from the status of its repairs. Late readings are none,
// because the repairs count them.
func Problems(pipeline string, s *pipelineapi.RepairStatus, now time.Time) []warning.Problem {
	return warning.Merge(obstacles(pipeline, s, now), s.Findings...)
}

// obstacles returns what keeps repairs from running. It includes a failure of the newest request, because nobody may
// have waited for that request.
func obstacles(pipeline string, s *pipelineapi.RepairStatus, now time.Time) (list []warning.Problem) {
	add := func(code, text, action string) {
		list = append(list, warning.Problem{
			Code: code, Subject: remark.Subject(pipeline), Severity: warning.Major,
			Message: warning.Clause(text), Action: action, Details: []string{text},
		})
	}

	if s.Problem != "" {
		add("repairsDelayed", "repairs are delayed: "+s.Problem, "remove the cause, after which the repairs go on by themselves")
	}
	if newest := newestRequest(s, now); newest.State == pipelineapi.RepairFailed {
		add("repairFailed", "the last requested repair has failed: "+newest.Cause, fmt.Sprintf("run '%s' again", shellword.Gemello("pipeline", "repair").Operands(pipeline)))
	}
	return list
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
