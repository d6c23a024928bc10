package analytic

import (
	"errors"
	"math"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// totals are those of the values in a track's queue.
type totals struct {
	floats  int64 // how many of the values are floats
	sum     exact
	squares exact // only for variances and standard deviations
}

// total computes COUNT, SUM, AVG, VAR, VARP, STDEV and STDEVP.
func (s *Stage) total(c *sql.AnalyticCall, t *track) windows.Value {
	q, kind := &t.queues[0], c.Aggregate.Kind
	if !kind.Numeric() {
		s.expire(c, q)
		if s.counts(c) {
			s.push(q, nil)
		}
		return windows.BigintOf(q.len)
	}
	if t.totals == nil {
		t.totals = new(totals)
	}
	for s.expired(c, q) {
		v := s.decode(s.front(q).payload)
		s.include(t.totals, kind, &v, -1)
		s.popFront(q)
	}
	if v, ok := s.number(c); ok {
		s.include(t.totals, kind, &v, +1)
		s.pushValue(q, &v)
	}
	v, err := t.totals.result(&c.Aggregate, q.len, &s.scratch)
	if err != nil {
		s.fail(c, err)
	}
	return v
}

// number returns the current row's value as a number, and reports whether the call takes it. Any
// other value than NULL that is not a number causes a dead letter.
func (s *Stage) number(c *sql.AnalyticCall) (windows.Value, bool) {
	if !s.counts(c) {
		return windows.Value{}, false
	}
	v := s.row.Values[c.Value]
	if v.Kind() == windows.String {
		v, _ = windows.ParseNumber(v.Str())
	}
	if v.Kind() == windows.Bigint || v.Kind() == windows.Float && v.Float()-v.Float() == 0 {
		return v, true
	}
	s.fail(c, errors.New("the argument is not a number; to skip such values, write TRY_CAST(… AS float)"))
	return v, false
}

// include adds a number to the totals, or takes the number out if sign is -1.
func (s *Stage) include(t *totals, kind windows.AggregateKind, v *windows.Value, sign int) {
	if v.Kind() == windows.Float {
		t.floats += int64(sign)
	}
	x, square := &s.scratch.a, &s.scratch.b
	x.set(v)
	if kind != windows.Sum && kind != windows.Avg {
		square.multiply(x, x)
		t.squares.add(square, sign)
	}
	t.sum.add(x, sign)
}

// result returns the aggregate of n values.
func (t *totals) result(a *windows.Aggregate, n int64, s *scratch) (windows.Value, error) {
	sample := a.Kind == windows.Var || a.Kind == windows.Stdev
	switch {
	case n == 0 || n == 1 && sample:
		return windows.Value{}, nil
	case a.Kind == windows.Avg:
		return finite(t.sum.over(s.divisor.SetInt64(n), s))
	case a.Kind == windows.Sum && t.floats == 0:
		return t.wholeSum(a.Overflow, s)
	case a.Kind == windows.Sum:
		return finite(t.sum.over(s.divisor.SetInt64(1), s))
	}
	// The textbook formula (n*squares - sum*sum) / n*n loses no digits when its terms are exact.
	count := &s.c
	count.mantissa.SetInt64(n)
	count.exponent = 0
	s.a.multiply(count, &t.squares)
	s.b.multiply(&t.sum, &t.sum)
	s.a.add(&s.b, -1)
	if sample {
		n--
	}
	variance := s.a.over(s.divisor.Mul(&count.mantissa, s.quotient.SetInt64(n)), s)
	if a.Kind == windows.Stdev || a.Kind == windows.Stdevp {
		return finite(math.Sqrt(variance))
	}
	return finite(variance)
}

// wholeSum returns the sum of bigints.
func (t *totals) wholeSum(overflow windows.Overflow, s *scratch) (windows.Value, error) {
	sum, fits := t.sum.bigint()
	switch {
	case fits:
		return windows.BigintOf(sum), nil
	case overflow == windows.OverflowFloat:
		return finite(t.sum.over(s.divisor.SetInt64(1), s))
	case overflow != windows.OverflowSaturate:
		return windows.Value{}, windows.ErrOverflow
	case t.sum.mantissa.Sign() < 0:
		return windows.BigintOf(math.MinInt64), nil
	}
	return windows.BigintOf(math.MaxInt64), nil
}

func finite(f float64) (windows.Value, error) {
	if math.IsInf(f, 0) {
		return windows.Value{}, windows.ErrNotFinite
	}
	return windows.FloatOf(f), nil
}
