package encode

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql/jsontext"
)

// ErrColumns means that a row has a value which the columns of the file cannot hold.
var ErrColumns = errors.New("the output file has no suitable column")

// table puts the members of rows into fixed columns.
type table struct {
	index    index // without rows.OtherColumn
	hasOther bool  // rows.OtherColumn follows the columns of the index
	columns  []rows.Column
	typed    bool // a column holds only values of its type
	cells    []*rows.Value
	other    rows.Value
}

func newTable(f Format, columns []rows.Column) *table {
	t := &table{index: newIndex(), columns: columns, typed: f == Parquet, cells: make([]*rows.Value, len(columns))}
	for _, c := range columns {
		if c.Name == rows.OtherColumn {
			t.hasOther = true
		} else if column := t.index.add(c.Name); f == Parquet {
			t.index.ignoreCase(column)
		}
	}
	return t
}

// arrange returns the value of each column, with nil for null. The result is valid until the next
// call.
func (t *table) arrange(row []rows.Member) ([]*rows.Value, error) {
	clear(t.cells)
	other := t.other.JSON[:0]
	for i, column := range t.index.place(row) {
		m := &row[i]
		switch {
		case column >= 0 && m.Kind == rows.Null:
			t.cells[column] = nil
		case m.Kind == rows.Null && t.typed: // see WithoutUntyped
		case column >= 0 && (!t.typed || !t.hasOther || m.Fits(t.columns[column].Type)):
			t.cells[column] = &m.Value
		case t.hasOther:
			other = append(jsontext.AppendString(append(other, ','), m.Name), ':')
			other = appendJSON(other, &m.Value)
		default:
			return nil, fmt.Errorf("%w for the member %.80q", ErrColumns, m.Name)
		}
	}
	if len(other) > 0 {
		other[0] = '{'
		other = append(other, '}')
		t.other = rows.Value{Kind: rows.Nested, JSON: other, Text: other}
		t.cells[len(t.cells)-1] = &t.other
	}
	return t.cells, nil
}
