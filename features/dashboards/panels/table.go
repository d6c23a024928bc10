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
	"github.com/gemello/gemello/windows"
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
	notes   notes

	// The following fields are nil for a device query. The last two are also nil unless the rows have periods.
	query   *compiled
	labeler *labeler
	periods *labels
}

func newTable(columns []string) *table {
	shown := slices.DeleteFunc(append([]string{}, columns...), func(name string) bool { return name == missingColumn })
	return &table{columns: shown, rows: []json.RawMessage{}}
}

func (t *table) noted() *notes { return &t.notes }

func (t *table) limit() int { return maxRows }

func (t *table) add(row []byte) error {
	values, states := query.CutPresent(row)
	t.bytes += max(len(values), len(states)/statesPerValue)
	if t.bytes > maxRowBytes {
		return nil
	}
	members, err := split(&t.scanner, values)
	lacks, hasNumber := false, false
	for i := range members {
		name := string(members[i].Name)
		if name == missingColumn {
			lacks = lacksMeters(&members[i])
			continue
		}
		hasNumber = hasNumber || members[i].Kind == rows.Number
		if len(t.columns) < maxColumns && !slices.Contains(t.columns, name) {
			t.columns = append(t.columns, name)
		}
	}
	if lacks && hasNumber { // a dash needs no mark
		t.notes.incomplete(windows.Span{})
	}
	t.rows = append(t.rows, bytes.Clone(row))
	return err
}

// label notes the period of each row. l may be nil.
func (t *table) label(l *labeler) {
	if l == nil {
		return
	}

	t.labeler = l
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
	t.notes = n
	t.noteLimits(more)
	return results.Outcome{JSON: t.encode()}
}

// noteLimits notes a cut. more says that the query has more rows than the limit.
func (t *table) noteLimits(more bool) {
	switch n := &t.notes; {
	case t.bytes > maxRowBytes:
		n.cut("the panel shows only the first %d rows, because its limit is %d KiB; select fewer columns", len(t.rows), maxRowBytes>>10)
	case more:
		n.cut("the panel shows only the first %d rows; choose a shorter range, longer periods or a filter", maxRows)
	}
}

func (t *table) encode() []byte {
	return rest.Marshal(struct {
		Columns []string          `json:"columns"`
		Rows    []json.RawMessage `json:"rows"`
		Periods *labels           `json:"periods,omitempty"`
		notes
	}{t.columns, t.rows, t.periods, t.notes})
}

func split(s *rows.Scanner, row []byte) ([]rows.Member, error) {
	members, err := s.Scan(row, rows.Sender{})
	if err != nil {
		return nil, fmt.Errorf("cannot split a row of the result into columns: %w; select its fields by name%.0w", err, rest.ErrSQL)
	}
	return members, nil
}
