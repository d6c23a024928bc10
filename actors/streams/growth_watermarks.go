package streams

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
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
			c := clocksOf(at.Arrival, at.MaxTs, at.Watermark, at.Guard)
			if at.ID != id || c.Guard == windows.ChainGuard() {
				continue
			}
			r.least, r.greatest = min(r.least, c.Watermark), max(r.greatest, c.Watermark)
			r.newest, r.arrival = max(r.newest, c.Newest), max(r.arrival, c.Arrival)
		}
	}
	return r
}

// inheritWatermarks adds the watermarks of a topic's new partitions to a course that still has the runs from
// before the growth. checkpoints are those of the old partitions.
func (rn *Runner) inheritWatermarks(course *settings.Course, stored pipelines.Definition, topic string, before int32, width settings.Width, checkpoints []*recovery.Checkpoint) {
	added := settings.AddedPartitions{Topic: topic, Width: width, First: before, Watermarks: map[string]windows.Tick{}}
	now, exposed := rn.Group.Now().UTC(), windows.Unset
	for _, d := range course.Runs(stored) {
		t, _ := rn.topicsOf(&d) // a definition that does not compile has no plans
		for _, reader := range slices.Concat(pipelines.SourceReaders(&d, t.plans[0]), pipelines.SourceReaders(&d, t.plans[1])) {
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
			if last := lastUnmerged(t.plans[0], reader, clocks); reader.Root.KeepsState() && last+reader.Root.Grace >= earliest {
				exposed = max(exposed, last)
			}
		}
	}
	if len(added.Watermarks) > 0 {
		course.Added = append(course.Added, added)
	}
	if exposed != windows.Unset {
		addGap(course, settings.Gap{
			Text: fmt.Sprintf("topic %s has gained partitions; if a key that has moved still sends a record with a time up to %s, "+
				"that record is processed apart from the key's earlier records, so it can give a second row", topic, exposed),
			Until: now.Add(stored.Late.Duration() + gapShownFor),
		})
	}
}

// lastUnmerged returns the latest time of a record whose first row may be written without merging the partitions.
func lastUnmerged(queries []*sql.Query, reader pipelines.SourceReader, clocks clockRange) windows.Tick {
	reached := max(clocks.greatest, clocks.newest)
	switch {
	case writesAtWatermark(queries):
		reached = closedBy(queries, clocks.greatest)
	case len(reader.Leaf.Over) > 0:
		reached = max(reached, clocks.arrival) // checkpoints lack the times of keys
	}
	first := reader.Root
	if reader.Leaf.Window != nil {
		first = reader.Leaf
	}
	last := lastRowTime([]*sql.Query{first}, reached)
	if excludesEnd(first) {
		last--
	}
	return last
}

// closedBy returns a time that no window of the queries which a watermark has closed is later than. A window
// that includes its end is still open when the watermark is at that end, where meters tend to leave it.
func closedBy(queries []*sql.Query, watermark windows.Tick) windows.Tick {
	if watermark == windows.Unset || slices.ContainsFunc(queries, excludesEnd) {
		return watermark
	}
	return watermark - 1
}

func excludesEnd(q *sql.Query) bool {
	w := q.FixedWindow()
	return w != nil && w.StartInclusive
}
