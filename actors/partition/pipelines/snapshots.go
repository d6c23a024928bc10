package pipelines

import (
	"bytes"
	"slices"

	"github.com/gemello/gemello/windows"
)

// Snapshot names a copy of a pipeline's saved state in the log; docs/internals/snapshots.md has the
// design. The core looks only at ID and Offset, and carries the other fields from checkpoint to checkpoint
// for its host. The zero value names no snapshot.
type Snapshot struct {
	ID            uint64
	Offset        int64 // the state includes the input below this offset
	JournalSeq    uint64
	JournalOffset int64
	First, End    int64
	Pieces, Bytes int64
	TakenAt       int64
}

// SnapshotOptions connect a core with its snapshots. With the zero value, the core has none.
type SnapshotOptions struct {
	// Load replaces the stored keys of the pipeline with an ID, and writes its [ImportMark]. It reports
	// false if the snapshot is damaged.
	Load func(id string, s Snapshot) (ok bool, err error)
}

// snapshotting is what a pipeline knows about its snapshots.
type snapshotting struct {
	current  Snapshot
	damaged  uint64 // ID of a snapshot that could not be loaded
	writing  bool   // between BeginSnapshot and FinishSnapshot
	imported bool   // the store has the pipeline's ImportMark
}

// importPlace is the place of the ImportMark among the stages in the store.
const importPlace = dedupPlace - 1

// ImportMark returns a key that exists while the stored state of a pipeline comes from a snapshot, and
// so does not belong to the store's applied offset.
func ImportMark(id string) []byte { return append(pipelineKeyOf(stageKind, id), importPlace) }

// StatePrefixes returns the prefixes of all stored keys of a pipeline, in order.
func StatePrefixes(id string) (prefixes [][]byte) {
	for _, kind := range pipelineKinds {
		prefixes = append(prefixes, pipelineKeyOf(kind, id))
	}
	slices.SortFunc(prefixes, bytes.Compare)
	return prefixes
}

// find returns the pipeline with an ID in the core or in one of its lanes, or nil.
func (c *Core) find(id string) *pipeline {
	for _, p := range c.pipes {
		if p.id == id {
			return p
		}
	}
	for _, l := range c.lanes {
		if p := l.core.find(id); p != nil {
			return p
		}
	}
	return nil
}

// StateOf estimates the size of a pipeline's state, and how much time the input of that state can cover.
func (c *Core) StateOf(id string) (size int64, span windows.Tick) {
	p := c.find(id)
	if p == nil {
		return 0, 0
	}
	for _, s := range p.stages {
		held := s.Size()
		size += held.Memory + held.Spilled
	}
	last := p.nodes[len(p.nodes)-1].query
	return size, last.Lookback() + last.Within() + max(p.def.OutOfOrder, p.rewind.back)
}

// BeginSnapshot reports whether the next Save leaves the whole state of a pipeline in the store. A
// lane that has not rebuilt its state yet does so first, even if it is suspended.
func (c *Core) BeginSnapshot(id string) (bool, error) {
	p := c.find(id)
	switch {
	case p == nil:
		return false, nil
	case p.core.suppressed:
		return false, p.core.lane.start()
	}
	p.snapshots.writing = true
	return true, nil
}

// FinishSnapshot makes the following checkpoints name a snapshot whose pieces are committed. It does
// nothing if the pipeline has been replaced since BeginSnapshot.
func (c *Core) FinishSnapshot(id string, s Snapshot) {
	if p := c.find(id); p != nil && p.snapshots.writing {
		p.snapshots.current, p.snapshots.writing = s, false
	}
}

// loadSnapshot gives a pipeline the state of its snapshot. If the snapshot is damaged, the pipeline
// forgets the snapshot, stays without state, and loadSnapshot reports false.
func (p *pipeline) loadSnapshot() (ok bool, err error) {
	main, s := p.core.main(), &p.snapshots
	ok, err = main.o.Snapshots.Load(p.id, s.current)
	if ok {
		// A recovery drops the stored state of lanes with its first Save.
		main.dropped = slices.DeleteFunc(main.dropped, func(id string) bool { return id == p.id })
		s.imported = true
		err = p.load()
	}
	if ok && p.cannotAdopt(err) {
		ok, err = false, p.discardState()
	}
	if !ok && err == nil {
		s.current, s.damaged = Snapshot{}, s.current.ID
	}
	return ok, err
}
