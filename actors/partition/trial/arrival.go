package trial

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/sql"
)

// arrive gives an arrival to the records that have none: their event time, but never
// before the record above. A log takes records in one order, so one that is out of order
// has come late. In order, the records are sorted by their event times before.
func (s *source) arrive(ctx context.Context, inOrder bool) {
	var timed *sql.Query
	for _, q := range s.queries {
		if first := q.First(); timed == nil && first.Timestamp != nil {
			timed = first
		}
	}
	var scanner *sql.Scanner
	if timed != nil {
		scanner = sql.NewScanner(timed)
	}
	if inOrder && timed != nil {
		s.sort(ctx, scanner, timed)
	}
	last, env := windows.Unset, &sql.Envelope{}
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
			if scanner == nil {
				r.Arrival += Step
			} else if e, ok := eventTime(scanner, timed, r, env); ok {
				r.Arrival = max(last, e)
			}
		}
		last = max(last, r.Arrival)
	}
}

// sort puts records in the order of their event times. Those without one keep their place
// behind the record above.
func (s *source) sort(ctx context.Context, scanner *sql.Scanner, timed *sql.Query) {
	times, order := make([]windows.Tick, len(s.records)), make([]int, len(s.records))
	last, env := windows.MinTick, &sql.Envelope{}
	for i := range s.records {
		if ctx.Err() != nil {
			return
		}
		order[i] = i
		if e, ok := eventTime(scanner, timed, &s.records[i], env); ok {
			last = e
		}
		times[i] = last
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(times[a], times[b]) })
	sorted := make([]Record, len(order))
	for i, from := range order {
		sorted[i] = s.records[from]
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

// eventTime evaluates TIMESTAMP BY for a record that has not arrived yet. It uses env.
func eventTime(scanner *sql.Scanner, q *sql.Query, r *Record, env *sql.Envelope) (windows.Tick, bool) {
	r.describe(env, q, Start)
	if scanner.Scan(device.JSONText(r.Payload), env) != nil {
		return 0, false
	}
	return q.EventTime(scanner.Env(0))
}

// describe fills in what a query sees of a record beside its payload.
func (r *Record) describe(env *sql.Envelope, q *sql.Query, arrival windows.Tick) {
	*env = sql.Envelope{Enqueued: arrival, Processed: arrival, Partition: r.Partition, Key: r.Key}
	if q.FromDevices {
		env.DeviceID = partition.Text(r.Key)
	}
}
