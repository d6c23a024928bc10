package growth

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// A key that moves leaves its watermark behind. Its next record could then count for a window that its old
// partition has written, which gives a second row. So the new partitions inherit the greatest watermark of
// the old partitions, and on_out_of_order applies to that record as it would have without the move.
//
// That does not cover a key that has its own watermark, a key that moves to an old partition which trails,
// or the revision of a row. The status names the rows that such records can affect.

// clockRange sums up the clocks that one reader of a source has on all partitions.
type clockRange struct {
	least, greatest windows.Tick // of the watermarks
	newest, arrival windows.Tick
}

// clockRangeOf leaves out a reader in a chain, whose watermarks come from the writer.
func clockRangeOf(checkpoints []*recovery.Checkpoint, id string) clockRange {
	r := clockRange{least: windows.MaxTick, greatest: windows.Unset, newest: windows.Unset, arrival: windows.Unset}
	for _, cp := range checkpoints {
		for i := range cp.Pipelines {
			at := &cp.Pipelines[i]
			guard := windows.Guard{Wall: windows.Tick(at.Guard.Wall), Idle: windows.Tick(at.Guard.Idle)}
			if at.ID != id || guard == windows.ChainGuard() {
				continue
			}

			r.least = min(r.least, windows.Tick(at.Watermark))
			r.greatest = max(r.greatest, windows.Tick(at.Watermark))
			r.newest = max(r.newest, windows.Tick(at.MaxTs))
			r.arrival = max(r.arrival, windows.Tick(at.Arrival))
		}
	}
	return r
}

// inheritWatermarks adds the watermarks of a topic's new partitions to a course that still has the runs from
// before the growth.
func (pl *Planner) inheritWatermarks(course *settings.Course, stored pipelines.Definition, w widening) {
	added := settings.AddedPartitions{Topic: w.topic, Width: w.width, First: w.before, Watermarks: map[string]windows.Tick{}}
	now := pl.Group.Now().UTC()
	exposed := windows.Unset // the latest time of a record that can give a second row

	for _, d := range course.Runs(stored) {
		t, _ := pl.catalog.Compile(&d) // a definition that does not compile has no plans
		for _, reader := range slices.Concat(pipelines.SourceReaders(&d, t.Plan), pipelines.SourceReaders(&d, t.MergingPlan)) {
			clocks := clockRangeOf(w.checkpoints, reader.ID)
			if reader.Leaf.Timestamp == nil || clocks.greatest == windows.Unset {
				continue // the reader has no watermark of event times
			}

			if plan := reader.Leaf.TimePlan(); clocks.greatest > added.Watermarks[plan] {
				added.Watermarks[plan] = clocks.greatest
			}

			clocks.arrival = min(clocks.arrival, windows.TickOf(now))
			last := lastUnmerged(t.Plan, reader, clocks)
			if reader.Root.KeepsState() && last+reader.Root.Grace >= w.earliestMoved(clocks, d.Late) {
				exposed = max(exposed, last)
			}
		}
	}

	if len(added.Watermarks) > 0 {
		course.Added = append(course.Added, added)
	}
	if exposed != windows.Unset {
		reach.AddGap(course, settings.Gap{
			Text: fmt.Sprintf("topic %s has gained partitions; if a key that has moved still sends a record with a time up to %s, "+
				"that record is processed apart from the key's earlier records, so it can give a second row", w.topic, exposed),
			Until: now.Add(stored.Late.Duration() + reach.GapShownFor),
		})
	}
}

// earliestMoved returns the earliest time that the record of a moved key can count for.
func (w widening) earliestMoved(clocks clockRange, late windows.Tick) windows.Tick {
	watermark := clocks.greatest
	if w.width.Partitions%w.before != 0 {
		watermark = clocks.least // keys also move between the old partitions
	}
	return max(watermark, clocks.arrival-late)
}

// lastUnmerged returns the latest time of a record whose first row may be written without merging the partitions.
func lastUnmerged(queries []*sql.Query, reader pipelines.SourceReader, clocks clockRange) windows.Tick {
	reached := max(clocks.greatest, clocks.newest)
	switch {
	case reach.WritesAtWatermark(queries):
		reached = reach.ClosedBy(queries, clocks.greatest)
	case len(reader.Leaf.Over) > 0:
		reached = max(reached, clocks.arrival) // checkpoints lack the times of keys
	}

	first := reader.Root
	if reader.Leaf.Window != nil {
		first = reader.Leaf
	}

	last := reach.LastRowTime([]*sql.Query{first}, reached)
	if reach.ExcludesEnd(first) {
		last-- // a record at the end belongs to the next window
	}
	return last
}
