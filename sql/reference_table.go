package sql

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"unsafe"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// A Table is one version of reference data. Its rows never change, so all partitions of a node
// share the table, and the indexes that their queries make of it.
type Table struct {
	text string
	rows []windows.Object
	// derived holds what queries compute from the rows alone, by the plan of the computation. Each
	// value is a function that computes it once.
	derived derivations
}

// derivations is a [sync.Map], whose generic code the interface hides from importers.
type derivations interface {
	LoadOrStore(plan, compute any) (actual any, loaded bool)
}

// NewTable reads rows that are JSON objects, each followed by a line feed. The table refers to the
// text instead of copying its strings.
func NewTable(rows string) (*Table, error) {
	t := &Table{derived: new(sync.Map), text: rows, rows: make([]windows.Object, 0, strings.Count(rows, "\n"))}
	var fields []windows.Field // of many rows, which then lie together without spare capacity
	for line := range strings.Lines(rows) {
		text := jsontext.Reader{Data: unsafe.Slice(unsafe.StringData(line), len(line))}
		var v windows.Value
		if text.Value(0, 0, &v) < 0 || v.Kind() != windows.Record {
			return nil, fmt.Errorf("row %d of the reference data is not a JSON object", len(t.rows)+1)
		}
		row := v.Record().Fields
		if len(row) > cap(fields)-len(fields) {
			fields = make([]windows.Field, 0, len(row)*min(cap(t.rows)-len(t.rows)+1, max(4096/len(row), 1)))
		}
		from := len(fields)
		fields = append(fields, row...)
		t.rows = append(t.rows, windows.Object{Fields: slices.Clip(fields[from:])})
	}
	return t, nil
}

// Len returns the number of rows.
func (t *Table) Len() int { return len(t.rows) }

// Text returns the rows as NewTable got them.
func (t *Table) Text() string { return t.text }

// TableColumn is a column of reference data with the types of its values other than NULL.
type TableColumn struct {
	Name  string
	Kinds []windows.Kind
}

// maxTableColumns bounds the result of Table.Columns, since each row of JSON may have other names.
const maxTableColumns = 200

// Columns returns the table's first columns, in the order in which they appear.
func (t *Table) Columns() []TableColumn {
	return derive(t, "columns", func() (columns []TableColumn) {
		places := map[string]int{}
		for _, row := range t.rows {
			for i := range row.Fields {
				f := &row.Fields[i]
				at, known := places[f.Name]
				if !known && len(columns) == maxTableColumns {
					continue
				} else if !known {
					at, places[f.Name] = len(columns), len(columns)
					columns = append(columns, TableColumn{Name: strings.Clone(f.Name)})
				}
				if c := &columns[at]; !f.Value.IsNull() && !slices.Contains(c.Kinds, f.Value.Kind()) {
					c.Kinds = append(c.Kinds, f.Value.Kind())
				}
			}
		}
		return columns
	})
}

// derive returns what build computes from a table, and calls build only once for each plan.
func derive[T any](t *Table, plan string, build func() T) T {
	once, _ := t.derived.LoadOrStore(plan, sync.OnceValue(build))
	return once.(func() T)()
}

// Tables are the versions of a pipeline's reference data that hold at one place of a partition.
// They belong to one goroutine. The zero value has no table.
type Tables struct {
	byName  map[string]*Table
	used    map[string]bool
	changes int
}

// Set makes a table the data of a reference. While a reference has no table, its joins give no rows
// at all, not even those of a LEFT JOIN: a replay then skips the records whose version is gone.
func (t *Tables) Set(name string, table *Table) {
	if t.byName == nil {
		t.byName, t.used = map[string]*Table{}, map[string]bool{}
	}
	name = strings.ToLower(name)
	t.byName[name], t.used[name] = table, false
	t.changes++
}

// Has reports whether a reference has a table.
func (t *Tables) Has(name string) bool { return t.byName[strings.ToLower(name)] != nil }

// Used reports whether a query has looked at the table of a reference since it was set.
func (t *Tables) Used(name string) bool { return t.used[strings.ToLower(name)] }

// get returns the table of a name in lower case, or nil.
func (t *Tables) get(name string) *Table {
	table := t.byName[name]
	if table != nil {
		t.used[name] = true
	}
	return table
}
