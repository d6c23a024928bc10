package postgres

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"

	"github.com/gemello/gemello/sinks"
)

// positionsTable is in the schema of the target table. docs/internals/formats/sink-positions.md
// describes it.
const (
	positionsTable   = "gemello_sink_positions"
	positionsColumns = `(
    hub_id      text        NOT NULL,
    sink        text        NOT NULL,
    sink_id     text        NOT NULL,
    table_name  text        NOT NULL,
    topic_id    uuid        NOT NULL,
    partition   integer     NOT NULL,
    topic       text        NOT NULL,
    next_offset bigint,
    row_count   bigint      NOT NULL DEFAULT 0,
    updated_at  timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (hub_id, sink, sink_id, table_name, topic_id, partition)
)`
)

// noOffset stands for a next_offset that is NULL: the partition was opened but nothing is written.
const noOffset = -1

var errOvertaken = errors.New("the sink's position in PostgreSQL has changed, because another node took over or the database was restored; the sink continues at the stored position")

// positions is the table of positions in one schema.
type positions struct{ tableName }

func positionsOf(t *table) positions { return positions{tableName{t.name.schema, positionsTable}} }

// create creates the table in the current transaction, unless the table exists. CREATE TABLE IF
// NOT EXISTS alone would need the CREATE privilege, and would fail if two sessions ran it at once.
func (p positions) create(ctx context.Context, c *conn) error {
	exists, err := c.holds(ctx, "", "to_regclass("+literal(p.String())+") IS NOT NULL")
	if err != nil || exists {
		return err
	}
	err = c.run(ctx, lock(hash("table", p.schema, p.name))+"CREATE TABLE IF NOT EXISTS "+p.String()+positionsColumns)
	switch {
	case hasCode(err, codeNoPrivilege):
		return fmt.Errorf("the sink's user may not create table %s, which holds the sink's position; grant CREATE on the schema, or create the table as the manual's page on PostgreSQL sinks shows", p)
	case hasCode(err, "3F000"):
		return fmt.Errorf("schema %s does not exist; create the schema, or correct --table", identifier(p.schema))
	}
	return err
}

// check fails if the user may not write positions, or the database is read-only.
func (p positions) check(ctx context.Context, c *conn) error {
	return c.run(ctx, fmt.Sprintf("INSERT INTO %s SELECT * FROM %[1]s WHERE false; UPDATE %[1]s SET next_offset = next_offset WHERE false", p))
}

// position is the row of one partition in the table of positions.
type position struct {
	table     positions
	partition sinks.Partition
	target    string
	trail     string // advance stores it, unless it is empty
}

// ofName selects the rows of all sinks that had this name, topic and target table.
func (p position) ofName() string {
	return fmt.Sprintf("hub_id = %s AND sink = %s AND table_name = %s AND topic_id = '%x'",
		literal(p.partition.HubID), literal(p.partition.Sink), literal(p.target), p.partition.TopicID)
}

// ofSink selects the rows of all partitions of this sink.
func (p position) ofSink() string {
	return p.ofName() + " AND sink_id = " + literal(p.partition.SinkID)
}

func (p position) ofPartition() string {
	return fmt.Sprintf("%s AND partition = %d", p.ofSink(), p.partition.Number)
}

// lockKey is the key of the advisory lock that each transaction of the partition holds.
func (p position) lockKey() int64 {
	return hash("partition", p.partition.HubID, p.partition.Sink, p.table.schema, p.target,
		hex.EncodeToString(p.partition.TopicID[:]), strconv.Itoa(int(p.partition.Number)))
}

