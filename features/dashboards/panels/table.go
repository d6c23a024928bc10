package panels

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/sinks/rows"
)

// The limits of a table, a bar chart or a number.
const (
	maxRows     = 1000
	maxRowBytes = 256 << 10 // of all rows
	maxColumns  = 100       // that SELECT * adds; the rows keep all of their members
	// statesPerValue is how many bytes the states of a row's latest values may have for each byte of the
	// row, before they count against maxRowBytes.
	statesPerValue = 4
)

// table collects rows as they are.
type table struct {
	columns []string
	rows    []json.RawMessage
	bytes   int
	scanner rows.Scanner
	periods *labels // may be nil
}

func newTable(columns []string) *table {
	return &table{columns: append([]string{}, columns...), rows: []json.RawMessage{}}
}

func (t *table) limit() int { return maxRows }

func (t *table) add(row []byte) error {
	values, states := query.CutPresent(row)
	t.bytes += max(len(values), len(states)/statesPerValue)
	if t.bytes > maxRowBytes {
		return nil
	}
	members, err := split(&t.scanner, values)
	for i := range members {
		if name := string(members[i].Name); len(t.columns) < maxColumns && !slices.Contains(t.columns, name) {
			t.columns = append(t.columns, name)
		}
	}
	t.rows = append(t.rows, bytes.Clone(row))
	return err
}

// label notes the period of each row. l may be nil.
func (t *table) label(l *labeler) {
	if l == nil {
		return
	}

	t.periods = &labels{Column: l.column, Bounds: make([]*[2]int64, len(t.rows))}
	for i, row := range t.rows {
		members, _ := split(&t.scanner, row) // add has checked the row
		for _, m := range members {
			if at, ok := m.Time(); ok && string(m.Name) == l.column {
				t.periods.Bounds[i] = l.boundsAt(at.UnixMilli())
			}
		}
	}
}

func (t *table) finish(n notes, more bool) results.Outcome {
	switch {
	case t.bytes > maxRowBytes:
		n.cut("the panel shows only the first %d rows, because its limit is %d KiB; select fewer columns", len(t.rows), maxRowBytes>>10)
	case more:
		n.cut("the panel shows only the first %d rows; use TOP with ORDER BY to choose the rows", maxRows)
	}
	return results.Outcome{JSON: rest.Marshal(struct {
		Columns []string          `json:"columns"`
		Rows    []json.RawMessage `json:"rows"`
		Periods *labels           `json:"periods,omitempty"`
		notes
	}{t.columns, t.rows, t.periods, n})}
}

func split(s *rows.Scanner, row []byte) ([]rows.Member, error) {
	members, err := s.Scan(row, rows.Sender{})
	if err != nil {
		return nil, fmt.Errorf("cannot split a row of the result into columns: %w; select its fields by name%.0w", err, rest.ErrSQL)
	}
	return members, nil
}
