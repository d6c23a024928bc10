//go:build lives

package lives

import (
	"fmt"
	"slices"
)

// dismiss hides the worst problem. The model learns nothing, because the rules hold as before: a query still warns.
type dismiss struct{}

func (dismiss) pick(*dice) []action { return []action{dismiss{}} }

func (dismiss) do(l *life) {
	l.endTrouble()
	before := l.listProblems()
	if len(before.Problems) == 0 {
		return
	}

	// The problem may end by itself at any moment.
	worst := before.Problems[0]
	if _, refusal := l.try(gemello("problems", "dismiss", worst.ID)); refusal != nil {
		return
	}

	if slices.Contains(l.listProblems().Problems, worst) {
		l.find(finding{Rule: quiet, Table: worst.Subject, Place: "problems", Text: fmt.Sprintf("a dismissed problem is still listed: %+v", worst)})
	}
}

// listedProblem is a problem of gemello problems.
type listedProblem struct {
	ID, Code, Subject, Severity, Message, Action string
	Affected, Events                             int64
}

func (l *life) listProblems() (list struct{ Problems, Dismissed []listedProblem }) {
	l.ask(gemello("problems"), &list)
	return list
}
