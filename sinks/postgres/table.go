package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/sinks/rows"
)

const (
	// maxNameBytes is the length at which PostgreSQL cuts a name off without an error.
	maxNameBytes = 63
	// revisionColumn holds the revision of a row (semantics 5.5).
	revisionColumn = "_rev"
	// labelColumn holds the identity and the version of a window's row: see version.text.
	labelColumn = "_gemello_row"
	// marker begins the comment of a table that a sink created.
	marker = "Created by gemello."
)

func isValidName(name string) bool {
	return name != "" && len(name) <= maxNameBytes && utf8.ValidString(name) && !strings.ContainsRune(name, 0)
}

// isReserved reports whether the sink itself fills the column of this name.
func isReserved(name string) bool {
	return strings.EqualFold(name, rows.OtherColumn) || strings.EqualFold(name, revisionColumn) || strings.EqualFold(name, labelColumn)
}

// columnName returns the name of a member's column. Every table has system columns, whose names
// no other column can have.
func columnName(member string) string {
	switch member {
	case "tableoid", "xmin", "cmin", "xmax", "cmax", "ctid":
		return member + "_"
	}
	return member
}

// tableName names a table. Without a schema, the user's search path applies.
type tableName struct{ schema, name string }

// String returns the name as SQL.
func (n tableName) String() string {
	if n.schema == "" {
		return identifier(n.name)
	}
	return identifier(n.schema) + "." + identifier(n.name)
}

// parseTableName parses NAME or SCHEMA.NAME. The topic's name is one name even if it has dots.
func parseTableName(text, topic string) (tableName, error) {
	n := tableName{name: topic}
	if text != "" && text != topic {
		n.name = text
		if schema, name, ok := strings.Cut(text, "."); ok && schema != "" {
			n = tableName{schema, name}
		}
	}
	if !isValidName(n.name) || n.schema != "" && !isValidName(n.schema) {
		return n, fmt.Errorf("%.150q cannot be the name of a table; set --table to NAME or SCHEMA.NAME, each of 1 to %d bytes", cmp.Or(text, topic), maxNameBytes)
	}
	if n.name == positionsTable {
		return n, fmt.Errorf("table %s holds the positions of sinks in their topics; choose another name with --table", positionsTable)
	}
	return n, nil
}

// table describes the target table. It is read again for each batch, so that a user's ALTER TABLE
// takes effect at once and no row is rejected because of an outdated description.
type table struct {
	name   tableName // with its schema
	exists bool
	ours   bool // a sink created the table, or will create it
	owned  bool // the sink's user may alter the table
	// copyable is false if COPY would fail or would bypass rules that INSERT applies.
	copyable bool
	columns  []*column
	exact    map[string]*column
	folded   map[string]*column
}

type column struct {
	index      int // in table.columns
	name       string
	typeName   string // as SQL; for a domain, the type on which the domain is based
	class      class
	rounds     bool // the type is less precise than the values of a query
	hasDefault bool
	generated  bool // the database does not accept a value
	hasDates   bool
	// constrained is true if an insert may fail because it leaves the column out.
	constrained bool
}

// describeTable returns one row for each column, or a single row without a column.
const describeTable = `
SELECT coalesce(n.nspname, current_schema()), c.relkind,
       coalesce(starts_with(obj_description(c.oid, 'pg_class'), '` + marker + `'), false),
       c.relkind <> 'v' AND NOT c.relhasrules AND NOT row_security_active(c.oid),
       a.attname, format_type(t.oid, t.typmod), t.oid, t.typmod, t.typcategory,
       a.atthasdef OR a.attidentity <> '' OR t.hasdefault OR c.relkind = 'v',
       a.attgenerated <> '' OR a.attidentity = 'a',
       (a.attnotnull OR a.atttypid <> t.oid) AND NOT a.atthasdef AND a.attidentity = '' OR c.relkind = 'v'
           OR EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'c' AND a.attnum = ANY (conkey)),
       pg_has_role(c.relowner, 'USAGE')
FROM (SELECT to_regclass(%s) AS oid) AS wanted
LEFT JOIN pg_class c ON c.oid = wanted.oid
LEFT JOIN pg_namespace n ON n.oid = c.relnamespace
LEFT JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
LEFT JOIN LATERAL (
    WITH RECURSIVE base AS (
        SELECT oid, a.atttypmod AS typmod, typbasetype, typtypmod, typcategory, typdefault IS NOT NULL AS hasdefault
        FROM pg_type WHERE oid = a.atttypid
        UNION ALL
        SELECT p.oid, base.typtypmod, p.typbasetype, p.typtypmod, p.typcategory, base.hasdefault
        FROM base JOIN pg_type p ON p.oid = base.typbasetype)
    SELECT * FROM base WHERE typbasetype = 0) AS t ON true
ORDER BY a.attnum`

