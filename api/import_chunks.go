package api

import (
	"bytes"
	"fmt"
	"io"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/textfile"
)

const (
	// importChunk lines are imported at once: enough for the lanes to stay full, few
	// enough that a run that is cut short repeats little.
	importChunk = 4000
	// importChunkBytes bounds the same in bytes.
	importChunkBytes = 8 << 20
)

// ImportChunks cuts a file of import records into pieces, which are imported one after the
// other: a later piece may hold the same device again. Lines that are left out have an
// empty one in their place, so that an import counts as the file does.
type ImportChunks struct {
	// Want says which lines are wanted; nil: all.
	Want  func(line int) bool
	lines *textfile.Lines
	next  int
	chunk ImportChunk
	text  bytes.Buffer
}

// ImportChunk is a piece of a file. It is good until the next one is read.
type ImportChunk struct {
	First int    // number of its first line
	Next  int    // number of the line after its last
	Text  []byte // of its lines, which end with LF
	// Faults are lines that can't be read as text; empty ones stand in their place.
	Faults []LineFault
}

// LineFault says what is wrong with a line.
type LineFault struct {
	Line int
	Err  error
}

// Refused is the fault as an import reports it.
func (f LineFault) Refused() RefusedLine {
	return RefusedBy(f.Line, fmt.Errorf("%w: %w", device.ErrFormat, f.Err))
}

// RefusedBy is a line that was refused with an error.
func RefusedBy(line int, err error) RefusedLine {
	f := rest.Classify(err)
	return RefusedLine{Line: line, Status: f.Status, Number: f.Number, Code: f.Name, Message: f.Message(err)}
}

// NewImportChunks cuts what in has from a line on, counted from 1.
func NewImportChunks(in io.Reader, from int) *ImportChunks {
	return &ImportChunks{lines: textfile.NewLines(in, MaxImportLine-1), next: from} // the end of a line counts
}

// Next reads the next piece and reports whether there is one.
func (c *ImportChunks) Next() bool {
	c.chunk = ImportChunk{First: c.next, Next: c.next, Faults: c.chunk.Faults[:0]}
	c.text.Reset()
	for wanted := 0; wanted < importChunk && c.text.Len() < importChunkBytes && c.lines.Next(); {
		number := c.lines.Number()
		if number < c.next {
			continue
		}
		c.chunk.Next = number + 1
		if c.Want == nil || c.Want(number) {
			line, err := c.lines.Line()
			if err != nil {
				c.chunk.Faults = append(c.chunk.Faults, LineFault{number, err})
			}
			c.text.Write(line)
			wanted++
		}
		c.text.WriteByte('\n')
	}
	c.chunk.Text, c.next = c.text.Bytes(), c.chunk.Next
	return c.chunk.Next > c.chunk.First
}

// Chunk returns what Next has read.
func (c *ImportChunks) Chunk() *ImportChunk { return &c.chunk }

// Err is why there were no more lines; nil: all are read.
func (c *ImportChunks) Err() error { return c.lines.Err() }
