package postgres

import (
	"context"
	"fmt"
	"strconv"
	"strings"
)

// A mark records what has become of a dead letter's record, in the transaction that decided it.
//
// The dead-letter topic cannot tell whether a row is missing from the table. A letter is written
// before its batch commits, and after a crash or a restore the same row may be accepted.
//
// Marks are rows of the table of positions (docs/internals/formats/sink-positions.md), because that
// table is restored together with the data, and the sink's user may not be allowed to create another.
type mark string

const (
	markRejected mark = "rejected" // the position has passed the record without its row
	markRetried  mark = "retried"  // a retry has written the row, or has found a newer row
	markBlock         = 1024       // the offsets that share a row
)

// ofMarks selects the rows of marks whose names continue with prefix.
func (p position) ofMarks(prefix string) string {
	return fmt.Sprintf("hub_id = %s AND starts_with(sink, %s) AND table_name = %s AND topic_id = '%x'",
		literal(p.partition.HubID), literal(p.partition.Sink+"/"+prefix), literal(p.target), p.partition.TopicID)
}

// ofMark selects this partition's rows of a mark.
func (p position) ofMark(m mark) string {
	return fmt.Sprintf("%s AND sink_id = %s AND partition = %d", p.ofMarks(string(m)), literal(p.partition.SinkID), p.partition.Number)
}

func (p position) markName(m mark, block int64) string {
	return literal(fmt.Sprintf("%s/%s/%d", p.partition.Sink, m, block))
}

// mark marks offsets, in the transaction that advance began.
func (p position) mark(ctx context.Context, c *conn, m mark, offsets []int64) error {
	if len(offsets) == 0 {
		return nil
	}
	blocks := map[int64][]byte{}
	for _, offset := range offsets {
		blocks[offset/markBlock] = fmt.Appendf(blocks[offset/markBlock], "%d ", offset)
	}
	var values []string
	for block, list := range blocks {
		values = append(values, p.markRow(m, block, string(list)))
	}
	return c.run(ctx, p.upsertMarks(strings.Join(values, ", "), "stored.topic || excluded.topic"))
}

func (p position) markRow(m mark, block int64, text string) string {
	return fmt.Sprintf("(%s, %s, %s, %s, '%x', %d, %s)", literal(p.partition.HubID), p.markName(m, block),
		literal(p.partition.SinkID), literal(p.target), p.partition.TopicID, p.partition.Number, literal(text))
}

// upsertMarks returns the statement that inserts rows. An existing row gets the text of the expression merged.
func (p position) upsertMarks(rows, merged string) string {
	const key = "hub_id, sink, sink_id, table_name, topic_id, partition"
	return fmt.Sprintf("INSERT INTO %s AS stored (%s, topic) VALUES %s ON CONFLICT (%[2]s) DO UPDATE SET topic = %[4]s, updated_at = now()", p.table, key, rows, merged)
}

// marks returns the rejected and the retried offsets, in the blocks of the given offsets.
func (p position) marks(ctx context.Context, c *conn, offsets []int64) (rejected, retried map[int64]bool, err error) {
	if rejected, err = p.marked(ctx, c, markRejected, offsets); err == nil {
		retried, err = p.marked(ctx, c, markRetried, offsets)
	}
	return rejected, retried, err
}

// marked returns the offsets that have a mark, in the blocks of the given offsets.
func (p position) marked(ctx context.Context, c *conn, m mark, offsets []int64) (map[int64]bool, error) {
	var blocks []string
	for i, offset := range offsets {
		if i == 0 || offset/markBlock != offsets[i-1]/markBlock {
			blocks = append(blocks, p.markName(m, offset/markBlock))
		}
	}
	result, err := c.exec(ctx, fmt.Sprintf("SELECT topic FROM %s WHERE %s AND sink IN (%s)", p.table, p.ofMark(m), strings.Join(blocks, ", ")))
	if err != nil {
		return nil, err
	}
	found := map[int64]bool{}
	for _, row := range result.Rows {
		for text := range strings.FieldsSeq(string(row[0])) {
			offset, err := strconv.ParseInt(text, 10, 64)
			if err != nil {
				return nil, fmt.Errorf("the sink's position table %s has an invalid offset in its list of %s rows: %w", p.table, m, err)
			}
			found[offset] = true
		}
	}
	return found, nil
}

// retryVersion returns a text that changes whenever a retry commits in the partition.
func (p position) retryVersion(ctx context.Context, c *conn) (string, error) {
	result, err := c.exec(ctx, fmt.Sprintf("SELECT sum(octet_length(topic)) FROM %s WHERE %s", p.table, p.ofMark(markRetried)))
	if err != nil || len(result.Rows) == 0 {
		return "", err
	}
	return string(result.Rows[0][0]), nil
}