func readTable(ctx context.Context, c *conn, name tableName) (*table, error) {
	// The planner overestimates the recursion, and would spend longer compiling than running it.
	result, err := c.exec(ctx, "SELECT set_config('jit', 'off', true);"+fmt.Sprintf(describeTable, literal(name.String())))
	if err != nil {
		return nil, err
	}
	if len(result.Rows) == 0 || len(result.Rows[0]) != 13 {
		return nil, errors.New("the server's response to a table description query is not compatible with PostgreSQL")
	}
	isTrue := func(value []byte) bool { return string(value) == "t" }
	first := result.Rows[0]
	t := &table{name: name, exists: first[1] != nil, exact: map[string]*column{}, folded: map[string]*column{}}
	t.ours, t.copyable = !t.exists || isTrue(first[2]), isTrue(first[3])
	t.owned = !t.exists || isTrue(first[12])
	if t.name.schema = cmp.Or(name.schema, string(first[0])); t.name.schema == "" {
		return nil, fmt.Errorf("the search path of the sink's user has no schema for table %s; use --table SCHEMA.NAME", name)
	}
	if t.exists && !slices.Contains([]string{"r", "p", "v", "f"}, string(first[1])) {
		return nil, fmt.Errorf("%s exists but is not a table; choose another name with --table", t.name)
	}
	for _, row := range result.Rows {
		if row[4] == nil {
			break
		}
		oid, _ := strconv.Atoi(string(row[6]))      // the server prints numbers
		modifier, _ := strconv.Atoi(string(row[7])) // likewise
		col := &column{name: string(row[4]), typeName: string(row[5]), hasDefault: isTrue(row[9]), generated: isTrue(row[10])}
		col.class, col.rounds = classify(oid, modifier, string(row[8]))
		col.constrained = isTrue(row[11])
		col.hasDates = strings.HasPrefix(col.typeName, "date") || strings.HasPrefix(col.typeName, "timestamp")
		t.add(col)
	}
	return t, nil
}

func (t *table) add(c *column) {
	c.index = len(t.columns)
	t.columns = append(t.columns, c)
	t.exact[c.name] = c
	if folded := strings.ToLower(c.name); t.folded[folded] == nil {
		t.folded[folded] = c
	}
}

// column returns the column of a member, or nil. A column whose name differs in case matches only
// if no column has the exact name.
func (t *table) column(member string) *column {
	if c := t.exact[member]; c != nil {
		return c
	}
	folded := strings.ToLower(member)
	return cmp.Or(t.folded[folded], t.folded[columnName(folded)])
}

func (t *table) keyColumns(key []string) ([]*column, error) {
	var columns []*column
	for _, name := range key {
		c := t.column(name)
		if c == nil || c.generated {
			return nil, fmt.Errorf("table %s has no writable column %q; correct --key, or add the column", t.name, name)
		}
		columns = append(columns, c)
	}
	return columns, nil
}

// extend creates the table or adds columns to it. It returns the table as it is afterwards.
// Writers on all nodes do this at the same time, so they take turns, and the first type that is
// chosen for a column stays.
func (s *Sink) extend(ctx context.Context, c *conn, name tableName, wanted []*column) (*table, error) {
	if err := c.run(ctx, begin+lock(hash("table", name.schema, name.name))); err != nil {
		return nil, err
	}
	t, err := readTable(ctx, c, name)
	if err != nil {
		return nil, err
	}
	plan := newGrowth(t, s.declared())
	for _, w := range wanted {
		plan.add(w.name, w.class.rowsType())
	}
	var sql string
	switch {
	case !t.exists:
		key, err := t.keyColumns(s.key)
		if err != nil {
			return nil, err
		}
		definitions := join(plan.added, (*column).definition)
		if len(key) > 0 {
			definitions += ", PRIMARY KEY " + columnList(key)
		}
		sql = fmt.Sprintf("CREATE TABLE %s (%s); COMMENT ON TABLE %[1]s IS %[3]s;", name, definitions,
			literal(marker+" Sinks add columns to this table as long as its comment begins with that sentence."))
	case len(plan.added) > 0:
		sql = fmt.Sprintf("ALTER TABLE %s %s;", name, join(plan.added, func(c *column) string { return "ADD " + c.definition() }))
	}
	if err := c.run(ctx, sql+"COMMIT"); err != nil {
		if hasCode(err, "22P05") { // the database's encoding lacks a character of a member's name
			return nil, blameRow(err)
		}
		return nil, err
	}
	return readTable(ctx, c, name)
}

func (c *column) definition() string {
	if c.name == revisionColumn {
		return identifier(c.name) + " bigint NOT NULL DEFAULT 0"
	}
	return identifier(c.name) + " " + c.typeName
}

func join(columns []*column, text func(*column) string) string {
	parts := make([]string, len(columns))
	for i, c := range columns {
		parts[i] = text(c)
	}
	return strings.Join(parts, ", ")
}

func names(columns []*column) string {
	return join(columns, func(c *column) string { return identifier(c.name) })
}

// columnList returns the names in parentheses, or nothing if there are no columns.
func columnList(columns []*column) string {
	if len(columns) == 0 {
		return ""
	}
	return "(" + names(columns) + ")"
}
