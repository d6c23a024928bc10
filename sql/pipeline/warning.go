package pipeline

import "fmt"

// Kinds of warnings.
const (
	QueryWarning     = "query"              // found by the compiler
	UnusedTimePolicy = "unused_time_policy" // a setting needs TIMESTAMP BY
	UnknownField     = "unknown_field"      // no recent record has a field that the query reads
	SourceWarning    = "source"             // a source is missing, or its records have the wrong keys, format, times or types
)

// Warning describes something in a pipeline that can run but is probably a mistake. The admin API sends this type.
type Warning struct {
	Kind string `json:"kind"`
	// Line and Column count from 1, and are 0 if the warning has no position in the query.
	Line   int `json:"line,omitempty"`
	Column int `json:"column,omitempty"`
	// Length is the number of characters that the warning is about, or 0 if that is not known.
	Length  int    `json:"length,omitempty"`
	Message string `json:"message"`
	// Field is the path of an unknown field.
	Field string `json:"field,omitempty"`
	// Suggestion, if there is one, can replace the Length characters at the position.
	Suggestion string `json:"suggestion,omitempty"`
}

// String returns the message after its position.
func (w Warning) String() string {
	if w.Line == 0 {
		return w.Message
	}
	return fmt.Sprintf("line %d, column %d: %s", w.Line, w.Column, w.Message)
}

// ForReader begins a writer's warning about a pipeline that reads its rows. Clients recognize the warning by this text.
func ForReader(name string) string { return fmt.Sprintf("for the reader %q: ", name) }

// Texts returns the warnings as text. The result is never nil.
func Texts(warnings []Warning) []string {
	texts := make([]string, len(warnings))
	for i, w := range warnings {
		texts[i] = w.String()
	}
	return texts
}
