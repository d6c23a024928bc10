package pipelines

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Barrier is the position from which a core follows a version of the rules.
//
// # Steps
//
//  1. When all nodes of the hub know a version, one of them writes it into the settings.
//  2. The host of each core commits, saves the state and calls [Core.Adopt], which journals
//     the barrier. Pipelines keep their ids and open windows, and the meaning of their queries.
//  3. Every later checkpoint lists the core's barriers. A replay starts with the rules of its
//     first offset and meets the later barriers in the journal.
//
// # Invariants
//
//   - A record is replayed by the rules under which it was first applied.
//   - Before its first barrier, a core writes nothing that f558cfa9 can't read. After it, the
//     core writes checkpoints that f558cfa9 refuses.
//   - A core that merges partials passes a barrier before it applies a record from a sender
//     that has passed the barrier (see merge).
//
// Why not switch when the new build starts: a replay would then give other windows than the
// checkpoint describes, and during a rolling upgrade a partition can move back to an old node.
type Barrier struct {
	Rules partition.Rules
	From  int64 // first offset under these rules
}

// Rules returns the version of the rules in force at the core's position.
func (c *Core) Rules() partition.Rules { return c.rules }

// legacy reports whether the core still has to behave as f558cfa9 did.
func (c *Core) legacy() bool { return c.rules < partition.Rules2 }

// legacy reports whether the pipeline's query has the meaning that f558cfa9 gave it.
//
// A pipeline with version 2 or 3 may date from f558cfa9, and have changed its meaning at the core's
// first barrier, so its replay follows the core. A pipeline with a later version never had another
// meaning, not even when it starts in the past and reads records from before that barrier.
func (p *pipeline) legacy() bool {
	return p.def.Rules == partition.Rules1 || p.def.Rules < partition.Rules4 && p.core.legacy()
}

// Barriers returns the barriers that the core has passed, the oldest first. The caller must not
// change them.
func (c *Core) Barriers() []Barrier { return c.barriers }

// StartUnder sets the rules for a core whose replay starts at an offset: those of the barriers
// up to that offset, or the first version if there is no such barrier. Without this call a core
// follows the newest rules.
func (c *Core) StartUnder(barriers []Barrier, from int64) error {
	c.rules, c.barriers = partition.Rules1, nil
	for _, b := range barriers {
		if err := known(b.Rules); err != nil {
			return err
		}
		if b.From <= from {
			c.rules, c.barriers = b.Rules, append(c.barriers, b)
		}
	}
	c.applyRules()
	c.schedule(barriers, from)
	return nil
}

// Adopt journals a barrier at the core's position if rules are newer than those in force, and
// reports whether it did.
func (c *Core) Adopt(rules partition.Rules) (bool, error) {
	if rules <= c.rules {
		return false, nil
	}
	e := barrierEntry(rules, c.position)
	if err := c.passBarrier(e); err != nil {
		return false, err
	}
	c.effects.Journal = append(c.effects.Journal, e)
	return true, nil
}

func barrierEntry(rules partition.Rules, position int64) partition.Entry {
	return partition.Entry{Position: position, Kind: partition.EntryRules, Payload: binary.AppendUvarint(nil, uint64(rules))}
}

// passBarrier applies the journal entry of a barrier. A rebuild that starts at the barrier's
// position has passed the barrier already.
func (c *Core) passBarrier(e partition.Entry) error {
	v, n := binary.Uvarint(e.Payload)
	if n <= 0 || n != len(e.Payload) || v != uint64(partition.Rules(v)) {
		return fmt.Errorf("%w: cannot decode the recovery journal entry at offset %d, which switches the pipelines to new processing rules", partition.ErrCorrupt, e.Position)
	}
	rules := partition.Rules(v)
	if err := known(rules); err != nil || rules <= c.rules {
		return err
	}
	// What pipelines share was worked out under the earlier rules.
	if err := c.part(); err != nil {
		return err
	}
	c.rules, c.barriers = rules, append(slices.Clip(c.barriers), Barrier{rules, e.Position})
	c.applyRules()
	c.unsaved++
	return nil
}

// known returns an error for rules that only a newer build can follow.
func known(rules partition.Rules) error {
	if rules > partition.NewestRules {
		return fmt.Errorf("the pipelines use version %d of the processing rules, but this node supports only versions up to %d; upgrade this node", rules, partition.NewestRules)
	}
	return nil
}

// applyRules makes every environment and stage of the core follow the rules in force.
func (c *Core) applyRules() {
	c.decoder.Uncompressed = c.rules < partition.Rules3
	c.decoder.RefusesNaN = c.rules < windows.Rules6
	for i, p := range c.pipes {
		legacy := p.legacy()
		follow := func(e *sql.Env) { e.Legacy, e.Limited = legacy, !c.legacy() }
		follow(c.scanner.Env(i)) // p.env is another's while the pipeline shares its input
		p.eachEnv(follow)
		for _, s := range p.stages {
			if s, ok := s.(stage.Versioned); ok {
				s.SetLegacy(legacy)
			}
		}
	}
}
