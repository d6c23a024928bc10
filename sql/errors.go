package sql

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/windows"
)

// Pos is a place in the text of a query. Line and Column count from 1; Column
// counts characters.
type Pos struct{ Line, Column int }

// Error says where a text is not a query that can run, and why.
type Error struct {
	Line, Column int
	Msg          string
	// Expected says what may stand there or what to do; it may be empty.
	Expected string
}

// Error formats as one line: "line L, column C: …; expected …".
func (e *Error) Error() string {
	if e.Expected == "" {
		return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Msg)
	}
	return fmt.Sprintf("line %d, column %d: %s; expected %s", e.Line, e.Column, e.Msg, e.Expected)
}

// Warning describes something in a script that is valid but probably a mistake.
type Warning struct {
	Pos
	Msg string
}

// String formats the warning as Error formats an error.
func (w Warning) String() string { return errorAt(w.Pos, "", "%s", w.Msg).Error() }

func errorAt(p Pos, expected, format string, args ...any) *Error {
	return &Error{Line: p.Line, Column: p.Column, Msg: fmt.Sprintf(format, args...), Expected: expected}
}

// unsupported refuses a construct of the dialect by its name, and says what to write instead.
func unsupported(p Pos, what, instead string) *Error {
	return errorAt(p, "", "not supported yet: %s; %s", what, instead)
}

// RowError says which expression failed for a row, on which value and why.
type RowError struct {
	// Expr is the text of the expression.
	Expr string
	// Value is the value that it failed on. It may alias the record.
	Value  windows.Value
	Reason string
}

func (e *RowError) Error() string { return e.Expr + ": " + e.Reason }

// SplitErrors returns the separate errors in the error of compiling a query: an [*Error] for each
// mistake in the text.
func SplitErrors(err error) []error {
	if err == nil {
		return nil
	}
	if _, ok := err.(*Error); ok { //nolint:errorlint // wrapped errors are handled below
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
	var one *Error
	if errors.As(err, &several) || errors.As(err, &one) {
		return SplitErrors(errors.Unwrap(err)) // the wrapper only names the pipeline
	}
	return []error{err}
}
