package recompute

import (
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// Refill says that a requested repair has put all rows of some windows into a topic. A restore empties the
// result topics, so without refills only the first pipeline of a chain could get its past back.
type Refill struct {
	Began time.Time
	Ends  windows.Span
	Kept  []windows.Span // the exceptions
	// Partial are the ends that lack rows for good, because the history of a device was deleted.
	Partial []windows.Span
}

// Hole has the times of the rows that a topic has lost.
type Hole struct {
	Topic       string
	First, Last windows.Tick
	Since       int64 // in Unix milliseconds
}

// noteHole makes obstacles of the rows that a topic has lost, and has not got back since.
func (r *repair) noteHole(out *output, hole Hole) {
	topic, missing := hole.Topic, []windows.Span{windows.Between(hole.First, hole.Last)}
	for _, refill := range r.o.Refills[topic] {
		if refill.Began.UnixMilli() >= hole.Since {
			missing = without(missing, without([]windows.Span{refill.Ends}, refill.Kept))
			for _, ends := range without(refill.Partial, []windows.Span{windows.Between(windows.MinTick, hole.First-1), windows.Between(tickOf(hole.Since)+1, windows.MaxTick)}) {
				out.add(obstacle{cause: cause{kind: incompleteSource, reason: string(history.LostToDeletion)}, ends: out.query.Affected(ends)}, r.ends)
			}
		}
	}
	reason := string(history.LostWithTopic) + ", and topic " + topic + " still lacks rows; first repair its writer over the whole length of those windows, and then this pipeline"
	for _, ends := range missing {
		out.add(obstacle{cause: cause{reason: reason}, ends: out.query.Affected(ends)}, r.ends)
	}
}

// without returns the parts of some ranges that lie in none of the holes.
func without(ranges, holes []windows.Span) []windows.Span {
	for _, hole := range holes {
		var rest []windows.Span
		for _, t := range ranges {
			rest = append(rest, windows.Between(t.First(), min(t.Last(), hole.After)), windows.Between(max(t.First(), hole.End()), t.Last()))
		}
		ranges = slices.DeleteFunc(rest, windows.Span.IsEmpty)
	}
	return ranges
}
