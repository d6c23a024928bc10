package cases

import (
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

// Findings lists what is wrong with a query by the error of compiling it, which may hold
// several. Each message includes what was expected.
func Findings(err error) (all []pipeline.Mistake) {
	for _, e := range sql.SplitErrors(err) {
		at, ok := e.(*syntax.Error) //nolint:errorlint // SplitErrors has unwrapped the error
		if !ok {
			all = append(all, pipeline.Mistake{Message: e.Error()})
			continue
		}
		text := at.Msg
		if at.Expected != "" {
			text += "; expected " + at.Expected
		}
		all = append(all, pipeline.Mistake{Line: at.Line, Column: at.Column, Message: text})
	}
	return all
}
