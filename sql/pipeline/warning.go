package pipeline

import (
	"fmt"

	"github.com/gemello/gemello/internal/warning"
)

// Kinds of warnings.
const (
	QueryWarning     = warning.QueryKind    // found by the compiler
	UnusedTimePolicy = "unused_time_policy" // a setting needs TIMESTAMP BY
	UnknownField     = "unknown_field"      // no recent record has a field that the query reads
	SourceWarning    = "source"             // a source is missing, or its records have the wrong keys, format, times or types
)

// Warning describes something in a pipeline that can run but is probably a mistake.
type Warning = warning.Positioned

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
