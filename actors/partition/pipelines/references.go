package pipelines

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// references says which version of each pipeline's reference data holds where in the partition.
//
// # Steps
//
//  1. When the hub has a newer version, the host makes a barrier and calls [Core.UseReferences],
//     which journals the switch. Pipelines keep their windows, since no plan depends on the data.
//  2. Each checkpoint lists the versions that a rebuild or an edit may need ([Core.KeptReferences]).
//     The hub deletes the versions that no checkpoint lists any more.
//  3. A replay starts with the version of its first offset ([Core.StartReferences]), and meets the
//     later switches in the journal.
//
// # Invariant
//
// A record on which open state depends is replayed with the version that it was first joined with.
// A replay from an old store may also pass records whose version is gone. No open state depends on
// those, so their joins give no rows (see [sql.Tables.Set]).
//
// Why the journal, when the checkpoint has the offsets: windows also close without a record, and a
// join over their rows must come before or after the switch as it did the first time.
type references struct {
	byKey  map[string]*reference
	tables map[string]*sql.Tables // by pipeline
	ahead  []referenceSwitch      // by offset
}

// reference is one reference of a pipeline.
type reference struct {
	versions []ReferenceVersion // the oldest first
	active   uint64             // the version that the pipeline's tables have; 0: none
	// switched says that this core has made the newest switch, and so knows whether it was used.
	switched bool
}

// ReferenceVersion is a version of reference data with the offset from which it holds. A newer
// version has a greater ID.
type ReferenceVersion struct {
	ID   uint64
	From int64
	// No input before From has a time after Reached. The rows of windows and operators with times before
	// Passed were joined with earlier versions. Each is 0 if it is not known.
	Reached, Passed windows.Tick
}

// ReferenceHistory has the versions of references by [spec.ReferenceKey], each list the oldest first.
type ReferenceHistory map[string][]ReferenceVersion

// tablesOf returns the tables that the queries of a pipeline see.
func (c *Core) tablesOf(pipeline string) *sql.Tables {
	r := &c.references
	if r.tables[pipeline] == nil {
		if r.tables == nil {
			r.tables = map[string]*sql.Tables{}
		}
		r.tables[pipeline] = &sql.Tables{}
	}
	return r.tables[pipeline]
}

// bindReferences lets the queries of all pipelines see their reference data.
func (c *Core) bindReferences() {
	for _, p := range c.pipes {
		if p.def.References != "" {
			tables := c.tablesOf(p.def.Name)
			p.eachEnv(func(e *sql.Env) { e.Tables = tables })
		}
	}
}

func (c *Core) reference(key string) *reference {
	r := &c.references
	if r.byKey[key] == nil {
		if r.byKey == nil {
			r.byKey = map[string]*reference{}
		}
		r.byKey[key] = &reference{}
	}
	return r.byKey[key]
}

func (r *reference) newest() uint64 {
	if r == nil || len(r.versions) == 0 {
		return 0
	}
	return r.versions[len(r.versions)-1].ID
}

// activate gives a pipeline the table of a version.
func (c *Core) activate(key string, id uint64) error {
	r := c.reference(key)
	if r.active == id {
		return nil
	}
	table, err := c.o.Reference(key, id)
	if err != nil {
		return fmt.Errorf("cannot load the reference data '%s': %w", key, err)
	}
	pipeline, name := spec.SplitReferenceKey(key)
	c.tablesOf(pipeline).Set(name, table)
	r.active = id
	return nil
}

// HasReferences reports whether UseReferences would change nothing.
func (c *Core) HasReferences(newest map[string]uint64) bool {
	for key, id := range newest {
		if c.references.byKey[key].newest() < id {
			return false
		}
	}
	return len(newest) == len(c.references.byKey)
}

