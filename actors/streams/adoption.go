package streams

import (
	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/recovery"
)

// writerOf returns the earlier release whose state a core must adopt, or nil. The checkpoint may be nil.
func (p *sourcePlan) writerOf(c *recovery.Checkpoint) *pipelines.EarlierRelease {
	switch {
	case c != nil:
		return migration.ReleaseWith(c.Zones)
	case p.awaitsMigration: // a node of that release may get the core
		return migration.LastRelease()
	}
	return nil
}

// finishesAdoption reports whether the next change makes step 3 of [pipelines.EarlierRelease]. A replay makes no change.
func (c *pipelinesCore) finishesAdoption(p *sourcePlan) bool {
	return c.Adopting() != nil && !p.awaitsMigration && !c.Suppressed()
}
