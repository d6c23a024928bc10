package offsetgap

import (
	"iter"
	"slices"
)

// Gap is a range of offsets [From, To) without records. Its last offset holds a transaction marker, which takes
// every Kafka client across the gap.
type Gap struct {
	From, To int64
	// The partition lacks the records that arrived between these times, in Unix milliseconds.
	BackedUp, Restored int64
}

// List has the gaps of one partition in order. It is immutable. With a nil List, the methods are plain arithmetic.
type List []Gap

// Count returns how many offsets in [from, to) are outside all gaps. It is 0 if to is not after from.
func (l List) Count(from, to int64) int64 {
	count := max(to-from, 0)
	for _, g := range l {
		count -= max(min(to, g.To)-max(from, g.From), 0)
	}
	return count
}

// Forward returns the offset that lies n counted offsets after another. The result is outside all gaps.
func (l List) Forward(offset, n int64) int64 {
	result := offset + n
	for _, g := range l {
		if offset < g.To && result >= g.From {
			result += g.To - max(offset, g.From)
		}
	}
	return result
}

// Back returns the offset that lies n counted offsets before another. The result can be negative.
func (l List) Back(offset, n int64) int64 {
	result := offset - n
	for _, g := range slices.Backward(l) {
		if offset > g.From && result < g.To {
			result -= min(offset, g.To) - g.From
		}
	}
	return result
}

// Pieces divides the counted offsets of [from, to) into ranges of at most size offsets, none of which spans a gap.
func (l List) Pieces(from, to, size int64) iter.Seq2[int64, int64] {
	return func(yield func(from, to int64) bool) {
		for begin := l.Forward(from, 0); begin < to; {
			end := min(begin+size, to)
			if next := slices.IndexFunc(l, func(g Gap) bool { return g.From > begin }); next >= 0 {
				end = min(end, l[next].From)
			}

			if !yield(begin, end) {
				return
			}
			begin = l.Forward(end, 0)
		}
	}
}
