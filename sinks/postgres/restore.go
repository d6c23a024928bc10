package postgres

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/sinks"
)

var _ sinks.Verifier = (*writer)(nil)

// Verify implements sinks.Verifier.
func (w *writer) Verify(ctx context.Context) (same bool, err error) {
	err = w.sink.pool.use(ctx, func(c *conn) (err error) {
		same, err = c.holds(ctx, begin, fmt.Sprintf("EXISTS (SELECT FROM %s WHERE %s AND coalesce(next_offset, %d) = %d)",
			w.position.table, w.position.ofPartition(), noOffset, w.offset))
		return err
	})
	return same, err
}

// Emptied implements sinks.Verifier. Other partitions may have begun to fill the table again, so
// the table counts as emptied if the new positions account for all of its rows.
func (w *writer) Emptied(ctx context.Context) (emptied bool, err error) {
	if len(w.sink.key) > 0 { // a row that is written again replaces itself
		return true, nil
	}
	err = w.sink.pool.use(ctx, func(c *conn) (err error) {
		emptied, err = c.holds(ctx, begin, fmt.Sprintf("NOT EXISTS (SELECT FROM %s OFFSET (SELECT sum(row_count) FROM %s WHERE %s))",
			w.table, w.position.table, w.position.ofSink()))
		if hasCode(err, codeNoTable) || hasCode(err, codeNoPrivilege) {
			emptied, err = hasCode(err, codeNoTable), nil
		}
		return err
	})
	if err == nil && !emptied {
		w.sink.warn("the sink's position has vanished from table %s, so rows may be missing from table %s; if the database was restored, apply the sink with --restart and with the time of the backup as --from", w.position.table, w.table)
	}
	return emptied, err
}
