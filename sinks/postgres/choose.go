package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// A chooser prepares a keyed table for a staged batch with labelled rows.
//
// # Steps
//
//  1. The database says which staged rows have the same key, and which version the table has of each key.
//  2. The chooser goes through the rows in their order, as if each row were a batch of its own.
//  3. The chooser deletes the withdrawn rows from the table, and the rows that lose from the staging table.
//     The upsert then takes the last row of each key.
//
// Step 1 locks nothing, so the writer of another partition may store a row meanwhile. The statements that
// follow therefore check again that they touch no newer version, and delete no row of another group or window.
type chooser struct {
	insert
	batch   *batch
	staging string
	queries []*sql.Query // that write the topic now

	losers      []string // numbers of staged rows
	withdrawals []string // pairs in SQL: the number of a staged row, and the label that step 1 found in the table
}

// chosen is the state of one key in step 2.
type chosen struct {
	newest *version // nil: the key has no row
	stored bool     // the table has a row that has not been withdrawn
	label  string   // of the stored row
	rows   []string // the staged rows that have won so far
}

func (ch *chooser) run(ctx context.Context, c *conn) error {
	sameKey := fmt.Sprintf("(%s) = (%s)", qualified("target", ch.key), qualified("staged", ch.key))
	result, err := c.exec(ctx, fmt.Sprintf("SELECT staged.%s, min(staged.%[1]s) OVER (PARTITION BY %s), %s, %s, %s FROM %s AS staged LEFT JOIN %s AS target ON %[3]s ORDER BY 1",
		rowNumber, qualified("staged", ch.key), sameKey, ch.reserved("target", revisionColumn), ch.reserved("target", labelColumn), ch.staging, ch.table.name))
	if err != nil {
		return err
	}
	if err := ch.choose(result.Rows); err != nil {
		return err
	}
	if len(ch.withdrawals) > 0 {
		if err := ch.withdraw(ctx, c, sameKey); err != nil {
			return err
		}
	}
	if len(ch.losers) == 0 {
		return nil
	}
	return c.run(ctx, fmt.Sprintf("DELETE FROM %s WHERE %s IN (%s)", ch.staging, rowNumber, strings.Join(ch.losers, ",")))
}

// withdraw deletes the withdrawn rows from the table. If the table does not allow that, the error is a
// refusal, so that the other rows need not wait.
func (ch *chooser) withdraw(ctx context.Context, c *conn, sameKey string) error {
	const cause = "a repair has withdrawn the row, but "
	name := ch.table.name.String()
	sameRow := fmt.Sprintf("split_part(coalesce(%s, ''), '/', 1) IN (split_part(seen.label, '/', 1), split_part(%s, '/', 1))",
		ch.reserved("target", labelColumn), ch.reserved("staged", labelColumn))
	withdrawn := fmt.Sprintf("%s AS staged, (VALUES %s) AS seen (number, label) WHERE staged.%s = seen.number AND %s AND %s AND %s",
		ch.staging, strings.Join(ch.withdrawals, ","), rowNumber, sameKey, sameRow, ch.notOlder("staged"))
	err := c.run(ctx, fmt.Sprintf("DELETE FROM %s AS target USING %s", name, withdrawn))
	switch {
	case hasCode(err, codeNoPrivilege):
		return &refusal{cause + "the sink's user may not delete from table " + name, "grant DELETE on the table"}
	case hasCode(err, codeForeignKey):
		return &refusal{cause + "a foreign key still refers to that row of table " + name, "delete the referring rows, or give the foreign key an ON DELETE action"}
	case err != nil || ch.table.copyable:
		return err
	}
	// Row security, also that of a view's table, makes DELETE skip rows without an error.
	remains, err := c.holds(ctx, "", fmt.Sprintf("EXISTS (SELECT FROM %s AS target, %s)", name, withdrawn))
	if remains {
		return &refusal{cause + "a policy or rule of table " + name + " prevents its deletion", "create a row security policy FOR DELETE, or change the rule"}
	}
	return err
}

// reserved returns the expression for a column that the sink fills, which is NULL if the table lacks it.
func (i insert) reserved(alias, name string) string {
	if c := i.table.folded[name]; c != nil {
		return alias + "." + identifier(c.name) + "::text"
	}
	return "NULL::text"
}

// notOlder returns the condition that the row source is no older version of the row target: see version.text.
func (i insert) notOlder(source string) string {
	return fmt.Sprintf(`(split_part(%s, '/', 1) = split_part(%s, '/', 1) AND %[1]s < %[2]s COLLATE "C") IS NOT TRUE`,
		i.reserved(source, labelColumn), i.reserved("target", labelColumn))
}

