package windows

import "math"

// Span is a range of time: the instants in (After, Until], as in a window. It is empty unless After is less
// than Until, so the zero value is empty. Empty spans can differ, so test with [Span.IsEmpty].
//
// Other kinds of bounds have their own constructors and accessors:
//
//	[first, last]                      Between        First, Last
//	[start, end)                       SpanFrom       First, End
//	[from, to) in Unix milliseconds    SpanOfMillis   Millis
//
// A span without a beginning has After set to [Unset], and a span without an end has Until set to [Never].
// Those two are not instants, and stay as they are in all conversions.
//
// The settings of pipelines and backups store the JSON of a span.
type Span struct {
	After Tick `json:"after"`
	Until Tick `json:"until"`
}

// Never is above every instant, as [Unset] is below every instant.
const Never Tick = math.MaxInt64

// Between returns the times from first to last, both included.
func Between(first, last Tick) Span { return Span{After: first.moved(-1), Until: last} }

// SpanFrom returns the times from start, which is included, to end, which is not.
func SpanFrom(start, end Tick) Span { return Between(start, end.moved(-1)) }

// SpanOfMillis is [SpanFrom] for Unix milliseconds. A bound that no Tick holds leaves that side open.
func SpanOfMillis(from, to int64) Span { return SpanFrom(boundOfMillis(from), boundOfMillis(to)) }

// Instant returns the span that has only one time.
func Instant(t Tick) Span { return Between(t, t) }

// UpTo returns last and all earlier times.
func UpTo(last Tick) Span { return Span{After: Unset, Until: last} }

// AllTime returns the times from [MinTick] to [MaxTick], for which the arithmetic of windows is defined.
func AllTime() Span { return Between(MinTick, MaxTick) }

// First returns the earliest time in the span.
func (s Span) First() Tick { return s.After.moved(1) }

// Last returns the latest time in the span.
func (s Span) Last() Tick { return s.Until }

// End returns the earliest time after the span.
func (s Span) End() Tick { return s.Until.moved(1) }

// Millis returns the Unix milliseconds [from, to) that the span touches. They are equal if it is empty. An
// open side gives the least or the greatest int64.
func (s Span) Millis() (from, to int64) {
	from = millisOfBound(s.First())
	switch {
	case s.IsEmpty():
		return from, from
	case s.Until == Never:
		return from, math.MaxInt64
	}
	return from, s.Until.Millis() + 1
}

// IsEmpty reports whether the span has no time.
func (s Span) IsEmpty() bool { return s.Until <= s.After }

// Has reports whether a time is in the span.
func (s Span) Has(t Tick) bool { return s.After < t && t <= s.Until }

// Covers reports whether the span has every time of another span.
func (s Span) Covers(other Span) bool {
	return other.IsEmpty() || (s.After <= other.After && other.Until <= s.Until)
}

// Overlaps reports whether two spans have a time in common.
func (s Span) Overlaps(other Span) bool { return !s.Common(other).IsEmpty() }

// Common returns the times that are in both spans.
func (s Span) Common(other Span) Span {
	return Span{After: max(s.After, other.After), Until: min(s.Until, other.Until)}
}

// Join returns the shortest span that covers both spans.
func (s Span) Join(other Span) Span {
	switch {
	case other.IsEmpty():
		return s
	case s.IsEmpty():
		return other
	}
	return Span{After: min(s.After, other.After), Until: max(s.Until, other.Until)}
}

// Widen returns a span that begins earlier and ends later by two lengths. An empty span stays empty.
func (s Span) Widen(earlier, later Tick) Span {
	if s.IsEmpty() {
		return s
	}
	return Span{After: s.After.moved(-earlier), Until: s.Until.moved(later)}
}

// moved adds a length to a bound. An open bound stays open, and a bound that would overflow becomes open.
func (t Tick) moved(by Tick) Tick {
	switch {
	case t == Unset || t == Never:
		return t
	case by > 0 && t > Never-by:
		return Never
	case by < 0 && t < Unset-by:
		return Unset
	}
	return t + by
}

func boundOfMillis(ms int64) Tick {
	switch {
	case ms > int64(Never/Millisecond):
		return Never
	case ms < int64(Unset/Millisecond):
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
