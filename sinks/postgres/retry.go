package postgres

import (
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/sinks"
)

var _ sinks.Retrier = (*writer)(nil)

// Pending implements sinks.Retrier.
func (w *writer) Pending(ctx context.Context, letters []sinks.Letter) (pending []sinks.Letter, err error) {
	err = w.sink.pool.use(ctx, func(c *conn) (err error) {
		if w.retryVersion, err = w.position.retryVersion(ctx, c); err != nil {
			return err
		}
		for chunk := range slices.Chunk(letters, markBlock) {
			offsets := make([]int64, len(chunk))
			for i, l := range chunk {
				offsets[i] = l.Offset
			}
			rejected, retried, err := w.position.marks(ctx, c, offsets)
			if err != nil {
				return err
			}
			for _, l := range chunk {
				if !retried[l.Offset] && (rejected[l.Offset] || l.Own && !l.Tracked) {
					pending = append(pending, l)
				}
			}
		}
		return nil
	})
	return pending, err
}

// errNewerRow ends a transaction during which another partition has received a newer row.
var errNewerRow = errors.New("the retry of a failed row was rolled back, because the sink received a newer row from another partition in the meantime")

// Retry implements sinks.Retrier.
func (w *writer) Retry(ctx context.Context, records []*sinks.Record, later sinks.Later) (outcomes []error, err error) {
	use := func(f func(context.Context, *conn) error) error {
		ctx, cancel := context.WithTimeout(ctx, w.sink.Limits().Timeout)
		defer cancel()
		return w.sink.pool.use(ctx, func(c *conn) error { return f(ctx, c) })
	}
	newer := &newerRows{position: w.position, key: w.sink.key, later: later}
	if err := use(func(ctx context.Context, c *conn) (err error) {
		newer.table, err = readTable(ctx, c, w.table)
		return err
	}); err != nil {
		return nil, err
	}
	newer.watch(records)
	for len(outcomes) < len(records) {
		if _, err := newer.read(ctx); err != nil {
			return outcomes, err
		}
		rest := records[len(outcomes):]
		err := use(func(ctx context.Context, c *conn) error {
			done, err := w.retrySome(ctx, c, rest[:min(len(rest), maxSifted)], newer)
			outcomes = append(outcomes, done...)
			return err
		})
		if err != nil && !errors.Is(err, errNewerRow) {
			return outcomes, err
		}
	}
	return outcomes, nil
}

// retrySome writes rows and marks them in one transaction. The transaction commits only if no other
// writer has written or retried anything in the partition since Pending.
func (w *writer) retrySome(ctx context.Context, c *conn, records []*sinks.Record, newer *newerRows) ([]error, error) {
	if _, err := newer.confirm(ctx, c); err != nil {
		return nil, err
	}
	s := &sifter{writer: w, conn: c, batch: &batch{outdated: newer.isOutdated}}
	wanted := slices.DeleteFunc(slices.Clone(records), newer.isReplaced)
	if err := s.sift(ctx, wanted, w.offset); err != nil {
		return nil, err
	}
	if version, err := w.position.retryVersion(ctx, c); err != nil {
		return nil, err
	} else if version != w.retryVersion {
		return nil, errOvertaken
	}
	// The rows are locked now, so a record that is not in the topic yet is written after them.
	if changed, err := newer.read(ctx); err != nil {
		return nil, err
	} else if changed {
		return nil, errNewerRow
	}
	// The same holds for another partition's dead letter whose retry has not committed yet.
	if changed, err := newer.confirm(ctx, c); err != nil {
		return nil, err
	} else if changed {
		return nil, errNewerRow
	}
	outcomes := make([]error, len(records))
	var settled []int64
	for i, r := range records {
		if at := slices.IndexFunc(s.rejected, func(bad rejection) bool { return bad.record == r }); at >= 0 {
			outcomes[i] = w.sink.pool.conceal(s.rejected[at].cause)
			continue
		}
		if settled = append(settled, r.Offset); newer.isReplaced(r) {
			outcomes[i] = sinks.ErrSkipped
		}
	}
	if err := w.position.mark(ctx, c, markRetried, settled); err != nil {
		return nil, err
	}
	version, err := w.position.retryVersion(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := c.run(ctx, "COMMIT"); err != nil {
		return nil, err
	}
	w.retryVersion = version
	return outcomes, nil
}
