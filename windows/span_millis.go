package windows

import "math"

// The log and the history count in Unix milliseconds, and a producer can stamp a record with any int64. Ticks
// reach about 29,000 years to each side of 1970. A millisecond beyond that counts as the outermost one.
const (
	leastMillis    = int64(Unset / Millisecond)
	greatestMillis = int64(Never / Millisecond)
)

// SpanOfMillis returns the Unix milliseconds [from, to). A bound that no Tick holds leaves that side open.
// Two zeros give the zero span.
func SpanOfMillis(from, to int64) Span {
	if from == 0 && to == 0 {
		return Span{}
	}

	if from < to { // it must not become empty
		from = min(from, greatestMillis)
		to = max(to, leastMillis+1)
	}
	return SpanFrom(boundOfMillis(from), boundOfMillis(to))
}

// BetweenMillis returns the Unix milliseconds from first to last, both included in full.
func BetweenMillis(first, last int64) Span {
	return SpanOfMillis(min(first, greatestMillis), min(last, greatestMillis)+1)
}

// WholeMillisecond returns the times within one Unix millisecond.
func WholeMillisecond(ms int64) Span { return BetweenMillis(ms, ms) }

// Millis returns the Unix milliseconds [from, to) that the span touches. It undoes [SpanOfMillis]. An open side
// gives the least or the greatest int64. For an empty span, to is at most from.
func (s Span) Millis() (from, to int64) { return s.FromMillis(), s.ToMillis() }

// FromMillis returns the first millisecond that the span touches.
func (s Span) FromMillis() int64 { return millisOfBound(s.First()) }

// LastMillis returns the last millisecond that the span touches.
func (s Span) LastMillis() int64 { return max(s.ToMillis(), math.MinInt64+1) - 1 }

// ToMillis returns the first millisecond after those that the span touches.
func (s Span) ToMillis() int64 {
	if s.IsEmpty() || s.Until == Never {
		return millisOfBound(s.End())
	}
	return s.Until.Millis() + 1
}

// WithFromMillis returns the same milliseconds with another first millisecond.
func (s Span) WithFromMillis(from int64) Span { return SpanOfMillis(from, s.ToMillis()) }

// WithToMillis returns the same milliseconds with another end, which is not included.
func (s Span) WithToMillis(to int64) Span { return SpanOfMillis(s.FromMillis(), to) }

// HasMillis reports whether the start of a Unix millisecond is in the span.
func (s Span) HasMillis(ms int64) bool {
	return s.Has(TickOfMillis(min(max(ms, leastMillis), greatestMillis)))
}

func boundOfMillis(ms int64) Tick {
	switch {
	case ms > greatestMillis:
		return Never
	case ms < leastMillis:
		return Unset
	}
	return TickOfMillis(ms)
}

func millisOfBound(t Tick) int64 {
	if t == Unset || t == Never {
		return int64(t)
	}
	return t.Millis()
}
