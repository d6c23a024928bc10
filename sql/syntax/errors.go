package syntax

import (
	"fmt"
	"strconv"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows/errkind"
)

// Pos is a place in the text of a query. Line and Column count from 1; Column
// counts characters.
type Pos struct{ Line, Column int }

// Before reports whether a place comes earlier in the text than another.
func (p Pos) Before(o Pos) bool { return p.Line < o.Line || p.Line == o.Line && p.Column < o.Column }

func (p Pos) After(o Pos) bool { return p.Line > o.Line || p.Line == o.Line && p.Column > o.Column }

// Error says where a text is not a query that can run, and why.
type Error struct {
	Line, Column int
	Msg          string
	// Expected says what may stand there or what to do; it may be empty.
	Expected string
	// Kind classifies the error for callers, which must not read Msg.
	Kind errkind.Kind
}

// Error formats as one line: "line L, column C: …; expected …".
func (e *Error) Error() string {
	if e.Expected == "" {
		return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Msg)
	}
	return fmt.Sprintf("line %d, column %d: %s; expected %s", e.Line, e.Column, e.Msg, e.Expected)
}

// Warning describes something in a script that is valid but probably a mistake.
type Warning = warning.Positioned

// WarningAt returns a warning about a place in a script.
func WarningAt(p Pos, message string) Warning {
	return Warning{Kind: warning.QueryKind, Line: p.Line, Column: p.Column, Message: message}
}

// ErrorAt returns an error of the kind [errkind.Other], which the PostgreSQL port reports as a syntax error.
func ErrorAt(p Pos, expected, format string, args ...any) *Error {
	return ErrorOf(errkind.Other, p, expected, format, args...)
}

// ErrorOf returns an error of a kind.
func ErrorOf(kind errkind.Kind, p Pos, expected, format string, args ...any) *Error {
	return &Error{Line: p.Line, Column: p.Column, Msg: fmt.Sprintf(format, args...), Expected: expected, Kind: kind}
}

// Unsupported refuses a construct of the dialect by its name, and says what to write instead.
func Unsupported(p Pos, what, instead string) *Error {
	return ErrorOf(errkind.NotSupported, p, "", "not supported yet: %s; %s", what, instead)
}

func CheckArgs(x *Call, name string, least, most int) error {
	n := len(x.Args)
	switch {
	case n >= least && (most < 0 || n <= most):
		return nil
	case least == most:
		return ErrorAt(x.Pos, plural.Count(least, "argument"), "%s is called with %s", name, plural.Count(n, "argument"))
	case most < 0:
		return ErrorAt(x.Pos, "at least "+plural.Count(least, "argument"), "%s is called with %s", name, plural.Count(n, "argument"))
	}
	return ErrorAt(x.Pos, strconv.Itoa(least)+" to "+plural.Count(most, "argument"), "%s is called with %s", name, plural.Count(n, "argument"))
}
