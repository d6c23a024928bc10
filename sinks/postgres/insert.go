package postgres

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
)

// maxCopies limits the round trips of a batch. A batch with more runs goes through the staging
// table, which takes one COPY and few round trips however its rows differ.
const maxCopies = 8

// rowNumber is the column of the staging table that keeps the order of the rows.
const rowNumber = `"gemello row number"`

// insert writes batches to a table.
//
// COPY cannot update rows, and it does not work for views and tables with row security. In these
// cases the batch is copied to a temporary staging table and inserted from there.
type insert struct {
	table *table
	key   []*column
	// labelled says that the batch has rows with labels, so that a chooser decides between the rows of a key.
	labelled bool
}

// insert writes the encoded rows. After an error, the caller must roll them back.
func (b *batch) insert(ctx context.Context, c *conn) error {
	labelled := slices.ContainsFunc(b.versions, func(v version) bool { return v.labelled })
	if err := (insert{b.table, b.key, labelled}).write(ctx, c, b); err != nil {
		return blameRow(err)
	}
	return b.unfaithful
}

func (i insert) needsStaging() bool { return len(i.key) > 0 || !i.table.copyable }

func (i insert) write(ctx context.Context, c *conn, b *batch) error {
	if i.needsStaging() || len(b.runs) > maxCopies {
		return i.explain(i.writeStaged(ctx, c, b))
	}
	for _, r := range b.runs {
		var err error
		if len(r.columns) == 0 { // COPY needs a column
			err = c.run(ctx, fmt.Sprintf("INSERT INTO %s SELECT FROM generate_series(1, %d)", i.table.name, r.to-r.from))
		} else {
			err = c.copy(ctx, i.table.name.String(), names(r.columns), b.copyData(r.from, r.to, r.columns, false))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *conn) copy(ctx context.Context, table, columns string, data []byte) error {
	_, err := c.CopyFrom(ctx, bytes.NewReader(data), fmt.Sprintf("COPY %s (%s) FROM STDIN", table, columns))
	return err
}

func (i insert) writeStaged(ctx context.Context, c *conn, b *batch) error {
	columns := b.columnsOf(0, len(b.ends))
	staging, err := i.createStaging(ctx, c, len(b.runs) > maxCopies)
	if err != nil {
		return err
	}
	list := strings.TrimSuffix(rowNumber+", "+names(columns), ", ")
	if err := c.copy(ctx, staging, list, b.copyData(0, len(b.ends), columns, true)); err != nil {
		return err
	}
	if i.labelled {
		ch := chooser{insert: i, batch: b, staging: staging, queries: b.sink.queries()}
		if err := ch.run(ctx, c); err != nil {
			return err
		}
	}
	const maxStatementBytes = 256 << 10
	var sql strings.Builder
	for n, r := range b.runs {
		sql.WriteString(i.fromStaging(staging, r))
		if sql.Len() > maxStatementBytes || n == len(b.runs)-1 {
			if err := c.run(ctx, sql.String()); err != nil {
				return err
			}
			sql.Reset()
		}
	}
	return nil
}

// createStaging returns the name of an empty staging table. The connection keeps the table for
// later batches, because a new table for each batch would bloat the system catalogs. The name
// depends on the columns, so a changed target table gets a new staging table.
func (i insert) createStaging(ctx context.Context, c *conn, indexed bool) (string, error) {
	definitions := []string{rowNumber + " integer"}
	if indexed { // each of many runs would otherwise scan the whole table
		definitions[0] += " PRIMARY KEY"
	}
	for _, col := range i.table.columns {
		definitions = append(definitions, identifier(col.name)+" "+col.typeName)
	}
	name := fmt.Sprintf("pg_temp.gemello_staging_%x", hash(definitions...))
	sql := fmt.Sprintf("CREATE TEMPORARY TABLE IF NOT EXISTS %s (%s) ON COMMIT DELETE ROWS", name, strings.Join(definitions, ", "))
	sql += "; DELETE FROM " + name // a sifter uses the table several times in one transaction
	if c.staging != "" && c.staging != name {
		sql += "; DROP TABLE IF EXISTS " + c.staging
	}
	c.staging = name
	return name, c.run(ctx, sql)
}

// fromStaging returns the statement that moves a run from the staging table to the target table.
func (i insert) fromStaging(staging string, r run) string {
	distinct, order := "", rowNumber
	if len(i.key) > 0 {
		// One statement cannot update a row twice, so only the last version of each key is used.
		// The database compares the keys, because 1.0 and 1 may be equal. Sorting by key also
		// makes all writers lock rows in the same order.
		distinct, order = "DISTINCT ON "+columnList(i.key), names(i.key)+", "
		if revision := i.table.folded[revisionColumn]; revision != nil && !i.labelled {
			order += identifier(revision.name) + " DESC, "
		}
		order += rowNumber + " DESC"
	}
	source := fmt.Sprintf("SELECT %s %s FROM %s WHERE %s BETWEEN %d AND %d ORDER BY %s", distinct, names(r.columns), staging, rowNumber, r.from, r.to-1, order)
	into := fmt.Sprintf("INSERT INTO %s AS target %s", i.table.name, columnList(r.columns))
	partial := slices.ContainsFunc(i.table.columns, func(c *column) bool { return c.constrained && !slices.Contains(r.columns, c) })
	if len(i.key) == 0 || i.table.ours || !partial {
		return fmt.Sprintf("%s %s%s;\n", into, source, i.onConflict(r.columns))
	}
	// PostgreSQL checks the row to insert before it looks for a conflict, so existing rows need an
	// UPDATE. Both parts see one snapshot, and ON CONFLICT covers a row that is inserted meanwhile.
	sameKey := func(alias string) string {
		return fmt.Sprintf("(%s) = (%s)", qualified(alias, i.key), qualified("staged", i.key))
	}
	with := "WITH staged AS (" + source + ")"
	if set, condition := i.update(r.columns, "staged"); set != "" {
		with += fmt.Sprintf(", updated AS (UPDATE %s AS target SET %s FROM staged WHERE %s AND %s)", i.table.name, set, sameKey("target"), condition)
	}
	return fmt.Sprintf("%s %s SELECT * FROM staged WHERE NOT EXISTS (SELECT FROM %s AS stored WHERE %s)%s;\n", with, into, i.table.name, sameKey("stored"), i.onConflict(r.columns))
}

func qualified(alias string, columns []*column) string {
	return join(columns, func(c *column) string { return alias + "." + identifier(c.name) })
}

// onConflict returns the clause that makes an insert of the columns an upsert.
func (i insert) onConflict(inserted []*column) string {
	if len(i.key) == 0 {
		return ""
	}
	clause := " ON CONFLICT " + columnList(i.key)
	set, condition := i.update(inserted, "excluded")
	if set == "" {
		return clause + " DO NOTHING"
	}
	return clause + " DO UPDATE SET " + set + " WHERE " + condition
}

// update returns the assignments and the condition with which the row source updates the row target.
func (i insert) update(inserted []*column, source string) (set, condition string) {
	var assignments []string
	for _, c := range i.table.columns {
		// In a table that a sink created, a row replaces the earlier row as a whole.
		replaced := i.table.ours && !c.hasDefault && !c.generated
		if (replaced || slices.Contains(inserted, c)) && !slices.Contains(i.key, c) {
			assignments = append(assignments, identifier(c.name)+" = "+source+"."+identifier(c.name))
		}
	}
	condition = "true"
	if i.labelled {
		condition = i.notOlder(source)
	} else if revision := i.table.folded[revisionColumn]; revision != nil { // semantics 5.5
		condition = fmt.Sprintf("%s.%s >= coalesce(target.%[2]s, 0)", source, identifier(revision.name))
	}
	return strings.Join(assignments, ", "), condition
}

// checkNotDeferrable rejects a key that ON CONFLICT cannot use. PostgreSQL itself reports such a key
// only when the first row arrives.
func (i insert) checkNotDeferrable(ctx context.Context, c *conn) error {
	deferrable, err := c.holds(ctx, "", fmt.Sprintf(`EXISTS (SELECT FROM pg_constraint
		WHERE conrelid = to_regclass(%s) AND contype IN ('p', 'u') AND condeferrable AND cardinality(conkey) = %d
		AND conkey <@ ARRAY(SELECT attnum FROM pg_attribute WHERE attrelid = conrelid AND attname IN (%s)))`,
		literal(i.table.name.String()), len(i.key), join(i.key, func(c *column) string { return literal(c.name) })))
	if deferrable {
		return fmt.Errorf("the unique constraint of table %s on %s is deferrable, so PostgreSQL cannot update rows by that key; create the constraint again as NOT DEFERRABLE", i.table.name, columnList(i.key))
	}
	return err
}

func (i insert) explain(err error) error {
	if hasCode(err, codeNoUniqueIndex) {
		return fmt.Errorf("table %s has no unique index on the columns of --key; correct --key, or "+
			"drop the table's primary key or unique index if that was for an earlier --key, and run: CREATE UNIQUE INDEX ON %[1]s %s", i.table.name, columnList(i.key))
	}
	return err
}
