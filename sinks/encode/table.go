package encode

import (
	"fmt"

	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/windows/sql"
)

// index finds the column of a member. Consecutive rows usually have the same members in the same
// order, so it first tries the column that the same position had in the previous row.
type index struct {
	names  []string
	byName map[string]int
	recent [rows.MaxColumns]int
}

func (x *index) add(name string) int {
	if x.byName == nil {
		x.byName = map[string]int{}
	}
	x.byName[name] = len(x.names)
	x.names = append(x.names, name)
	return len(x.names) - 1
}

// find returns the column of the member at a position of its row, or -1.
func (x *index) find(position int, name []byte) int {
	recent := &x.recent[position%len(x.recent)]
	if *recent < len(x.names) && x.names[*recent] == string(name) {
		return *recent
	}
	column, ok := x.byName[string(name)]
	if !ok {
		return -1
	}
	*recent = column
	return column
}

// table puts the members of rows into fixed columns.
type table struct {
	index    index // without rows.OtherColumn
	hasOther bool  // rows.OtherColumn follows the columns of the index
	cells    []*rows.Value
	other    rows.Value
}

func newTable(columns []rows.Column) *table {
	t := &table{cells: make([]*rows.Value, len(columns))}
	for _, c := range columns {
		if c.Name == rows.OtherColumn {
			t.hasOther = true
		} else {
			t.index.add(c.Name)
		}
	}
	return t
}

// arrange returns the value of each column, with nil for null. The result is valid until the next
// call.
func (t *table) arrange(row []rows.Member) ([]*rows.Value, error) {
	clear(t.cells)
	other := t.other.JSON[:0]
	for i := range row {
		m := &row[i]
		switch column := t.index.find(i, m.Name); {
		case column >= 0 && m.Kind == rows.Null:
			t.cells[column] = nil
		case column >= 0:
			t.cells[column] = &m.Value
		case t.hasOther:
			other = append(sql.AppendString(append(other, ','), m.Name), ':')
			other = appendJSON(other, &m.Value)
		default:
			return nil, fmt.Errorf("the file has no column for the member %.80q", m.Name)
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
