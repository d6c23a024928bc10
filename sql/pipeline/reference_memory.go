package pipeline

import (
	"strings"

	"github.com/gemello/gemello/internal/jsonscan"
)

// valueMemory is about how many bytes a loaded value takes beside its text.
const valueMemory = 64

// Memory estimates the bytes that the rows take in a running pipeline.
func (r Rows) Memory() int64 {
	total := int64(len(r))
	for row := range strings.Lines(string(r)) {
		values, _ := jsonscan.Measure([]byte(row))
		total += int64(values) * valueMemory
	}
	return total
}
