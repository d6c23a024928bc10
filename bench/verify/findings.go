package verify

import (
	"fmt"
	"io"
)

// Findings describe the first few faults of each kind that a test has found, as sentences.
// The verdict of each test embeds them.
type Findings []string

// Note adds a fault to the count of its kind, and describes the first three faults of that kind.
func (f *Findings) Note(count *int, format string, args ...any) {
	f.noteUpTo(3, count, format, args...)
}

func (f *Findings) noteUpTo(limit int, count *int, format string, args ...any) {
	if *count++; *count <= limit {
		*f = append(*f, fmt.Sprintf(format, args...))
	}
}

// PrintFindings writes each finding on an indented line.
func (f *Findings) PrintFindings(w io.Writer) {
	for _, finding := range *f {
		fmt.Fprintf(w, "  %s\n", finding)
	}
}

// ResultWord returns the word with which the summary of a test begins.
func ResultWord(passed bool) string {
	if passed {
		return "PASSED"
	}
	return "FAILED"
}
