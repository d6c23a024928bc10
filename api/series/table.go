package series

import (
	"errors"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// ErrTimeUp ends a [Source] whose time is over.
var ErrTimeUp = errors.New("the time for reading the topic is over")

var errRepeated = errors.New("all records were read again")

// Source calls visit with the records of a topic from [Query.Since] on, and stops at the first error. It
// returns [ErrTimeUp] once the share of the request's time has passed that the function share returns.
type Source func(share func() float64, visit func(*Record) error) error

// Reduce computes the result of a query from the newest version of each row. It reads a topic again only
// if some rows may have several versions.
func Reduce(q Query, topic string, source Source) (Result, error) {
	t := table{source: source, last: map[int32]int64{}}
	needsIndex := func() bool { return !q.AllVersions && t.all.NeedsIndex() }
	reducer := NewReducer(q)
	ends := reducer.ends // also of the rows that are missing
	err := source(func() float64 {
		if needsIndex() {
			return 0.25 // leaves time for the other passes
		}
		return 1
	}, func(r *Record) error {
		t.all.Add(&r.Version)
		t.last[r.Partition] = r.Offset
		if end := r.Version.Label.End; r.Version.Labeled && !ends.Has(end) && reducer.selects(r) { // by another time than its window's end
			ends = ends.Join(windows.Instant(end))
		}
		reducer.Add(r)
		return nil
	})
	if err != nil && !errors.Is(err, ErrTimeUp) {
		return Result{}, err
	}
	complete, index := err == nil, &newest.Index{}
	if needsIndex() {
		index, err = newest.Resolve(func(_ *newest.Need, visit func(*newest.Record)) error {
			return t.again(func(r *Record) {
				r.Version.Outside = !reducer.selects(r)
				visit(&r.Version)
			})
		}, t.all, newest.Options{Explains: q.Doubts.Explains})
		if err != nil || index.Hidden > 0 { // without an index, no rows are better than doubled rows
			reducer = NewReducer(q)
		}
		if err == nil && index.Hidden > 0 {
			err = t.again(func(r *Record) {
				if !index.Hides(r.Version.Place) {
					reducer.Add(r)
				}
			})
		}
		if err != nil && !errors.Is(err, ErrTimeUp) {
			return Result{}, err
		}
	}

	result := reducer.Result()
	result.Complete, result.Replaced = complete && err == nil, index.Hidden

	reported := q.Doubts.Reported(doubts.Selection{Ends: ends})
	result.Doubts = q.Doubts.Periods(reported)
	result.Warnings = append(q.Doubts.AddWarning(index.Warnings(topic), reported), q.Doubts.RemarksOn(ends)...)
	return result, nil
}

// table is the records that the first pass has read.
type table struct {
	source Source
	all    newest.Summary
	last   map[int32]int64 // offsets by partition
}

// again visits the same records once more.
func (t *table) again(visit func(*Record)) error {
	left := t.all.Records()
	err := t.source(func() float64 { return 1 }, func(r *Record) error {
		if last, known := t.last[r.Partition]; !known || r.Offset > last {
			return nil
		}
		r.Version.Place, r.Version.Time, r.Version.Body = newest.Place{Part: r.Partition, Row: r.Offset}, r.Timestamp.UnixMilli(), r.Value
		visit(r)
		left--
		if left == 0 {
			return errRepeated
		}
		return nil
	})
	if errors.Is(err, errRepeated) {
		return nil
	}
	return err
}

// timeOf returns the time of a row apart from its columns.
func (r *Reducer) timeOf(record *Record) time.Time {
	if record.Version.Labeled && !r.q.AllVersions {
		return time.UnixMilli(record.Version.Label.End.Millis())
	}
	return record.Timestamp
}

// selects reports whether Add would count a record, if only as unreadable.
func (r *Reducer) selects(record *Record) bool {
	at := r.timeOf(record)
	if r.q.Time != "" {
		members, _ := r.scanner.Scan(record.Value, record.Sender) // an unreadable record has no time column
		if t, ok := column(members, r.q.Time).Time(); ok {
			at = t
		}
	}
	return r.inRange(record, at)
}
