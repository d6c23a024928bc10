package catalog

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// views are the parts of PostgreSQL's catalog that any query can read, with the names of their columns.
var views = map[string]struct {
	objects
	columns string
}{
	"information_schema.schemata": {allSchemas, "catalog_name schema_name schema_owner"},
	"information_schema.tables":   {allTables, "table_catalog table_schema table_name table_type is_insertable_into"},
	"information_schema.columns": {allColumns, "table_catalog table_schema table_name column_name ordinal_position column_default is_nullable data_type " +
		"character_maximum_length numeric_precision numeric_scale udt_name"},
	"information_schema.views":             {nothing, "table_catalog table_schema table_name view_definition"},
	"information_schema.table_constraints": {nothing, "constraint_schema constraint_name table_catalog table_schema table_name constraint_type"},
	"information_schema.key_column_usage":  {nothing, "constraint_schema constraint_name table_catalog table_schema table_name column_name ordinal_position"},

	"pg_database":  {allDatabases, "datname datallowconn datistemplate"},
	"pg_namespace": {allSchemas, "oid nspname"},
	"pg_tables":    {allTables, "schemaname tablename tableowner"},
	"pg_type":      {allTypes, "oid typname typlen typtype typdelim typarray"},
	"pg_settings":  {allSettings, "name setting"},
	"pg_views":     {nothing, "schemaname viewname viewowner definition"},
	"pg_matviews":  {nothing, "schemaname matviewname matviewowner definition"},
	"pg_indexes":   {nothing, "schemaname tablename indexname indexdef"},
	"pg_extension": {nothing, "extname extversion"},
}

// view returns the table for a name that is not that of a source.
func (c *Catalog) view(ctx context.Context, s Session, name string) (t sql.SourceTable, err error) {
	lower := strings.ToLower(name)
	v, ok := views[strings.TrimPrefix(lower, "pg_catalog.")]
	switch {
	case !ok && (strings.HasPrefix(lower, "pg_") || strings.HasPrefix(lower, "information_schema.")):
		return t, errNotInCatalog(name)
	case !ok:
		return t, fmt.Errorf("the table %.80q does not exist, or you may not read it; information_schema.tables lists your tables%.0w", name, device.ErrNoObject)
	}
	keys := strings.Fields(v.columns)
	for _, key := range keys {
		t.Columns = append(t.Columns, sql.Column{Name: key, Type: v.typeOf(key)})
	}
	t.Rows, err = v.rows(ctx, request{Catalog: c, Session: s}, keys)
	return t, err
}

func errNotInCatalog(name string) error {
	return fmt.Errorf("the hub has only a part of PostgreSQL's catalog, and cannot answer this query of %.80s; "+
		"read information_schema.tables or information_schema.columns instead%.0w", name, device.ErrNoObject)
}

// readsOnlyAView reports whether a query names only columns of one view, and calls no function. The engine
// answers such a query exactly, whereas a rule would ignore most conditions and expressions.
func readsOnlyAView(text string) bool {
	script, errs := syntax.Parse(text, &syntax.Options{Finite: true, Postgres: true})
	if errs != nil {
		return false
	}
	q := script.Statements[0].Queries[0]
	v, only := views[strings.TrimPrefix(strings.ToLower(q.From.Name), "pg_catalog.")]
	columns := append(strings.Fields(v.columns), "true", "false") // the tree also has these literals as columns
	syntax.VisitQuery(q, func(x syntax.Expr) bool {
		switch x := x.(type) {
		case *syntax.Call:
			only = false
		case *syntax.ColumnRef:
			only = only && len(x.Path) <= 2 && slices.Contains(columns, strings.ToLower(x.Path[len(x.Path)-1]))
		}
		return only
	})
	return only && len(q.Joins) == 0
}
