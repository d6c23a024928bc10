package analytic

import (
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// maxListBytes bounds the values of a list, as it does in a window. One more value may lie beyond it.
const maxListBytes = 1 << 20

// evaluate adds the current row to a call's track, and returns the call's result for that row.
func (s *Stage) evaluate(c *sql.AnalyticCall, t *track) windows.Value {
	switch c.Kind {
	case sql.AnalyticLag:
		return s.lag(c, &t.queues[0])
	case sql.AnalyticLast:
		return s.last(c, &t.queues[0])
	case sql.AnalyticIsFirst:
		return s.isFirst(c, &t.queues[0])
	case sql.AnalyticTotal:
		return s.total(c, t)
	case sql.AnalyticExtreme, sql.AnalyticTopOne:
		return s.best(c, t)
	case sql.AnalyticCollectTop:
		return s.collectTop(c, t)
	case sql.AnalyticSpikeAndDip, sql.AnalyticChangePoint:
		return s.anomaly(c, t)
	}
	q := &t.queues[0]
	if s.expire(c, q); s.counts(c) {
		s.pushValue(q, &s.row.Values[c.Value])
	}
	if c.Kind == sql.AnalyticFirst {
		return s.oldest(c, q, 1)
	}
	return s.collect(c, q)
}

// counts reports whether a call takes the current row into account.
func (s *Stage) counts(c *sql.AnalyticCall) bool {
	return (c.When == sql.NoColumn || !s.row.Values[c.When].IsNull()) && !(c.SkipNulls && s.row.Values[c.Value].IsNull())
}

// expired reports whether the oldest entry of a queue is too old for the current row.
func (s *Stage) expired(c *sql.AnalyticCall, q *queue) bool {
	return q.len > 0 && s.front(q).time <= s.row.Time-c.Duration && s.err == nil
}

// expire removes the entries that are too old for the current row.
func (s *Stage) expire(c *sql.AnalyticCall, q *queue) {
	for s.expired(c, q) {
		s.popFront(q)
	}
}

// oldest returns the oldest value of a queue that has at least n values, and otherwise the default.
func (s *Stage) oldest(c *sql.AnalyticCall, q *queue, n int64) windows.Value {
	switch {
	case q.len >= n:
		return s.decode(s.front(q).payload)
	case c.Default != sql.NoColumn:
		return s.row.Values[c.Default]
	}
	return windows.Value{}
}

func (s *Stage) lag(c *sql.AnalyticCall, q *queue) windows.Value {
	s.expire(c, q)
	v := s.oldest(c, q, c.Count)
	if s.counts(c) {
		if q.len == c.Count {
			s.popFront(q)
		}
		s.pushValue(q, &s.row.Values[c.Value])
	}
	return v
}

func (s *Stage) last(c *sql.AnalyticCall, q *queue) windows.Value {
	if !s.counts(c) {
		s.expire(c, q)
		return s.oldest(c, q, 1)
	}
	if q.len > 0 {
		s.popFront(q)
	}
	s.pushValue(q, &s.row.Values[c.Value])
	return s.row.Values[c.Value]
}

// isFirst keeps the first row of the current interval as an entry without a value.
func (s *Stage) isFirst(c *sql.AnalyticCall, q *queue) windows.Value {
	if q.len > 0 && intervalEnd(s.front(q).time, c.Edge, c.Duration) < s.row.Time {
		s.popFront(q)
	}
	if q.len > 0 || !s.counts(c) {
		return windows.BigintOf(0)
	}
	s.push(q, nil)
	return windows.BigintOf(1)
}

// intervalEnd returns the least time edge + k*length that is not before t.
func intervalEnd(t, edge, length windows.Tick) windows.Tick {
	rest := (edge - t) % length
	if rest < 0 {
		rest += length
	}
	return t + rest
}

func (s *Stage) collect(c *sql.AnalyticCall, q *queue) windows.Value {
	list := make([]windows.Value, 0, min(q.len, windows.MaxListed))
	size := 0
	for e := range s.all(q) {
		if len(list) == windows.MaxListed || size > maxListBytes {
			s.fail(c, windows.ErrLongList)
			break
		}
		size += len(e.payload)
		list = append(list, s.decode(e.payload))
	}
	return listOf(list)
}

// listOf returns an array, or NULL for no values, as an aggregate of a window does.
func listOf(values []windows.Value) windows.Value {
	if len(values) == 0 {
		return windows.Value{}
	}
	return windows.ArrayOf(values)
}
