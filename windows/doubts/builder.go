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
	newest map[string]int // by device, its last entry in recent
}

// Add adds some windows. It copies the device, which may point into a record.
func (b *Builder) Add(device string, ends windows.Span, doubt Doubt) {
	if b.extend(device, ends, doubt) {
		return
	}

	if b.newest == nil {
		b.newest = map[string]int{}
	}
	device = strings.Clone(device)
	b.newest[device] = len(b.recent)
	b.recent = append(b.recent, Entry{Device: device, Ends: ends, Doubt: doubt})
	if len(b.recent) >= 4*MaxEntries {
		b.Set()
	}
}

// extend adds windows that directly follow the device's last entry, and reports whether they do. A repair adds each
// device's rows window by window, so most calls need no entry.
func (b *Builder) extend(device string, ends windows.Span, doubt Doubt) bool {
	i, known := b.newest[device]
	if !known || b.Grid == nil {
		return false
	}

	last := &b.recent[i]
	follows := ends.After >= last.Ends.Until && ends.Has(b.Grid.NextEnd(last.Ends.Last()))
	if !follows || last.Doubt != doubt {
		return false
	}

	last.Ends.Until = ends.Until
	return true
}

// Set returns the windows so far.
func (b *Builder) Set() Set {
	b.set = b.set.With(b.Grid, b.recent...)
	b.recent = b.recent[:0]
	clear(b.newest)
	return b.set
}
