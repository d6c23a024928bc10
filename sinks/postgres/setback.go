package postgres

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
)

// markTrail names the row that holds a partition's trail. A column would be simpler, but the sink's
// user may not be allowed to alter the table of positions.
const markTrail mark = "trail"

var _ sinks.Rewinder = (*writer)(nil)

// Trail implements sinks.Rewinder.
func (w *writer) Trail() eventlog.Trail { return w.trail }

// Rewind implements sinks.Rewinder.
func (w *writer) Rewind(ctx context.Context, offset int64, trail eventlog.Trail) error {
	p := &w.position
	p.trail = trail.String()
	err := w.sink.pool.use(ctx, func(c *conn) error {
		if err := p.advance(ctx, c, w.offset, offset, 0); err != nil {
			return err
		}
		// The mark of a lost record would keep a new dead letter at its offset from being retried.
		return c.run(ctx, fmt.Sprintf(`UPDATE %s SET topic = coalesce((SELECT string_agg(o || ' ', '')
			FROM unnest(string_to_array(trim(topic), ' ')) o WHERE o::bigint < %d), '') WHERE %s OR %s; COMMIT`,
			p.table, offset, p.ofMark(markRejected), p.ofMark(markRetried)))
	})
	if err == nil {
		w.offset = offset
	}
	return err
}

// readTrail returns the stored trail, or the zero value if there is none.
func (p position) readTrail(ctx context.Context, c *conn) (trail eventlog.Trail, err error) {
	result, err := c.exec(ctx, fmt.Sprintf("SELECT topic FROM %s WHERE %s", p.table, p.ofMark(markTrail)))
	if err == nil && len(result.Rows) > 0 {
		err = trail.UnmarshalText(result.Rows[0][0])
	}
	return trail, err
}

// storeTrail returns the statement that stores the trail, if there is one.
func (p position) storeTrail() string {
	if p.trail == "" {
		return ""
	}
	return p.upsertMarks(p.markRow(markTrail, 0, p.trail), "excluded.topic") + ";"
}
