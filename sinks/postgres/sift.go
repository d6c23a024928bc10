package postgres

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/gemello/gemello/sinks"
)

// maxSifted is the largest batch that a sifter writes. The worker splits a larger batch first, which
// keeps the transaction short.
const maxSifted = 256

// sifter writes a batch that has bad rows in one transaction, and leaves those rows out.
//
// The worker could find the rows too, but each of its attempts reads the table's definition and is
// a transaction, and it waits for each dead letter. A topic with thousands of bad rows would take
// minutes. Here an attempt is a savepoint, and all dead letters are written together. They are
// durable before the position moves past their rows.
type sifter struct {
	*writer
	conn     *conn
	batch    *batch
	rejected []rejection
}

// rejection is a bad row with the reason.
type rejection struct {
	record *sinks.Record
	cause  error
}

func (s *sifter) write(ctx context.Context, all sinks.Batch) error {
	if err := s.sift(ctx, all.Records, all.Next); err != nil {
		return err
	}
	if err := s.writeDeadLetters(ctx); err != nil {
		return err
	}
	var offsets []int64
	for _, r := range s.rejected {
		offsets = append(offsets, r.record.Offset)
	}
	if err := s.position.mark(ctx, s.conn, markRejected, offsets); err != nil {
		return err
	}
	return blameRow(s.conn.run(ctx, "COMMIT"))
}

// sift begins a transaction that moves the position to next and inserts the good rows.
func (s *sifter) sift(ctx context.Context, all []*sinks.Record, next int64) error {
	records, err := s.prepareEncodable(ctx, all)
	if err != nil {
		return err
	}
	if err := s.position.advance(ctx, s.conn, s.offset, next, 0); err != nil {
		return err
	}
	// At the commit, a deferred constraint could not tell which row is bad.
	if err := s.conn.run(ctx, "SET CONSTRAINTS ALL IMMEDIATE; SAVEPOINT attempt"); err != nil {
		return err
	}
	if err := s.insertGood(ctx, records); err != nil {
		return err
	}
	return s.position.countRows(ctx, s.conn, len(all)-len(s.rejected))
}

// prepareEncodable rejects the records that cannot be encoded, and prepares the table for the rest.
func (s *sifter) prepareEncodable(ctx context.Context, records []*sinks.Record) ([]*sinks.Record, error) {
	for len(records) > 0 {
		s.batch.rejected = nil
		err := s.prepare(ctx, s.conn, s.batch, records)
		bad := s.batch.rejected
		if len(bad) == 0 {
			return records, err
		}
		s.rejected = append(s.rejected, bad...)
		records = slices.DeleteFunc(slices.Clone(records), func(r *sinks.Record) bool {
			return slices.ContainsFunc(bad, func(b rejection) bool { return b.record == r })
		})
	}
	return nil, nil
}

// insertGood inserts the records in order. It tries fewer rows at once after a bad row, and more
// after two successes in a row, so that it is quick both with few and with many bad rows.
func (s *sifter) insertGood(ctx context.Context, records []*sinks.Record) error {
	size, succeeded := len(records)/2, false
	for len(records) > 0 {
		size = max(1, min(size, len(records)))
		err := s.attempt(ctx, records[:size])
		switch {
		case err == nil:
			if records = records[size:]; succeeded {
				size *= 2
			}
		case !isRefusal(err):
			return err
		case size == 1:
			s.rejected, records = append(s.rejected, rejection{records[0], err}), records[1:]
		default:
			size /= 2
		}
		succeeded = err == nil
	}
	return nil
}

// attempt inserts all of the records or none.
func (s *sifter) attempt(ctx context.Context, records []*sinks.Record) error {
	err := s.batch.encode(s.sink, s.batch.table, records)
	if err == nil {
		err = s.batch.insert(ctx, s.conn)
	}
	if err == nil {
		return s.conn.run(ctx, "RELEASE attempt; SAVEPOINT attempt")
	}
	if isRefusal(err) {
		if err := s.conn.run(ctx, "ROLLBACK TO attempt"); err != nil {
			return err
		}
	}
	return err
}

func (s *sifter) writeDeadLetters(ctx context.Context) error {
	errs := make([]error, len(s.rejected))
	var all sync.WaitGroup
	for i, r := range s.rejected {
		all.Go(func() { errs[i] = s.position.partition.DeadLetter(ctx, r.record, s.sink.pool.conceal(r.cause)) })
	}
	all.Wait()
	return cmp.Or(errs...)
}
