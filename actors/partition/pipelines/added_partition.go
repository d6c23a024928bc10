package pipelines

import (
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// SourceReader is the part of a query that reads a source, and gives the records their times.
type SourceReader struct {
	ID         string // in checkpoints
	Root, Leaf *sql.Query
}

// SourceReaders returns the readers of a definition's queries.
func SourceReaders(d *Definition, queries []*sql.Query) (readers []SourceReader) {
	for i, ids := range QueryIDs(d, queries) {
		for j, s := range segments(queries[i]) {
			if !s.merges {
				readers = append(readers, SourceReader{ids[j], queries[i], s.nodes[0]})
			}
		}
	}
	return readers
}

// firstWatermark returns the pipeline's entry of Duty.Watermarks, or Unset.
func (p *pipeline) firstWatermark() windows.Tick {
	watermarks := p.core.dutyOf(&p.def).Watermarks
	if len(watermarks) == 0 || p.timeMode() != windows.ByEvent {
		return windows.Unset
	}
	if w, ok := watermarks[p.query.TimePlan()]; ok {
		return w
	}
	return windows.Unset
}

// trailsInherited reports whether the pipeline has yet to take the watermark that its partition has inherited.
func (p *pipeline) trailsInherited() bool {
	return p.inherited != windows.Unset && p.timeline.Watermark(nil) < p.inherited
}

// takeInherited raises the watermark. That is part of the step of a record, so a replay needs no journal entry.
func (p *pipeline) takeInherited() error {
	clocks := p.timeline.Clocks()
	clocks.Watermark = p.inherited
	p.timeline.Reset(clocks)
	return p.fire(nil)
}
