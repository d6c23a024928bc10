package past

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past/vectors"
	"github.com/gemello/gemello/sql/twoseries"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// leaf evaluates a plan that reads records, for one worker. It writes one of three kinds of entries:
//
//	plan                     sorter  key                                             value
//	projection, the result   output  ORDER BY, time, partition, offset, row, leaf    JSON
//	projection, not the last input   time, partition, offset, row, leaf              stage.Row
//	window or total          input   first instant of the slice, leaf                group key, partial
//
// A leaf with a [seriesPlan] packs many rows into each entry instead.
//
// A window aggregates the part's records by slice and group, until the part ends or the memory is full.
// The slice is part of the key, in an operator that has only one window. Why not an operator with the
// query's window, as the first stage of a pipeline has: that operator expects its records in the order of
// time, but the records of a part begin again at the part's first slice with each device.
type leaf struct {
	w      *worker
	q      *sql.Query
	env    *sql.Env
	index  uint16 // in Query.leaves
	writes bool   // its rows are rows of the result
	each   func() error

	// The leaf takes the records that arrived at from or later. Those before start are early: see
	// lookback.go. Both are Unset if the source is read only within the range.
	from, start windows.Tick

	unseen []sql.PayloadField // the fields that have had no value so far
	reader *twoseries.Reader  // nil unless a field could have two series
	began  bool               // it has taken an event

	groups    *windows.Operator // nil while there are none
	maxBytes  int64             // of groups
	unchecked int               // about how many bytes groups has been given since its size was checked
	// The size is also checked after checkRecords records, whose small values do not count in unchecked.
	uncheckedRecords, checkRecords int

	lo, hi windows.Tick // the slice of the previous record

	plan    *sql.ColumnPlan // nil unless vector loops can compute the groups
	vectors *vectors.Leaf   // nil until the worker reads a page, and if the query has no column plan

	values  []windows.Value
	row     stage.Row
	stretch stretch
	series  *seriesWriter // nil unless the leaf has a [seriesPlan]

	copyKey, copyValue []byte // of the current event, if it may be a duplicate: see dedup.go
}

func newLeaf(w *worker, q *sql.Query, maxBytes int) *leaf {
	plans := w.run.q
	l := &leaf{w: w, q: q, index: uint16(slices.Index(plans.leaves, q)), writes: slices.Contains(plans.Outputs, q), maxBytes: int64(maxBytes)}
	l.unseen = q.PayloadFields()
	if w.run.o.replay == nil {
		l.reader = plans.seriesReaders[l.index]
	}
	if plan := w.run.series[l.index]; plan != nil {
		l.series = &seriesWriter{seriesPlan: plan}
	}
	l.checkRecords = max(maxBytes/vectors.MaxValue/(1+len(q.Args)), 1)
	if plan := q.ColumnPlan(); plan != nil && plan.Groups {
		l.plan = plan
	}
	if l.from, l.start = windows.Unset, windows.Unset; plans.readsBefore(q.Source) > 0 && w.run.o.replay == nil {
		l.start = w.run.start
		l.from = l.start - plans.lookback[q]
	}
	l.each = func() error {
		if err := w.pacer.step(0); err != nil {
			return err
		}
		return l.takeRow()
	}
	return l
}

// Step implements vectors.Host.
func (l *leaf) Step() error { return l.w.pacer.step(0) }

// take processes the event that the scanner shows.
func (l *leaf) take() error {
	q, env, arrival := l.q, l.env, l.w.at
	replays := l.w.run.o.replay != nil // leaf.replay has then given the event its time
	if arrival < l.from || (replays && !l.w.replayed.counts) {
		return nil
	}
	if len(l.unseen) > 0 {
		l.unseen, l.began = l.w.run.seen.note(l.unseen, env, !l.began), true
	}
	if q.Timestamp != nil && !replays {
		t, ok := q.EventTime(env)
		if !ok {
			l.reject(takeErrors(env, remark.NoTime))
			return nil
		}
		env.Timestamp = min(max(t, windows.MinTick), windows.MaxTick)
	}
	l.noteOldest()
	if !q.Applies() {
		return l.takeRow()
	}
	err := q.EachApplied(env, l.each)
	if l.failed(); errors.Is(err, sql.ErrTooMuch) {
		return nil
	}
	return err
}

// noteOldest updates part.oldest for the current event. The graph does that itself for a record that may be a duplicate.
func (l *leaf) noteOldest() {
	if l.from < l.start && len(l.copyKey) == 0 && !l.isEarly() {
		l.w.part.oldest = min(l.w.part.oldest, l.env.Timestamp)
	}
}

// failed reports whether an expression has failed, and then rejects the event.
func (l *leaf) failed() bool {
	if len(l.env.Errors) == 0 {
		return false
	}
	l.reject(takeErrors(l.env, remark.Failed))
	return true
}

// takeRow processes the event, or one of the rows that APPLY makes of it.
func (l *leaf) takeRow() error {
	w, q, env := l.w, l.q, l.env
	if accepted := q.Fits(env) && q.Accept(env); l.failed() || !accepted {
		return nil
	}
	if w.part.info.Open {
		w.noteOpen()
	}
	if w.part.watched && l.reader != nil {
		l.inspectSeries()
	}

	if q.Window != nil {
		return l.aggregate()
	}
	if w.run.hasStretches() {
		return l.takeIntoStretch()
	}
	if l.writes {
		if w.key = l.appendPlace(q.AppendSortKey(w.key[:0], env)); !w.render(q, env) {
			l.failed()
			return nil
		}
		return w.output.add(w.key, w.text)
	}
	e, row := &w.envelope, &l.row
	if row.Values = q.AppendValues(row.Values[:0], env); l.failed() {
		return nil
	}
	if l.series != nil {
		return l.takeIntoSeries(row.Values)
	}

	row.Time, row.Origin, row.Offset = env.Timestamp, e.Partition, sql.EventOffset(e.Offset, e.Event)
	row.ID = stage.MixID(stage.MixID(uint64(e.Offset), uint64(e.Partition)), uint64(w.rows))
	w.key, w.text = l.appendPlace(w.key[:0]), rowstore.AppendRow(w.text[:0], row)
	if l.isEarly() {
		w.text = append(w.text, 1) // any byte after the row marks it as early
	}
	if len(l.copyKey) > 0 {
		l.copyValue = append(appendField(l.copyValue, w.key), w.text...)
		return nil
	}
	return w.input.add(w.key, w.text)
}

// appendPlace appends the place of the current row in the order of time.
func (l *leaf) appendPlace(key []byte) []byte {
	w := l.w
	key = binary.BigEndian.AppendUint32(appendTime(key, l.env.Timestamp), uint32(w.envelope.Partition))
	key = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(key, uint64(w.envelope.Offset)), w.rows)
	w.rows++
	return binary.BigEndian.AppendUint16(key, l.index)
}

// leafOf returns the index of the leaf that has written the key of an entry.
func leafOf(key []byte) uint16 { return binary.BigEndian.Uint16(key[len(key)-2:]) }