// UseReferences switches to the newest versions, given by key, at the core's position. It forgets
// the references that are not given, and reports whether anything changed.
func (c *Core) UseReferences(newest map[string]uint64) (bool, error) {
	if c.HasReferences(newest) {
		return false, nil
	}
	c.forgetReferences(func(key string) bool { return newest[key] == 0 })
	for _, key := range slices.Sorted(maps.Keys(newest)) {
		r, id := c.reference(key), newest[key]
		if r.newest() >= id {
			continue
		}
		// On a silent partition the rewind point may never move, and versions would pile up.
		pipeline, name := spec.SplitReferenceKey(key)
		if n := len(r.versions); n > 1 && r.switched && r.versions[n-1].From == c.position && !c.tablesOf(pipeline).Used(name) {
			r.versions = r.versions[:n-1]
		}
		if err := c.activate(key, id); err != nil {
			return false, err
		}
		if !c.tablesOf(pipeline).Has(name) { // only a replay can do without
			return false, fmt.Errorf("cannot switch the reference data '%s' to the requested version, because that version has been deleted", key)
		}
		v := ReferenceVersion{ID: id, From: c.position}
		if len(r.versions) > 0 {
			v.Passed = c.joinedUpTo(pipeline)
		}
		r.versions, r.switched = append(r.versions, v), true
		c.effects.Journal = append(c.effects.Journal, partition.Entry{
			Position: c.position, Kind: partition.EntryReference, Time: v.Passed, Payload: append(binary.AppendUvarint(nil, id), key...),
		})
	}
	c.unsaved++
	return true, nil
}

// forgetReferences lets go of the tables of some references.
func (c *Core) forgetReferences(gone func(key string) bool) {
	for key := range c.references.byKey {
		if gone(key) {
			pipeline, name := spec.SplitReferenceKey(key)
			c.tablesOf(pipeline).Set(name, nil)
			delete(c.references.byKey, key)
		}
	}
}

// replayReference applies the journal entry of a switch. It skips a version that the checkpoint no
// longer lists. A standby copy also gets entries that are newer than its checkpoint.
func (c *Core) replayReference(e partition.Entry) error {
	id, n := binary.Uvarint(e.Payload)
	if n <= 0 || id == 0 || !strings.Contains(string(e.Payload[n:]), "/") {
		return fmt.Errorf("%w: cannot decode the recovery journal entry at offset %d, which switches to other reference data", partition.ErrCorrupt, e.Position)
	}
	key := string(e.Payload[n:])
	switch r := c.references.byKey[key]; {
	case r == nil: // the pipeline no longer has the reference
		return nil
	case id > r.newest():
		r.versions = append(r.versions, ReferenceVersion{ID: id, From: e.Position, Passed: e.Time})
	case id < r.active || !slices.ContainsFunc(r.versions, func(v ReferenceVersion) bool { return v.ID == id }):
		return nil
	}
	return c.activate(key, id)
}

// StartReferences sets the versions for a replay up to a checkpoint that lists kept. saved is the
// list of the store that the replay starts with. If saved is nil, the replay starts without state
// at the offset from; the oldest version then also holds for the offsets before its own.
func (c *Core) StartReferences(kept, saved ReferenceHistory, from int64) error {
	for _, key := range slices.Sorted(maps.Keys(kept)) {
		var start, stored uint64
		pipeline, _ := spec.SplitReferenceKey(key)
		if n := len(saved[key]); n > 0 {
			stored = saved[key][n-1].ID
		}
		for i, v := range kept[key] {
			// A snapshot may have come after a switch at its own offset.
			passed := v.From < from || (v.From == from && v.Passed != 0 && v.Passed <= c.joinedUpTo(pipeline))
			if (saved == nil && (i == 0 || passed)) || v.ID == stored {
				start = v.ID
			} else if saved == nil {
				c.references.ahead = append(c.references.ahead, referenceSwitch{key, v})
			}
		}
		c.reference(key).versions = slices.Clone(kept[key])
		if err := c.activate(key, start); err != nil {
			return err
		}
	}
	slices.SortStableFunc(c.references.ahead, func(a, b referenceSwitch) int { return cmp.Compare(a.From, b.From) })
	return nil
}

// ReachReferences makes the versions those of a checkpoint that a replay has reached. That also
// covers a switch whose journal entry retention has deleted.
func (c *Core) ReachReferences(kept ReferenceHistory) error {
	c.forgetReferences(func(key string) bool { return len(kept[key]) == 0 })
	for _, key := range slices.Sorted(maps.Keys(kept)) {
		r := c.reference(key)
		r.versions = append(r.versions[:0], kept[key]...)
		if err := c.activate(key, r.newest()); err != nil {
			return err
		}
	}
	return nil
}
