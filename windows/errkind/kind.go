package errkind

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/windows"
)

// Kind says what is wrong with a query or with a value.
type Kind uint8

// The kinds of errors.
const (
	// Other is any error that clients need not tell apart, such as one of grammar.
	Other Kind = iota

	// Names.

	UnknownFunction
	UnknownTable
	UnknownColumn
	AmbiguousColumn

	// Constructs and types.

	NotSupported // valid SQL that the engine cannot run
	Grouping     // a column or a call conflicts with GROUP BY or an aggregate
	WrongOperand // a function, an operator or a clause does not take such an operand
	TypeMismatch // a condition is no boolean, or values have no common type
	CannotCast   // there is no cast between two types

	// Values.

	InvalidText     // a text is not a value of the wanted type
	InvalidTime     // the same for a date, a time or an interval
	InvalidArgument // an argument names no time zone, unit or part of a time
	NumberOutOfRange
	TimeOutOfRange
	DivisionByZero
	SeveralRows   // a subquery has several rows where one value is needed
	LimitExceeded // a value, a row or the work for a row is too large
	CannotCompute // an expression has no value for any other reason
)

// classified is an error with a kind.
type classified struct {
	error
	kind Kind
}

func (c *classified) Unwrap() error { return c.error }

// Errorf is [fmt.Errorf] for an error with a kind.
func Errorf(kind Kind, format string, args ...any) error {
	return With(kind, fmt.Errorf(format, args...))
}

// With wraps an error to give it a kind. The message stays the same.
func With(kind Kind, err error) error { return &classified{error: err, kind: kind} }

// Of returns the kind that [Errorf] or [With] has given to err or to an error that err wraps, or else [Other].
func Of(err error) Kind {
	if c, ok := errors.AsType[*classified](err); ok {
		return c.kind
	}

	if errors.Is(err, windows.ErrLongList) { // package windows imports no other package of the hub
		return LimitExceeded
	}
	return Other
}
