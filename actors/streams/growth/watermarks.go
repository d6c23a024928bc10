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
// before the growth. checkpoints are those of the old partitions.
func (pl *Planner) inheritWatermarks(course *settings.Course, stored pipelines.Definition, topic string, before int32, width settings.Width, checkpoints []*recovery.Checkpoint) {
	added := settings.AddedPartitions{Topic: topic, Width: width, First: before, Watermarks: map[string]windows.Tick{}}
	now, exposed := pl.Group.Now().UTC(), windows.Unset
	for _, d := range course.Runs(stored) {
		t, _ := pl.catalog.Compile(&d) // a definition that does not compile has no plans
		for _, reader := range slices.Concat(pipelines.SourceReaders(&d, t.Plan), pipelines.SourceReaders(&d, t.MergingPlan)) {
			clocks := clockRangeOf(checkpoints, reader.ID)
			if reader.Leaf.Timestamp == nil || clocks.greatest == windows.Unset {
				continue
			}
			if plan := reader.Leaf.TimePlan(); clocks.greatest > added.Watermarks[plan] {
				added.Watermarks[plan] = clocks.greatest
			}
			clocks.arrival = min(clocks.arrival, windows.TickOf(now))
			earliest := clocks.greatest // that the record of a moved key can count for
			if width.Partitions%before != 0 {
				earliest = clocks.least // keys also move between the old partitions
			}
			earliest = max(earliest, clocks.arrival-d.Late)
			if last := lastUnmerged(t.Plan, reader, clocks); reader.Root.KeepsState() && last+reader.Root.Grace >= earliest {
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
				"that record is processed apart from the key's earlier records, so it can give a second row", topic, exposed),
			Until: now.Add(stored.Late.Duration() + reach.GapShownFor),
		})
	}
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
		last--
	}
	return last
}
