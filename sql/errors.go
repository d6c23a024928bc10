package sql

import (
	"errors"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// RowError says which expression failed for a row, on which value and why.
type RowError struct {
	// Expr is the text of the expression.
	Expr string
	// Value is the value that it failed on. It may alias the record.
	Value  windows.Value
	Reason string
}

func (e *RowError) Error() string { return e.Expr + ": " + e.Reason }

// SplitErrors returns the separate errors in the error of compiling a query: an [*syntax.Error] for each
// mistake in the text.
func SplitErrors(err error) []error {
	if err == nil {
		return nil
	}
	if _, ok := err.(*syntax.Error); ok { //nolint:errorlint // wrapped errors are handled below
		return []error{err}
	}
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		var all []error
		for _, e := range several.Unwrap() {
			all = append(all, SplitErrors(e)...)
		}
		return all
	}
	var several interface{ Unwrap() []error }
	var one *syntax.Error
	if errors.As(err, &several) || errors.As(err, &one) {
		return SplitErrors(errors.Unwrap(err)) // the wrapper only names the pipeline
	}
	return []error{err}
}
