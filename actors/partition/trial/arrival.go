package trial

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// arrive gives an arrival to the records that have none: their event time, but never
// before the record above. A log takes records in one order, so one that is out of order
// has come late. In order, the records are sorted by their event times before.
func (s *source) arrive(ctx context.Context, inOrder bool, twin func(*Record) []byte) {
	timed := s.newTimeReader(twin)
	if inOrder && timed != nil {
		s.sort(ctx, timed)
	}
	last := windows.Unset
	for i := range s.records {
		if ctx.Err() != nil {
			return // the first record that is applied reports it
		}
		r := &s.records[i]
		if r.Arrival == windows.Unset {
			r.Arrival = last
			if last == windows.Unset {
				r.Arrival = Start
			}
			if timed == nil {
				r.Arrival += Step
			} else if e, ok := timed.eventTime(r, Start); ok {
				r.Arrival = max(last, e)
			}
		}
		last = max(last, r.Arrival)
	}
}

// sort puts records in the order of their event times. Those without one keep their place
// behind the record above. A record whose event time would be its arrival is left out: a file has no
// arrival times, and Azure's test tools skip such a record.
func (s *source) sort(ctx context.Context, timed *timeReader) {
	times, order := make([]windows.Tick, len(s.records)), make([]int, 0, len(s.records))
	last := windows.MinTick
	for i := range s.records {
		if ctx.Err() != nil {
			return
		}
		if e, ok := timed.eventTime(&s.records[i], Start); ok {
			if timed.followsArrival(&s.records[i], e) {
				continue
			}
			last = e
		}
		order, times[i] = append(order, i), last
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(times[a], times[b]) })
	s.reorder(order)
}

// reorder keeps the records with the given indexes, in that order. It takes over the list.
func (s *source) reorder(order []int) {
	sorted := make([]Record, len(order))
	for i, from := range order {
		sorted[i], order[i] = s.records[from], s.index(from)
	}
	s.records, s.order = sorted, order
}

// index is that of a record among those that were given.
func (s *source) index(i int) int {
	if s.order != nil {
		return s.order[i]
	}
	return i
}

// timeReader evaluates TIMESTAMP BY for records that have not arrived yet.
type timeReader struct {
	query    *sql.Query
	scanner  *sql.Scanner
	format   payload.Format
	decoder  payload.Decoder
	envelope sql.Envelope
	twin     func(*Record) []byte // see Options.Twin
	twins    *twins.Table
	last     windows.Tick // the latest time so far
}

// newTimeReader returns a reader for the source's first TIMESTAMP BY, or nil if it has none.
func (s *source) newTimeReader(twin func(*Record) []byte) *timeReader {
	for _, q := range s.queries {
		if q.Timestamp != nil {
			timed := &timeReader{query: q, scanner: sql.NewScanner(q), format: s.format, twin: twin, last: windows.MinTick}
			timed.scanner.Env(0).Functions, timed.decoder.Functions = s.calls, s.calls
			return timed
		}
	}
	return nil
}

// followsArrival reports whether a record of a topic, which has the event time at if it arrives at
// Start, takes that time from its arrival.
func (t *timeReader) followsArrival(r *Record, at windows.Tick) bool {
	if t.query.FromDevices {
		return false // a payload cannot state the arrival of a device's message
	}
	other, _ := t.eventTime(r, Start-windows.Day)
	return other != at
}

// eventTime returns the time of the first event of a record that has a time, for an assumed arrival.
func (t *timeReader) eventTime(r *Record, arrival windows.Tick) (at windows.Tick, ok bool) {
	r.describe(&t.envelope, t.query, arrival)
	t.findTwin(r)
	defer func() { t.last = max(t.last, at) }()
	t.decoder.Scan(&t.format, r.Payload, t.scanner, &t.envelope, func() bool {
		at, ok = t.query.EventTime(t.scanner.Env(0))
		return !ok
	})
	return at, ok
}

// describe fills in what a query sees of a record beside its payload.
func (r *Record) describe(env *sql.Envelope, q *sql.Query, arrival windows.Tick) {
	*env = sql.Envelope{Enqueued: arrival, Processed: arrival, Partition: r.Partition, Key: r.Key}
	if len(r.Headers) > 0 {
		pipelines.ShowProperties(env, r.Headers, q.FromDevices)
	}
	if q.FromDevices {
		env.DeviceID = partition.Text(r.Key)
	}
}
