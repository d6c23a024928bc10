package cli

import (
	"bytes"
	"io"
	"slices"
	"strings"
)

const (
	columnGap = 2
	// narrowestText is the least width in which the last column of a list is still easy to read.
	narrowestText = 28
)

// fittedTable aligns columns within the width of a window, and leaves out no text. It wraps the last
// column, or else moves the widest columns to a line below each row.
type fittedTable struct {
	out     io.Writer
	columns int
	// headed says that the first row has the names of the columns, even if they are not in capitals.
	headed bool

	unfinished []byte     // the text after the last line break
	rows       [][]string // a line without a tab ends a block of rows
	err        error
}

func (t *fittedTable) Write(p []byte) (int, error) {
	t.unfinished = append(t.unfinished, p...)
	for {
		line, rest, found := bytes.Cut(t.unfinished, []byte("\n"))
		if !found {
			return len(p), t.err
		}

		t.unfinished = rest
		t.addLine(string(line))
	}
}

// Flush prints all that was written, and returns the first error.
func (t *fittedTable) Flush() error {
	if len(t.unfinished) > 0 {
		t.addLine(string(t.unfinished))
		t.unfinished = nil
	}
	t.printRows()
	return t.err
}

func (t *fittedTable) addLine(line string) {
	if strings.Contains(line, "\t") {
		t.rows = append(t.rows, strings.Split(line, "\t"))
		return
	}
	t.printRows()
	t.print(line)
}

func (t *fittedTable) print(lines string) {
	if t.err == nil {
		_, t.err = io.WriteString(t.out, Wrap(lines, t.columns, hangingIndent)+"\n")
	}
}

func (t *fittedTable) printRows() {
	if len(t.rows) == 0 {
		return
	}

	var names []string
	if first := t.rows[0]; t.headed || (len(first) > 2 && isInCapitals(first[0])) {
		names = first
	}

	widths := columnWidths(t.rows)
	moved := columnsToMove(widths, t.columns)
	for i, row := range t.rows {
		t.print(t.alignedCells(row, widths, moved))

		isHeading := i == 0 && names != nil
		if below := movedCells(row, names, moved); below != "" && !isHeading {
			t.print(hangingIndent + below)
		}
	}
	t.rows = nil
}

// alignedCells returns the cells that stay in a row. The last column wraps within its own width.
func (t *fittedTable) alignedCells(row []string, widths []int, moved []bool) string {
	var line strings.Builder
	for i, cell := range row {
		switch {
		case moved[i]:
		case i == len(widths)-1:
			indent := strings.Repeat(" ", displayWidth(line.String()))
			return strings.TrimRight(wrapLine(line.String(), cell, t.columns, indent), " ")
		default:
			line.WriteString(cell + strings.Repeat(" ", widths[i]+columnGap-displayWidth(cell)))
		}
	}
	return strings.TrimRight(line.String(), " ")
}

// movedCells returns the moved cells of a row that have a value, each after the name of its column.
func movedCells(row, names []string, moved []bool) string {
	var cells []string
	for i, cell := range row {
		if !moved[i] || cell == "" || cell == "-" {
			continue
		}

		if i < len(names) {
			name := names[i]
			if isInCapitals(name) {
				name = strings.ToLower(name)
			}
			cell = name + ": " + cell
		}
		cells = append(cells, cell)
	}
	return strings.Join(cells, "  ")
}

func isInCapitals(text string) bool {
	beginsWithCapital := text != "" && text[0] >= 'A' && text[0] <= 'Z'
	return beginsWithCapital && text == strings.ToUpper(text)
}

func columnWidths(rows [][]string) []int {
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], displayWidth(cell))
		}
	}
	return widths
}

// columnsToMove marks the widest columns until the others fit into a window. The first column says what
// a row is about, so it stays.
func columnsToMove(widths []int, window int) []bool {
	last := len(widths) - 1
	needed := -columnGap
	for _, width := range widths {
		needed += width + columnGap
	}

	moved := make([]bool, len(widths))
	if canWrapLast := needed-widths[last]+narrowestText <= window; canWrapLast {
		return moved
	}

	left := slices.Clone(widths)
	for range last {
		if needed <= window {
			break
		}

		widest := 1 + slices.Index(left[1:], slices.Max(left[1:]))
		needed -= widths[widest] + columnGap
		moved[widest], left[widest] = true, -1
	}
	return moved
}
