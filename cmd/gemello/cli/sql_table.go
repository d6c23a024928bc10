package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/gemello/gemello/sinks/rows"
)

// A table is aligned in blocks of at most this size, so that a result of any size can be printed.
const (
	tableRows    = 5000
	tableBytes   = 8 << 20
	tableColumns = 200 // a block ends after the row that exceeds this number
)

// resultTable prints the rows of a query as a table. Each block of rows begins with the names of its
// columns, because the rows of SELECT * can have different members.
type resultTable struct {
	out     io.Writer
	scanner rows.Scanner
	printed bool

	// The current block. A row has no cells for the columns that later rows have added.
	columns []string
	cells   [][]string
	bytes   int
}

// add takes a row, which is a JSON object.
func (t *resultTable) add(line []byte) error {
	members, err := t.scanner.Scan(line, rows.Sender{})
	if err != nil {
		return fmt.Errorf("cannot show a row of the result as a table: %w; use --format jsonl", err)
	}
	row := make([]string, len(t.columns))
	for i := range members {
		m := &members[i]
		column := i
		if i >= len(t.columns) || t.columns[i] != string(m.Name) {
			column = slices.Index(t.columns, string(m.Name))
		}
		if column < 0 {
			column, t.columns, row = len(t.columns), append(t.columns, string(m.Name)), append(row, "")
		}
		if row[column] = string(m.JSON); m.Kind == rows.String {
			row[column] = string(m.Text)
		}
	}
	t.cells, t.bytes = append(t.cells, row), t.bytes+len(line)
	if len(t.cells) < tableRows && t.bytes < tableBytes && len(t.columns) <= tableColumns {
		return nil
	}
	return t.flush()
}

func (t *resultTable) flush() error {
	out := NewBuffer(t.out)
	aligned := newTable(out, true)
	if t.printed {
		aligned.Printf("\n")
	}
	for _, row := range slices.Insert(t.cells, 0, t.columns) {
		for i := range t.columns {
			cell, format := "", "%s\t"
			if i < len(row) {
				cell = row[i]
			}
			if i == len(t.columns)-1 {
				format = "%s\n"
			}
			aligned.Printf(format, cell)
		}
	}
	*t = resultTable{out: t.out, printed: true}
	if err := aligned.Flush(); err != nil {
		return err
	}
	return out.Flush()
}

// finish prints the last block. A result without rows has only the column names from the summary.
func (t *resultTable) finish(summary json.RawMessage) error {
	switch {
	case len(t.cells) > 0:
	case t.printed:
		return nil
	default:
		var s struct{ Columns []string }
		if err := json.Unmarshal(summary, &s); err != nil {
			return fmt.Errorf("cannot decode the summary of the query: %w", err)
		}
		t.columns = s.Columns
	}
	return t.flush()
}

// FormatTable is the format of gemello sql that the command makes from JSON lines.
const FormatTable = "table"
