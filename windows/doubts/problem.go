package doubts

import (
	"fmt"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows/remark"
)

// Problem returns the problem of a pipeline with some reported entries of its table. It is about the most urgent
// doubt, and its details have the others. Windows that only await their repair are no problem, so Problem reports
// false if there are no others.
func (t *Table) Problem(pipeline string, reported Set) (warning.Problem, bool) {
	wrong := reported.Where(func(e Entry) bool { return e.State != Pending })
	w, found := t.Warning(wrong)
	if !found {
		return warning.Problem{}, false
	}

	d := t.byDoubt(wrong)[0].worst()
	cause := Doubt{State: d.State, Cause: d.Cause, Pipeline: d.Pipeline} // an obstacle would make the sentence too long
	return warning.Problem{
		Code: w.Code, Subject: remark.Subject(pipeline), Severity: warning.Major, Affected: int64(len(wrong)),
		Message: warning.Clause(fmt.Sprintf("rows of %s %s, because %s", t.Topic, d.State.predicate(), t.Reason(cause))),
		Action:  d.Advice(), Details: []string{w.Message},
	}, true
}
