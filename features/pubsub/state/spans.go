package state

import (
	"cmp"
	"slices"
	"sort"
)

// Span is the offsets from From up to, but not including, To.
type Span struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// Spans say where in the log the messages for one subscriber are, in rising order. They are that
// subscriber's queue, and take the same memory for any number of messages: when the list is full, the
// last span grows. A span can therefore also contain records that are not for the subscriber.
type Spans []Span

// Add appends a span that does not begin before the last span does. The list keeps at most limit spans.
func (s Spans) Add(next Span, limit int) Spans {
	if last := len(s) - 1; last >= 0 && (next.From <= s[last].To || len(s) >= limit) {
		s[last].To = max(s[last].To, next.To)
		return s
	}
	return append(s, next)
}

// From removes the offsets before next. It changes s in place, and returns nil if nothing is left.
func (s Spans) From(next int64) Spans {
	for len(s) > 0 && s[0].To <= next {
		s = s[1:]
	}
	if len(s) == 0 {
		return nil
	}
	s[0].From = max(s[0].From, next)
	return s
}

// Len returns the number of offsets, which is an upper bound for the number of messages.
func (s Spans) Len() (n int64) {
	for _, span := range s {
		n += span.To - span.From
	}
	return n
}

// Has reports whether a span contains an offset.
func (s Spans) Has(offset int64) bool {
	i := sort.Search(len(s), func(i int) bool { return s[i].To > offset })
	return i < len(s) && s[i].From <= offset
}

// Union returns a new list of at most limit spans with the offsets of two lists, which need not be sorted.
func (s Spans) Union(other Spans, limit int) (union Spans) {
	all := slices.Concat(s, other)
	slices.SortFunc(all, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	for _, span := range all {
		if span.From < span.To {
			union = union.Add(span, limit)
		}
	}
	return union
}

// Intersect returns a new list with the offsets that are in both lists.
func (s Spans) Intersect(other Spans) (both Spans) {
	for len(s) > 0 && len(other) > 0 {
		if from, to := max(s[0].From, other[0].From), min(s[0].To, other[0].To); from < to {
			both = append(both, Span{from, to})
		}
		if s[0].To < other[0].To {
			s = s[1:]
		} else {
			other = other[1:]
		}
	}
	return both
}
