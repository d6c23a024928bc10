package sql

import (
	"cmp"
	"errors"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// RowError says which expression failed for a row, on which value and why.
type RowError struct {
	// Expr is the text of the expression.
	Expr string
	// Value is the value that it failed on. It may alias the record.
	Value  windows.Value
	Reason string
	// Kind classifies the error for callers, which must not read Reason.
	Kind errkind.Kind
}

func (e *RowError) Error() string { return e.Expr + ": " + e.Reason }

// CannotCompute returns the error of a query that fails because an expression has no value. cause is the
// kind of the expression's error, and text names the expression and the reason.
func CannotCompute(at syntax.Pos, cause errkind.Kind, text string) error {
	return syntax.ErrorOf(cmp.Or(cause, errkind.CannotCompute), at, "", "cannot compute %s", text)
}

// invalidValueKind classifies the error that a value cannot be read as a type.
func invalidValueKind(t syntax.Type) errkind.Kind {
	if t.IsArray() {
		t = t.Element()
	}

	if isTemporal(t) {
		return errkind.InvalidTime
	}
	return errkind.InvalidText
}

// wrongTypeKind classifies the error that an expression lacks the type that its place needs.
func wrongTypeKind(needed syntax.Type) errkind.Kind {
	if needed.IsArray() {
		needed = needed.Element()
	}

	if needed == syntax.TypeBoolean {
		return errkind.TypeMismatch
	}
	return errkind.WrongOperand
}

// outOfRange returns the kind and the reason of an overflow.
func outOfRange(t syntax.Type) (kind errkind.Kind, reason string) {
	if isTemporal(t) {
		return errkind.TimeOutOfRange, "the time is out of range"
	}
	return errkind.NumberOutOfRange, "the result is out of range for its type"
}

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
