package cases

import (
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// Finding is one thing that keeps a query from running.
type Finding struct {
	Line    int    `json:"line,omitempty"` // from 1; 0: of no place in the text
	Column  int    `json:"column,omitempty"`
	Message string `json:"message"`
}

// Findings lists what is wrong with a query by the error of compiling it, which may hold
// several.
func Findings(err error) (all []Finding) {
	for _, e := range sql.SplitErrors(err) {
		at, ok := e.(*syntax.Error) //nolint:errorlint // SplitErrors has unwrapped the error
		if !ok {
			all = append(all, Finding{Message: e.Error()})
			continue
		}
		text := at.Msg
		if at.Expected != "" {
			text += "; expected " + at.Expected
		}
		all = append(all, Finding{at.Line, at.Column, text})
	}
	return all
}
