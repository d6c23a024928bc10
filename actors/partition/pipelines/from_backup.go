package pipelines

import (
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Restored says what a run had done on one partition when its hub was backed up. The restored run reads
// the records of its open windows again, and must not repeat what they have caused. The zero value is that
// of a run that was not restored. It affects the state, so it never changes during a run.
//
// Neither bound is enough alone. An idle clock closes windows after the last record, and the watermark of
// a key closes windows that are later than the watermark of its partition.
type Restored struct {
	// End is the first offset that the run had not read. It is 0 on the shuffle topic, which starts anew.
	End int64
	// Written has a time for each query, up to which all rows were written.
	Written []windows.Tick
}

// QueryIDs returns, for each query of a definition, the IDs that its parts have in checkpoints.
func QueryIDs(d *Definition, queries []*sql.Query) [][]string {
	plans, merged := planNames(queries)
	ids := make([][]string, len(queries))
	for i, q := range queries {
		for _, s := range segments(q) {
			ids[i] = append(ids[i], idOf(d.Name, d.Hash(s.plan(plans[i], merged[i]))))
		}
	}
	return ids
}

// writtenAtBackup returns Restored.Written of the pipeline's query, or Unset.
func (p *pipeline) writtenAtBackup() windows.Tick {
	if p.duty == nil || p.selectAt >= len(p.duty.Restored.Written) {
		return windows.Unset
	}
	return p.duty.Restored.Written[p.selectAt]
}

// wroteBeforeBackup reports whether the earlier hub has written a row of the current step with the time t.
func (p *pipeline) wroteBeforeBackup(t windows.Tick) bool {
	if p.duty.Restored.Written == nil {
		return false
	}
	// Takes equals Restored.End only until the run has caught up, because the topic may be created again.
	step := p.core.pieces
	readAgain := p.core.midStep() && step.tick == nil && step.position < p.duty.Takes
	return readAgain || t <= p.writtenAtBackup()
}

// trailsBackup reports whether a record could still get the time of a row that has been written.
func (p *pipeline) trailsBackup() bool {
	written := p.writtenAtBackup()
	return written != windows.Unset && p.timeline.Watermark(nil) <= written
}

// reachBackup makes up for the advances of the idle clock, which a backup lacks, before the first new
// record. A late record would otherwise vanish in a window whose row is not written again.
func (p *pipeline) reachBackup(offset int64) error {
	if offset < p.duty.Restored.End || !p.trailsBackup() {
		return nil
	}
	return p.advance(p.writtenAtBackup() + 1 + p.lateness())
}
