package doubts

import (
	"strings"

	"github.com/gemello/gemello/windows"
)

// Builder makes a [Set] of any number of rows, in limited memory.
type Builder struct {
	Grid Grid

	set    Set
	recent []Entry
}

// Add adds some windows. It copies the device, which may point into a record.
func (b *Builder) Add(device string, ends windows.Span, doubt Doubt) {
	b.recent = append(b.recent, Entry{Device: strings.Clone(device), Ends: ends, Doubt: doubt})
	if len(b.recent) >= 4*MaxEntries {
		b.Set()
	}
}

// Set returns the windows so far.
func (b *Builder) Set() Set {
	b.set = b.set.With(b.Grid, b.recent...)
	b.recent = b.recent[:0]
	return b.set
}
