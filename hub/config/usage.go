package config

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/internal/printable"
)

// UsageError is a mistake of the caller's: exit code 2 and one line.
type UsageError struct {
	text  string
	cause error
}

func (e *UsageError) Error() string { return e.text }

func (e *UsageError) Unwrap() error { return e.cause }

// Usagef returns a UsageError. As with fmt.Errorf, %w wraps a cause. Wrap the error of every write,
// so that a node can tell a full disk from a mistake.
func Usagef(format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	return &UsageError{text: OneLine(err.Error()), cause: err}
}

// OneLine keeps messages on one line whatever was put into them, and spells out what a
// terminal would obey.
func OneLine(s string) string {
	return printable.Text(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == '\n' || r == '\r' || r == '\t' }), " "))
}
