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
}

// insert writes the encoded rows. After an error, the caller must roll them back.
func (b *batch) insert(ctx context.Context, c *conn) error {
	if err := (insert{b.table, b.key}).write(ctx, c, b); err != nil {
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
		if revision := i.table.folded[revisionColumn]; revision != nil {
			order += identifier(revision.name) + " DESC, "
		}
		order += rowNumber + " DESC"
	}
	return fmt.Sprintf("INSERT INTO %s AS target %s SELECT %s %s FROM %s WHERE %s BETWEEN %d AND %d ORDER BY %s%s;\n",
		i.table.name, columnList(r.columns), distinct, names(r.columns), staging, rowNumber, r.from, r.to-1, order, i.onConflict(r.columns))
}

// onConflict returns the clause that makes an insert of the columns an upsert.
func (i insert) onConflict(inserted []*column) string {
	if len(i.key) == 0 {
		return ""
	}
	var updated []*column
	for _, c := range i.table.columns {
		// In a table that a sink created, a row replaces the earlier row as a whole.
		replaced := i.table.ours && !c.hasDefault && !c.generated
		if (replaced || slices.Contains(inserted, c)) && !slices.Contains(i.key, c) {
			updated = append(updated, c)
		}
	}
	clause := " ON CONFLICT " + columnList(i.key)
	if len(updated) == 0 {
		return clause + " DO NOTHING"
	}
	clause += " DO UPDATE SET " + join(updated, func(c *column) string { return identifier(c.name) + " = excluded." + identifier(c.name) })
	if revision := i.table.folded[revisionColumn]; revision != nil { // semantics 5.5
		clause += fmt.Sprintf(" WHERE excluded.%s >= coalesce(target.%[1]s, 0)", identifier(revision.name))
	}
	return clause
}

func (i insert) explain(err error) error {
	if hasCode(err, codeNoUniqueIndex) {
		return fmt.Errorf("table %s has no unique index on the columns of --key; correct --key, or run: CREATE UNIQUE INDEX ON %[1]s %s", i.table.name, columnList(i.key))
	}
	return err
}
