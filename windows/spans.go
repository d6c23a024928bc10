package windows

import "sort"

// Spans is a set of times. Its spans are in ascending order, none is empty, and no two overlap or touch, so
// equal sets have equal spans. Nil is the empty set. Make any other set with [SpansOf].
//
// No method changes a set, so sets may be shared.
type Spans []Span

// SpansOf returns the times that are in any of some spans, which may be in any order.
func SpansOf(spans ...Span) Spans { return Spans(nil).With(spans...) }

// With returns the set with the times of some spans added.
func (set Spans) With(spans ...Span) Spans {
	all := append(append([]Span(nil), set...), spans...)
	sort.Slice(all, func(i, j int) bool { return all[i].After < all[j].After })

	var merged Spans
	for _, s := range all {
		if s.IsEmpty() {
			continue
		}
		if last := len(merged) - 1; last >= 0 && s.After <= merged[last].Until {
			merged[last] = merged[last].Join(s)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// Without returns the set with the times of some spans removed.
func (set Spans) Without(spans ...Span) Spans {
	holes := SpansOf(spans...)

	var rest Spans
	for _, s := range set {
		for _, hole := range holes.overlapping(s) {
			if before := (Span{After: s.After, Until: hole.After}); !before.IsEmpty() {
				rest = append(rest, before)
			}
			s.After = hole.Until
		}
		if !s.IsEmpty() {
			rest = append(rest, s)
		}
	}
	return rest
}

// Within returns the times of the set that are in a span.
func (set Spans) Within(limit Span) Spans {
	var inside Spans
	for _, s := range set.overlapping(limit) {
		inside = append(inside, s.Common(limit))
	}
	return inside
}

// Has reports whether a time is in the set.
func (set Spans) Has(t Tick) bool { return set.Overlaps(Instant(t)) }

// Overlaps reports whether the set has any time of a span.
func (set Spans) Overlaps(s Span) bool { return len(set.overlapping(s)) > 0 }

// overlapping returns the spans of the set that overlap s.
func (set Spans) overlapping(s Span) Spans {
	if s.IsEmpty() {
		return nil
	}

	first := sort.Search(len(set), func(i int) bool { return set[i].Until > s.After })
	end := sort.Search(len(set), func(i int) bool { return set[i].After >= s.Until })
	return set[first:end]
}
