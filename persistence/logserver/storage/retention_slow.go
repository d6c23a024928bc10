package storage

import (
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

const longestRunSpan = 30 * time.Minute

// runSpan returns for how long a run may grow in a topic with the given retention.
//
// A record must be deleted within a tenth of its retention period, or within an hour. Retention
// deletes a run when the run's newest record is due, and a slow topic could need a year to fill a
// run. So the allowed delay is divided in two: a run ends after one half, and retention looks at
// the topic at least once in the other half.
//
// A run is longer than that if an earlier release wrote it, or if the retention was shortened
// afterwards. retained.trim deletes the front of such a run. Trimming alone would not be enough,
// because it depends on the timestamps that producers have chosen.
func runSpan(retention time.Duration) time.Duration {
	switch {
	case retention < 0:
		return longestRunSpan
	case retention == 0: // the log's default, which is at least an hour on a node
		retention = time.Hour
	}
	return min(max(retention/20, time.Second), longestRunSpan)
}

// shortestRunSpan returns the shortest runSpan of all topics.
func (l *Log) shortestRunSpan() time.Duration {
	span := runSpan(l.opts.Retention)
	for _, t := range l.directory.Load().topics {
		if t.conf.delete {
			span = min(span, runSpan(t.conf.retention))
		}
	}
	return span
}

// datedOffset is the largest timestamp (ms) of the first batch at or after an offset.
type datedOffset struct{ offset, date int64 }

// trim makes the expired batches at the front of the oldest run due, once the first batch is
// overdue by slack. wallBefore is r.before on the wall clock. Both arguments are in ms.
//
// A batch has no own time, so three estimates must agree that it has expired. Its distance from the
// run's newest timestamp is wrong if a producer has dated a record in the future. Its distance from
// the wall clock is wrong if that clock is ahead. Both are wrong if the run spans a step of the
// clock or a time in which the log was closed, as the runs of earlier releases can. The batch's
// distance from own time includes neither. That estimate can delay the deletion of a batch, but only
// until the whole run is due.
func (r *retained) trim(db pebble.Reader, wallBefore, slack int64) {
	if len(r.front) == 0 {
		return
	}
	m := r.front[0]
	expired := func(date int64) bool { return date < min(wallBefore, r.before) && m.ownOf(date) < r.before }
	// The note saves reading a batch of every partition in every round.
	if oldest := r.p.oldest.Load(); oldest != nil && oldest.offset == m.first && !expired(oldest.date+slack) {
		return
	}
	var head run
	var bytes int64
	// A damaged batch must not stop retention. It is deleted later, together with its run.
	_ = eachBatch(db, r.p.uid, m.first, m.next, func(_ int64, value []byte) (bool, error) {
		h, err := batch.Peek(value)
		if err != nil {
			return false, err
		}
		date := h.MaxTimestamp
		if bytes == 0 {
			r.p.oldest.Store(&datedOffset{m.first, date})
			date += slack
		}
		if h.MaxTimestamp < 0 || !expired(max(date, h.MaxTimestamp)) { // the sum may have overflowed
			return false, nil
		}
		bytes += int64(len(value))
		if !h.Transactional() || h.Control() { // the records of a transaction stay as long as its marker
			head.next, head.bytes = h.Next(), bytes
		}
		return true, nil
	})
	if head.next <= r.due {
		return
	}
	m.first, m.bytes = head.next, m.bytes-head.bytes
	r.front = append([]run{head, m}, r.front[1:]...)
	r.take()
}