// read returns the stored offset, and creates the partition's row if it is missing.
func (p position) read(ctx context.Context, c *conn) (int64, error) {
	result, err := c.exec(ctx, fmt.Sprintf(`INSERT INTO %s (hub_id, sink, sink_id, table_name, topic_id, partition, topic)
		VALUES (%s, %s, %s, %s, '%x', %d, %s) ON CONFLICT DO NOTHING;
		SELECT coalesce(next_offset, %d) FROM %[1]s WHERE %[10]s`,
		p.table, literal(p.partition.HubID), literal(p.partition.Sink), literal(p.partition.SinkID), literal(p.target),
		p.partition.TopicID, p.partition.Number, literal(p.partition.Topic), noOffset, p.ofPartition()))
	if err != nil {
		return 0, err
	}
	if len(result.Rows) != 1 {
		return 0, errOvertaken
	}
	return strconv.ParseInt(string(result.Rows[0][0]), 10, 64)
}

// advance begins a transaction that moves the position from one offset to the next. It fails if
// the stored offset is not the expected one.
func (p position) advance(ctx context.Context, c *conn, from, next int64, rows int) error {
	result, err := c.exec(ctx, begin+lock(p.lockKey())+p.storeTrail()+fmt.Sprintf(
		"UPDATE %s SET next_offset = %d, row_count = row_count + %d, updated_at = now() WHERE %s AND coalesce(next_offset, %d) = %d",
		p.table, next, rows, p.ofPartition(), noOffset, from))
	if err == nil && result.CommandTag.RowsAffected() != 1 {
		return errOvertaken
	}
	return err
}

// countRows adds rows that advance did not count, in the transaction that advance began.
func (p position) countRows(ctx context.Context, c *conn, rows int) error {
	return c.run(ctx, fmt.Sprintf("UPDATE %s SET row_count = row_count + %d WHERE %s", p.table, rows, p.ofPartition()))
}

// checkNotDropped fails if the missing table t once had rows from this sink. A new table would
// look complete but lack those rows, so the user must decide.
func (p position) checkNotDropped(ctx context.Context, c *conn, t *table) error {
	// Another writer may have created and filled the table since it was found missing.
	dropped, err := c.holds(ctx, "", fmt.Sprintf(`EXISTS (SELECT FROM %s WHERE %s AND row_count > 0) AND NOT EXISTS
		(SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE nspname = %s AND relname = %s)`,
		p.table, p.ofSink(), literal(t.name.schema), literal(t.name.name)))
	if dropped {
		return fmt.Errorf("table %s no longer exists; create the table to continue, or apply the sink with --restart to write the topic to a new table", t.name)
	}
	return err
}

// inherit gives a new sink the positions of the last sink of the same name, if the table still
// has rows. It reports whether it did. The positions are moved and not copied, so the two sinks
// cannot both write a row, even if a node still runs the old sink.
func (p position) inherit(ctx context.Context, c *conn, t *table) (bool, error) {
	isNew := fmt.Sprintf("NOT EXISTS (SELECT FROM %s WHERE %s)", p.table, p.ofSink())
	last := fmt.Sprintf("(SELECT sink_id FROM %s WHERE %s AND row_count > 0 ORDER BY updated_at DESC LIMIT 1)", p.table, p.ofName())
	// All partitions must make the same decision, so the first one decides for them under a lock.
	turn := lock(hash("sink", p.partition.HubID, p.partition.Sink, p.table.schema, p.target))
	if found, err := c.holds(ctx, turn, isNew+" AND "+last+" IS NOT NULL"); err != nil || !found || !t.exists {
		return false, err
	}
	readable, err := c.holds(ctx, "", "has_any_column_privilege("+literal(t.name.String())+", 'SELECT')")
	if err != nil {
		return false, err
	}
	if readable {
		if hasRows, err := c.holds(ctx, "", "EXISTS (SELECT FROM "+t.name.String()+")"); err != nil || !hasRows {
			return false, err
		}
	}
	return true, c.run(ctx, fmt.Sprintf("UPDATE %s SET sink_id = %s WHERE (%s OR %s) AND sink_id = %s", p.table, literal(p.partition.SinkID), p.ofName(), p.ofMarks(""), last))
}
