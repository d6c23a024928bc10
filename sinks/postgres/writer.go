package postgres

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
)

// writer writes the records of one partition. Each batch is one transaction:
//
//  1. Take the partition's advisory lock.
//  2. Move the position from the offset that this writer knows to the end of the batch. If the
//     stored offset differs, another writer was faster, and the transaction ends here.
//  3. COPY the rows, and commit.
//
// Step 2 alone makes delivery exactly once, however many nodes believe that they own the
// partition. If the answer to a commit is lost, the next writer reads the outcome from the position.
//
// The lock in step 1 serves only to find a frozen writer. idle_in_transaction_session_timeout ends
// a transaction whose node froze between two statements. But a session that waits for the rest of
// a COPY is not idle, and PostgreSQL does not apply statement_timeout to that wait either. The
// session would keep its row locks for as long as the node is frozen. Open therefore terminates
// the session that holds the partition's lock, which a user may do to its own sessions.
//
// Columns are added in a separate transaction before step 1. ALTER TABLE waits for all other
// writers, so two writers that both held a lock on the table would deadlock.
type writer struct {
	sink     *Sink
	table    tableName
	position position
	opened   int64          // the offset that Open found
	offset   int64          // the offset that this writer read or stored last
	trail    eventlog.Trail // as Open found it

	retryVersion string // see position.retryVersion; as this writer read or left it
	maxSifted    int
}

// Open implements sinks.Sink. The writer is a sinks.Resumer.
func (s *Sink) Open(ctx context.Context, p sinks.Partition) (sinks.Writer, error) {
	w := &writer{sink: s, maxSifted: maxSifted}
	err := s.pool.use(ctx, func(c *conn) error {
		t, err := readTable(ctx, c, s.name)
		if err != nil {
			return err
		}
		w.table, w.position = t.name, position{table: positionsOf(t), partition: p, target: t.name.name}
		if err := takeOver(ctx, c, w.position.lockKey()); err != nil {
			return err
		}
		if err := w.position.table.create(ctx, c); err != nil {
			return err
		}
		// Without a key, starting again would put a second copy of every row in the table.
		var inherited bool
		if len(s.key) == 0 && s.fromStart {
			if inherited, err = w.position.inherit(ctx, c, t); err != nil {
				return err
			}
		}
		if w.opened, err = w.position.read(ctx, c); err != nil {
			return err
		}
		if w.trail, err = w.position.readTrail(ctx, c); err != nil {
			return err
		}
		if err := c.run(ctx, "COMMIT"); err != nil {
			return err
		}
		if inherited {
			s.warn("table %s has rows from an earlier sink of this name, so the sink continues after those rows; to write the whole topic again, empty the table and apply the sink with --restart", t.name)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	w.offset = w.opened
	return w, nil
}

// takeOver begins a transaction that holds a partition's lock. The previous holder has a second
// to finish.
func takeOver(ctx context.Context, c *conn, key int64) error {
	err := c.run(ctx, begin+"SET LOCAL lock_timeout = '1s';"+lock(key)+setLockTimeout)
	if !hasCode(err, codeLockTimeout) {
		return err
	}
	return c.run(ctx, "ROLLBACK;"+begin+fmt.Sprintf(`SELECT pg_terminate_backend(pid) FROM pg_locks
		WHERE locktype = 'advisory' AND granted AND classid = '%d' AND objid = '%d' AND objsubid = 1
		AND database = (SELECT oid FROM pg_database WHERE datname = current_database());`, key>>32, uint32(key))+lock(key))
}

// Resume implements sinks.Resumer.
func (w *writer) Resume() (offset int64, found bool) { return max(w.opened, 0), w.opened != noOffset }

// Close implements sinks.Writer. A writer holds no connection between batches.
func (w *writer) Close() {}

// Write implements sinks.Writer.
func (w *writer) Write(ctx context.Context, records sinks.Batch) error {
	if len(records.Trail.Marks) > 0 {
		w.position.trail = records.Trail.String()
	}
	err := w.sink.pool.use(ctx, func(c *conn) error {
		if len(records.Records) == 0 {
			if err := w.position.advance(ctx, c, w.offset, records.Next, 0); err != nil {
				return err
			}
			if err := w.position.mark(ctx, c, markRejected, records.Rejected); err != nil {
				return err
			}
			return c.run(ctx, "COMMIT")
		}
		b := w.sink.batches.Get().(*batch)
		defer w.sink.batches.Put(b)
		defer func() { b.rejected = nil }() // the pool must not keep records in memory
		err := w.writeAll(ctx, c, b, records)
		if n := len(records.Records); !isRefusal(err) || n == 1 || n > w.maxSifted {
			return err
		}
		if err := c.rollback(ctx); err != nil {
			return err
		}
		return (&sifter{writer: w, conn: c, batch: b}).write(ctx, records)
	})
	if err == nil {
		w.offset = records.Next
	}
	return err
}

// writeAll writes all of the records or none.
func (w *writer) writeAll(ctx context.Context, c *conn, b *batch, records sinks.Batch) error {
	if err := w.prepare(ctx, c, b, records.Records); err != nil {
		return err
	}
	if err := w.position.advance(ctx, c, w.offset, records.Next, len(records.Records)); err != nil {
		return err
	}
	if err := b.insert(ctx, c); err != nil {
		return err
	}
	return blameRow(c.run(ctx, "COMMIT")) // deferred constraints are checked now
}

// prepare encodes the records, and gives the table the columns that they need.
func (w *writer) prepare(ctx context.Context, c *conn, b *batch, records []*sinks.Record) error {
	t, err := readTable(ctx, c, w.table)
	if err != nil {
		return err
	}
	if !t.exists {
		if err := w.position.checkNotDropped(ctx, c, t); err != nil {
			return err
		}
	}
	// If other writers use up the free columns first, the second round adds the column for the rest.
	for range 4 {
		if t.exists { // a key that no row can have is the table's fault and not the row's
			if _, err := t.keyColumns(w.sink.key); err != nil {
				return err
			}
		}
		if err := b.encode(w.sink, t, records); err != nil {
			return err
		}
		if t.exists && len(b.growth.added) == 0 {
			return nil
		}
		if t, err = w.sink.extend(ctx, c, w.table, b.growth.added); err != nil {
			return err
		}
	}
	return fmt.Errorf("the columns of table %s changed while the sink was adding columns; the sink tries again", w.table)
}
