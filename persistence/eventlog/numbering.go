package eventlog

import (
	"cmp"
	"iter"
	"slices"
	"strconv"

	"github.com/gemello/gemello/persistence/offsetgap"
)

// HeaderSequenceNumber is the header of a record in the events topic that holds the record's
// sequence number, in decimal.
const HeaderSequenceNumber = "gemello-sequence-number"

// MaxGaps is the most gaps that a Numbering lists.
const MaxGaps = 128

// Numbering describes the sequence numbers in one partition of the events topic. Event Hubs
// clients expect numbers that rise by one, which offsets do not: transaction markers, aborted
// records and the records that these clients do not receive all take offsets.
//
// The partition has two parts:
//
//   - Before the offset From, every committed record is an event, and its number is its offset.
//     Builds without sequence numbers wrote these records.
//   - From that offset on, a record is an event only if it has [HeaderSequenceNumber]. The
//     numbers start at First and rise by one, except at a restore; see [Numbering.After].
//
// A number is never greater than its event's offset. A nil *Numbering describes a partition that
// has only the first part.
//
// The devices core of the partition is the only writer. It commits the Numbering in its
// checkpoint, and so in the same transaction as the records. Only Next and Unnumbered go out of
// date: the other fields of an older Numbering remain true. A Numbering is not changed once it
// is shared.
type Numbering struct {
	From  int64 // offset at which the numbering began
	First int64 // number of the first event from there on
	Next  int64 // number that the next event gets
	// Unnumbered counts the records that were written since the newest event or the newest
	// call of WithGap, whichever came later.
	Unnumbered int64
	// Gaps are long ranges without events, in the order of their offsets. A record that is no
	// event says nothing about the numbers around it, so a search would have to read such a
	// range to its end.
	Gaps []Gap
}

// Gap is a range of offsets [From, To) that holds no event.
type Gap struct {
	From, To int64
	Next     int64 // number of the first event after the gap
}

// NumberOf returns the sequence number of a committed record, and false if the record is no event.
func (n *Numbering) NumberOf(r *Record) (int64, bool) {
	if n == nil || r.Offset < n.From {
		return r.Offset, true
	}
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == HeaderSequenceNumber {
			number, err := strconv.ParseInt(string(h.Value), 10, 64)
			return number, err == nil
		}
	}
	return 0, false
}

// SkipGap returns the end of the gap that holds an offset, or the offset itself if no gap does.
func (n *Numbering) SkipGap(offset int64) int64 {
	if n == nil {
		return offset
	}
	i, _ := slices.BinarySearchFunc(n.Gaps, offset+1, func(g Gap, end int64) int { return cmp.Compare(g.To, end) })
	if i < len(n.Gaps) && n.Gaps[i].From <= offset {
		return n.Gaps[i].To
	}
	return offset
}

// Spans yields the parts [from, to) of a range of offsets that are outside all gaps, in order.
func (n *Numbering) Spans(from, to int64) iter.Seq2[int64, int64] {
	return func(yield func(from, to int64) bool) {
		from := from
		if n != nil {
			for _, g := range n.Gaps {
				if g.To <= from || g.From >= to {
					continue
				}
				if from < g.From && !yield(from, g.From) {
					return
				}
				from = g.To
			}
		}
		if from < to {
			yield(from, to)
		}
	}
}

// WithGap returns the numbering with a gap that reaches the end of the partition. The bounds of
// the partition must have been read after the commit that n belongs to, and before the next one.
//
// The first call after an event starts an empty gap, and later calls extend that gap. Gaps that
// retention has deleted are dropped. If there are still more than MaxGaps, the shortest is
// dropped too, so a range that is not listed is shorter than each of the MaxGaps that are.
func (n *Numbering) WithGap(partition Range) *Numbering {
	next := *n
	next.Unnumbered = 0
	next.Gaps = slices.DeleteFunc(slices.Clone(n.Gaps), func(g Gap) bool {
		return g.Next != n.Next && (g.To <= partition.Start || g.From == g.To)
	})
	if last := len(next.Gaps) - 1; last >= 0 && next.Gaps[last].Next == n.Next {
		next.Gaps[last].To = partition.High
		return &next
	}
	if len(next.Gaps) >= MaxGaps {
		shortest := slices.MinFunc(next.Gaps, func(a, b Gap) int { return cmp.Compare(a.To-a.From, b.To-b.From) })
		next.Gaps = slices.DeleteFunc(next.Gaps, func(g Gap) bool { return g == shortest })
	}
	next.Gaps = append(next.Gaps, Gap{From: partition.High, To: partition.High, Next: n.Next})
	return &next
}

// After returns the numbering that continues after the gap of a restore. It leaves out as many numbers as the gap has
// offsets, because the lost hub has given the next numbers to other events.
func (n *Numbering) After(gap offsetgap.Gap) *Numbering {
	if n == nil {
		return &Numbering{From: gap.To, First: gap.To, Next: gap.To}
	}

	next := *n
	next.Next, next.Unnumbered = n.Next+gap.To-gap.From, 0
	next.Gaps = slices.Concat(n.Gaps[max(len(n.Gaps)+1-MaxGaps, 0):], []Gap{{From: gap.From, To: gap.To, Next: next.Next}})
	return &next
}

// Fits reports whether the numbering can describe a partition with these bounds. A numbering does
// not fit after the topic was deleted and created again.
func (n *Numbering) Fits(partition Range) bool {
	end := max(n.From, n.Next)
	if len(n.Gaps) > 0 {
		end = max(end, n.Gaps[len(n.Gaps)-1].To)
	}
	return end <= partition.High
}
