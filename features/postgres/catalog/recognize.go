package catalog

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Column is a column of a [Query].
type Column struct {
	Name string
	OID  uint32 // of its type
}

// Query is a client's query about the catalog.
type Query struct {
	Columns []Column
	// Parameters has the OID of the type of each parameter.
	Parameters []uint32
	// Run returns the rows for some values of the parameters. The rows have NULL, bits, bigints, floats and
	// strings. A value of any other type is its text in PostgreSQL.
	Run func(ctx context.Context, parameters []sql.Parameter) ([][]windows.Value, error)
}

// Limits of a query that can be a tool's.
const (
	maxQueryBytes = 64 << 10
	maxItems      = 40
)

// Recognize returns nil unless a text is a known tool's query about the catalog. If the text reads another part
// of pg_catalog, the query fails when it runs, with better advice than the engine's first syntax error would be.
//
// The engine cannot parse most of these queries. A rule knows a query by a few words of its [outline], and says
// which objects the query lists. The columns come from the query's own text, and so do the filters. A tool's
// next release therefore still gets its answer, with NULL in any new column.
func (c *Catalog) Recognize(s Session, text string) *Query {
	if len(text) > maxQueryBytes {
		return nil
	}
	lower := strings.ToLower(text)
	if !strings.Contains(lower, "pg_") && !strings.Contains(lower, "information_schema") {
		return nil
	}
	o := outlineOf(text)
	items, from := o.split()
	if !strings.HasPrefix(string(o), "select ") || items == nil || len(items) > maxItems || readsOnlyAView(text) {
		return nil
	}
	r, known := ruleFor(o, from)
	if !known {
		name := unknownRelation(o, lower)
		if name == "" {
			return nil
		}
		r.each = func(context.Context, request, func(facts)) error { return errNotInCatalog(name) }
	}
	if r.columns != "" {
		items, _ = outline("select " + r.columns + " from").split()
	}
	q := &Query{Parameters: slices.Repeat([]uint32{TypeOID(syntax.TypeText)}, o.parameters())}
	keys := make([]string, len(items))
	for i, item := range items {
		keys[i] = r.keyOf(item)
		q.Columns = append(q.Columns, Column{item.name, TypeOID(r.typeOf(keys[i]))})
	}
	q.Run = func(ctx context.Context, parameters []sql.Parameter) ([][]windows.Value, error) {
		filters, err := filtersOf(from.with(parameters))
		if err != nil {
			return nil, err
		}
		rows, err := r.rows(ctx, request{c, s, filters}, keys)
		if strings.HasSuffix(string(from), " order by column_name") {
			slices.SortFunc(rows, func(a, b []windows.Value) int {
				return strings.Compare(strings.Trim(textOf(a[0]), `"`), strings.Trim(textOf(b[0]), `"`))
			})
		} else if strings.HasSuffix(string(from), " limit 1") {
			rows = rows[:min(len(rows), 1)]
		}
		return rows, err
	}
	return q
}

var relation = regexp.MustCompile(`(?:from|join) (pg_\w+)`)

// unknownRelation returns a table of pg_catalog that a query reads and that is not a view, or "". Without that
// qualifier, the name could be a topic.
func unknownRelation(o outline, lowerText string) string {
	for _, m := range relation.FindAllStringSubmatch(string(o), maxItems) {
		if _, isView := views[m[1]]; !isView && strings.Contains(lowerText, "pg_catalog."+m[1]) {
			return m[1]
		}
	}
	return ""
}
