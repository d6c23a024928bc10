package postgres

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sinks/rows"
)

// maxTableColumns stays well below PostgreSQL's limit of 1,600, which counts dropped columns too.
const maxTableColumns = 1000

// growth decides which columns a table gets. It adds them to the description of the table, and
// Sink.extend adds them to the database.
type growth struct {
	table    *table
	declared []rows.Column
	rank     map[string]int // the position in declared, by the column's name in lower case
	free     int            // how many more columns the data may add
	added    []*column
}

func newGrowth(t *table, declared []rows.Column) *growth {
	g := &growth{table: t, declared: declared, rank: map[string]int{}, free: rows.MaxColumns}
	for i, d := range slices.Backward(declared) {
		g.rank[columnName(strings.ToLower(d.Name))] = i
	}
	for _, c := range t.columns {
		if _, ok := g.rank[columnName(strings.ToLower(c.name))]; !ok && !isReserved(c.name) {
			g.free--
		}
	}
	return g
}

// addDeclared adds the columns whose types are known without a value.
func (g *growth) addDeclared() {
	for _, d := range g.declared {
		if !isReserved(d.Name) {
			g.add(d.Name, d.Type)
		}
	}
}

// add returns the column of a member. If the table has none and may get one, add creates the
// column with the declared type, or else with the type of the member's value.
func (g *growth) add(member string, ofValue rows.Type) *column {
	if c := g.table.column(member); c != nil || !g.table.ours || !isValidName(member) {
		return c
	}
	i, isDeclared := g.rank[columnName(strings.ToLower(member))]
	typ := ofValue
	switch {
	case isReserved(member):
	case len(g.table.columns) >= maxTableColumns:
		return nil
	case isDeclared:
		if typ = cmp.Or(g.declared[i].Type, ofValue); typ == rows.Unknown {
			return nil
		}
	case g.free <= 0 || typ == rows.Unknown:
		return nil
	default:
		g.free--
	}
	c := &column{name: columnName(member), class: class(typ), typeName: typ.String()}
	if typ == rows.Double {
		c.typeName = "double precision"
	}
	g.table.add(c)
	g.added = append(g.added, c)
	return c
}
