package hubtext

import (
	"fmt"
	"strings"
)

// IsForReader reports whether a warning of a pipeline, after the pipeline's title, is about a certain reader of its rows.
func IsForReader(warning, reader string) bool {
	return strings.Contains(warning, fmt.Sprintf(": for the reader %q: ", reader))
}

// NeedsRestart reports whether a loss in the dry run of an edit says that only a restart can make the edit.
func NeedsRestart(loss string) bool {
	return strings.HasPrefix(loss, "the pipeline must restart: ")
}
