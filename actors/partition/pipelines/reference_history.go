package pipelines

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// How the new run of an edit joins old input with the reference data of that time.
//
// # Steps
//
//  1. A core keeps a replaced version while an edit would read input that was joined with it
//     ([Core.KeptReferences]). That depends on time and not on the core's state: the state may be
//     behind the shuffle topic, and a record that matched no row has left no state at all.
//  2. A join of records finds its version by the record's offset (passReferences).
//  3. A join of the rows of a window or an operator finds its version by the row's time
//     (useReferencesAt). Offsets don't help there, because the new run sends its rows through the
//     shuffle topic again, where they get new offsets.
//
// # Invariant
//
// A stage emits no row that is older than its previous watermark. So a row that is older than the
// watermark at a switch was joined before that switch, and step 3 affects recomputed rows only.

// ReferenceNeed says which input of a pipeline may be read again.
type ReferenceNeed struct {
	Offset int64        // a rebuild reads the records from this offset on
	After  windows.Tick // an edit needs the input with later times
}

// KeptReferences returns the versions that a rebuild or an edit may need, and forgets the older ones.
func (c *Core) KeptReferences(needOf func(pipeline string) ReferenceNeed) ReferenceHistory {
	if len(c.references.byKey) == 0 {
		return nil
	}
	kept := make(ReferenceHistory, len(c.references.byKey))
	for key, r := range c.references.byKey {
		if pipeline, _ := spec.SplitReferenceKey(key); len(r.versions) > 1 {
			c.noteReached(pipeline, r.versions[1:])
			for need := needOf(pipeline); len(r.versions) > 1; r.versions = r.versions[1:] {
				if next := r.versions[1]; next.From > need.Offset || next.Reached == 0 || next.Reached > need.After {
					break
				}
			}
		}
		kept[key] = slices.Clone(r.versions)
	}
	return kept
}

// segmentsOf returns the segments of all runs of a pipeline, including those in lanes.
func (c *Core) segmentsOf(name string) []*pipeline {
	all := slices.Clone(c.pipes)
	for _, l := range c.lanes {
		all = append(all, l.core.pipes...)
	}
	return slices.DeleteFunc(all, func(p *pipeline) bool { return p.def.Name != name })
}

// noteReached sets Reached in the versions that lack it, once the pipeline has read all records before
// them. That is at the commit of the switch, unless the pipeline is behind its core.
func (c *Core) noteReached(name string, versions []ReferenceVersion) {
	if !slices.ContainsFunc(versions, func(v ReferenceVersion) bool { return v.Reached == 0 }) {
		return
	}
	position, reached := c.position, windows.MinTick
	for _, p := range c.segmentsOf(name) {
		position, reached = min(position, p.core.position), max(reached, p.reached())
	}
	if reached == 0 {
		reached++ // 0 means unknown
	}
	for i := range versions {
		if v := &versions[i]; v.Reached == 0 && v.From <= position {
			v.Reached = reached
		}
	}
}

// joinedUpTo returns the time before which a pipeline has joined all rows of its windows and operators
// on this core, or 0 if it joins no such rows. Of several runs, the run that is furthest counts.
func (c *Core) joinedUpTo(name string) (upTo windows.Tick) {
	byRun := map[uint64]windows.Tick{}
	for _, p := range c.segmentsOf(name) {
		if !p.segment.joinsRows() {
			continue
		}
		if least, found := byRun[p.def.Run]; !found || p.timeline.Watermark(nil) < least {
			byRun[p.def.Run] = p.timeline.Watermark(nil)
		}
	}
	for _, watermark := range byRun {
		upTo = max(upTo, watermark)
	}
	return upTo
}

// joinsRows reports whether the segment may join rows of windows or operators with reference data.
//
// A window with two stages is in two segments, but only the segment that sends the partials makes the
// join. The watermark of the merging segment says nothing about the join: it trails by up to a slice.
func (s *segment) joinsRows() bool {
	nodes := s.nodes
	if s.merges && !nodes[0].Exchange {
		nodes = nodes[1:]
	}
	return slices.ContainsFunc(nodes, func(q *sql.Query) bool { return !q.IsLeaf() && q.Applies() })
}

// passReferences makes the switches that came before the record at an offset. A replay usually meets
// them in the journal, but the new run of an edit can begin further back than the journal is read.
func (c *Core) passReferences(offset int64) error {
	for r := &c.references; len(r.ahead) > 0 && r.ahead[0].From <= offset; r.ahead = r.ahead[1:] {
		next := r.ahead[0]
		if ref := r.byKey[next.key]; ref != nil && ref.active < next.ID {
			if err := c.activate(next.key, next.ID); err != nil {
				return err
			}
		}
	}
	return nil
}

// referenceSwitch is a switch that a replay has not come to yet.
type referenceSwitch struct {
	key string
	ReferenceVersion
}

// pastTables are the tables with which a node of an edited pipeline joins its current row.
type pastTables struct {
	tables sql.Tables
	keys   []string // of the pipeline's references
	ids    []uint64 // of the versions in tables, by the place in keys
}

// useReferencesAt lets the node join a row with the versions that held for rows of its time. A version
// that has been deleted is replaced by the current version.
func (n *node) useReferencesAt(t windows.Tick) error {
	p, c := n.pipeline, n.pipeline.core
	if p.duty == nil || !p.duty.Edited || p.def.References == "" {
		return nil
	}
	past := &n.past
	if past.keys == nil {
		for _, name := range p.def.References.Names() {
			past.keys = append(past.keys, spec.ReferenceKey(p.def.Name, name))
		}
	}
	versionOf := func(key string) (then, now uint64) {
		own, main := c.references.byKey[key], c.main().references.byKey[key]
		if own == nil || main == nil {
			return 0, 0
		}
		return min(versionAt(main.versions, t, own.active), versionAt(p.duty.References[key], t, own.active)), own.active
	}
	if !slices.ContainsFunc(past.keys, func(key string) bool { then, now := versionOf(key); return then != now }) {
		if past.ids != nil {
			past.release()
			n.env.Tables = c.tablesOf(p.def.Name)
		}
		return nil
	}
	if n.env.Tables = &past.tables; past.ids == nil {
		past.ids = make([]uint64, len(past.keys))
	}
	for i, key := range past.keys {
		then, now := versionOf(key)
		if then == past.ids[i] {
			continue
		}
		table, err := c.o.Reference(key, then)
		if table == nil && err == nil {
			table, err = c.o.Reference(key, now)
		}
		if err != nil {
			return fmt.Errorf("cannot load the reference data '%s': %w", key, err)
		}
		_, name := spec.SplitReferenceKey(key)
		past.tables.Set(name, table)
		past.ids[i] = then
	}
	return nil
}

// release lets the garbage collector have the old tables.
func (past *pastTables) release() {
	for _, key := range past.keys {
		_, name := spec.SplitReferenceKey(key)
		past.tables.Set(name, nil)
	}
	past.ids = nil
}

// versionAt returns the ID of the version that a row with the time t was joined with, or newest if
// that is smaller.
func versionAt(versions []ReferenceVersion, t windows.Tick, newest uint64) uint64 {
	for i := len(versions) - 1; i > 0; i-- {
		switch passed := versions[i].Passed; {
		case passed == 0:
		case passed <= t:
			return newest
		default:
			newest = min(newest, versions[i-1].ID)
		}
	}
	return newest
}