var errStagedRows = errors.New("the server's response to a query for the versions of rows is not compatible with PostgreSQL")

// choose makes step 2 with the result of step 1.
func (ch *chooser) choose(staged [][][]byte) error {
	keys := map[string]*chosen{} // by the number of the key's first row
	for _, fields := range staged {
		if len(fields) != 5 {
			return errStagedRows
		}
		row, first := string(fields[0]), string(fields[1])
		index, err := strconv.Atoi(row)
		if err != nil || index < 0 || index >= len(ch.batch.versions) {
			return errStagedRows
		}
		if keys[first] == nil {
			keys[first] = &chosen{stored: string(fields[2]) == "t", label: string(fields[4])}
			if keys[first].stored {
				keys[first].newest = new(storedVersion(string(fields[3]), string(fields[4])))
			}
		}
		ch.take(keys[first], row, &ch.batch.versions[index])
	}
	return nil
}

// take applies the next row of a key.
func (ch *chooser) take(key *chosen, row string, v *version) {
	switch {
	case key.newest != nil && !ch.replaces(v, key.newest):
		ch.losers = append(ch.losers, row)
	case v.withdrawn:
		if key.stored {
			ch.withdrawals = append(ch.withdrawals, fmt.Sprintf("(%s, %s)", row, literal(key.label)))
		}
		ch.losers = append(append(ch.losers, key.rows...), row)
		*key = chosen{newest: v}
	default:
		key.newest, key.rows = v, append(key.rows, row)
	}
}

// replaces reports whether a row replaces or withdraws an earlier row with the same key. The earlier row
// has no label if an earlier release wrote it, or if the table lacks labelColumn.
func (ch *chooser) replaces(v, earlier *version) bool {
	switch {
	case earlier.withdrawn && v.identity != earlier.identity:
		return true
	case !v.labelled:
		return v.revision >= earlier.revision
	case earlier.labelled:
		return v.replaces(earlier)
	}
	if doubt := ch.doubt(v); doubt != "" {
		remedy := "the stored row has no version, so compare the table with gemello sql"
		if ch.table.folded[labelColumn] == nil {
			remedy = fmt.Sprintf("to store the versions of rows, run: ALTER TABLE %s ADD %s text", ch.table.name, labelColumn)
		}
		ch.batch.sink.warn("%s; %s", doubt, remedy)
		return false
	}
	// A run with a stamp may be later than the run that counted the stored revision.
	return v.number > uint64(v.revision) || v.revision >= earlier.revision
}

// doubt returns why a labelled row must leave a row without a label alone, or "".
func (ch *chooser) doubt(v *version) string {
	switch timeless := slices.ContainsFunc(ch.queries, ch.keyLacksTime); {
	case timeless && v.repaired:
		return "a repaired row was left out, because --key has no time and the stored row may be of a later window"
	case !timeless && v.incomplete:
		return "an incomplete row was left out, because the stored row may be complete"
	case v.withdrawn && ch.mayHaveSuccessor(v):
		return "a withdrawn row was not deleted, because the stored row may be of the pipeline's new window or grouping"
	}
	return ""
}

// inKey reports whether the key has the column of a member.
func (ch *chooser) inKey(member string) bool { return slices.Contains(ch.key, ch.table.column(member)) }

// keyLacksTime reports whether the key has only grouping columns of a query, so that all windows share a row.
func (ch *chooser) keyLacksTime(q *sql.Query) bool {
	grouping := 0
	for i := range q.Keys {
		if ch.inKey(q.KeyColumn(i)) {
			grouping++
		}
	}
	return grouping == len(ch.key)
}

// mayHaveSuccessor reports whether a row is of an earlier window or grouping, and whether a row of the
// present queries can have its key.
func (ch *chooser) mayHaveSuccessor(v *version) (shared bool) {
	for _, q := range ch.queries {
		w := q.FixedWindow()
		endsAt := func(t windows.Tick) bool { return w.EndFrom(t) == t }
		switch {
		case w == nil:
		case q.WindowShape() == v.shape:
			return false
		case ch.inKey(q.Column("System.Timestamp()", "System.WindowEnd()")):
			shared = shared || endsAt(v.end)
		case ch.inKey(q.Column("System.WindowStart()")) && w.Size%w.Hop == 0:
			shared = shared || endsAt(v.start)
		default:
			shared = true
		}
	}
	return shared
}
