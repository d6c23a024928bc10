package windows

import "math"

// Span is a range of time: the instants in (After, Until], as in a window. It is empty unless After is less
// than Until, so the zero value is empty. Empty spans can differ, so test with [Span.IsEmpty].
//
// Other kinds of bounds have their own constructors and accessors:
//
//	[first, last]                         Between         First, Last
//	[start, end)                          SpanFrom        First, End
//	[first, last] in Unix milliseconds    BetweenMillis   FromMillis, LastMillis
//	[from, to) in Unix milliseconds       SpanOfMillis    FromMillis, ToMillis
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

// Instant returns the span that has only one time.
func Instant(t Tick) Span { return Between(t, t) }

// UpTo returns last and all earlier times.
func UpTo(last Tick) Span { return Span{After: Unset, Until: last} }

// Since returns first and all later times.
func Since(first Tick) Span { return Between(first, Never) }

// AllTime returns the times from [MinTick] to [MaxTick], for which the arithmetic of windows is defined.
func AllTime() Span { return Between(MinTick, MaxTick) }

// First returns the earliest time in the span.
func (s Span) First() Tick { return s.After.moved(1) }

// Last returns the latest time in the span.
func (s Span) Last() Tick { return s.Until }

// End returns the earliest time after the span.
func (s Span) End() Tick { return s.Until.moved(1) }

// IsZero reports whether s is the zero value, which some fields use for a span that is not given.
func (s Span) IsZero() bool { return s == Span{} }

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
	return s.OuterBounds(other)
}

// OuterBounds returns the lesser After and the greater Until of two spans. It differs from [Span.Join] only in
// that the bounds of an empty span count too, so it suits a caller that uses each bound by itself.
func (s Span) OuterBounds(other Span) Span {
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
