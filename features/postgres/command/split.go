package command

import (
	"iter"

	"github.com/gemello/gemello/sql/syntax"
)

// Split returns each statement of a text with its offset in bytes. It leaves out empty statements, and the
// comments around each statement.
func Split(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		start, end := -1, 0
		for t := range syntax.PostgresLexemes(text) {
			switch {
			case !t.Is(";"):
				end = t.End()
				if start < 0 {
					start = t.Start
				}
			case start >= 0:
				if !yield(start, text[start:end]) {
					return
				}
				start = -1
			}
		}
		if start >= 0 {
			yield(start, text[start:end])
		}
	}
}
