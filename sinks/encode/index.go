package encode

import (
	"bytes"
	"strings"

	"github.com/gemello/gemello/sinks/rows"
)

// The results of an index for a member that is in no column.
const (
	noColumn = -1
	shadowed = -2 // a member whose name differs only in case fills the column
)

// index finds the column of a member. Consecutive rows usually have the same members in the same
// order, so it first tries the column that the same position had in the previous row.
type index struct {
	names  []string
	byName map[string]int
	// byLower has the columns that also take members whose names differ in case. Parquet files need
	// that, because DuckDB cannot tell such columns apart and mixes them up between files.
	byLower map[string]int
	recent  [rows.MaxColumns]int
	placed  []int
}

func newIndex() index { return index{byName: map[string]int{}, byLower: map[string]int{}} }

func (x *index) add(name string) int {
	x.byName[name] = len(x.names)
	x.names = append(x.names, name)
	return len(x.names) - 1
}

func (x *index) ignoreCase(column int) { x.byLower[strings.ToLower(x.names[column])] = column }

// find returns the column of the member at a position of its row, or noColumn. It also reports
// whether the column's name differs in case.
func (x *index) find(position int, name []byte) (column int, otherCase bool) {
	recent := &x.recent[position%len(x.recent)]
	if *recent < len(x.names) && x.names[*recent] == string(name) {
		return *recent, false
	}
	if column, ok := x.byName[string(name)]; ok {
		*recent = column
		return column, false
	}
	if column, ok := x.byLower[strings.ToLower(string(name))]; ok {
		return column, true
	}
	return noColumn, false
}

// place returns the column of each member. If a row spells a column's name in several ways, the
// exact name fills the column, or else the first. The result is valid until the next call.
func (x *index) place(row []rows.Member) []int {
	x.placed = x.placed[:0]
	mayCollide := false
	for i := range row {
		column, otherCase := x.find(i, row[i].Name)
		x.placed, mayCollide = append(x.placed, column), mayCollide || otherCase
	}
	if !mayCollide {
		return x.placed
	}
	filledBy := map[int][]byte{}
	for i, column := range x.placed {
		if column >= 0 && (filledBy[column] == nil || string(row[i].Name) == x.names[column]) {
			filledBy[column] = row[i].Name
		}
	}
	for i, column := range x.placed {
		if column >= 0 && !bytes.Equal(filledBy[column], row[i].Name) {
			x.placed[i] = shadowed
		}
	}
	return x.placed
}
