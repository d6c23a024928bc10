package streams

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// referenceNeed returns which input of a pipeline may be read again after a checkpoint.
func (c *pipelinesCore) referenceNeed(cp *recovery.Checkpoint, name string) pipelines.ReferenceNeed {
	need := pipelines.ReferenceNeed{Offset: cp.Offset, After: windows.MaxTick}
	for _, at := range (&CommittedCore{Checkpoint: cp}).Entries(name) {
		need.Offset = min(need.Offset, at.Rewind)
	}
	// No edit switches before this watermark. That of the shuffle topic counts too, because an edit
	// of a pipeline that is suspended there takes over from where it has stopped.
	rn, plan, watermark := c.runner, c.source.plan.Load(), newestWatermark(cp, name)
	for _, shuffle := range rn.shuffleSources() {
		if shuffle == c.source {
			continue
		}
		for _, h := range shuffle.hosts() {
			if merged := newestWatermark(h.Committed(), name); merged > windows.MinTick {
				watermark = min(watermark, merged)
			}
		}
	}

	if course := plan.courses[name]; course != nil && course.Current.After != nil {
		if recomputing := len(course.Previous) > 0 || !course.Current.Begun; recomputing {
			watermark = min(watermark, max(*course.Current.After, windows.MinTick))
		}
	}
	for i := range plan.pipelines {
		if d := &plan.pipelines[i]; d.Name == name {
			if queries, err := rn.catalog.PlanFor(d, true); err == nil && slices.ContainsFunc(queries, (*sql.Query).KeepsState) {
				need.After = min(need.After, reach.OldestNeeded(queries, watermark-1))
			}
		}
	}
	return need
}

// newestWatermark returns the greatest watermark of a pipeline's queries in a checkpoint, which may be
// nil. It returns MinTick if there is none.
func newestWatermark(cp *recovery.Checkpoint, name string) windows.Tick {
	newest := windows.MinTick
	if cp != nil {
		for _, at := range (&CommittedCore{Checkpoint: cp}).Entries(name) {
			newest = max(newest, windows.Tick(at.Watermark))
		}
	}
	return newest
}
