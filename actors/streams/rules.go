package streams

import (
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/recovery"
)

// SetUpgradeNotice sets what the status of every pipeline says about nodes that run an earlier
// build; "" says nothing.
func (rn *Runner) SetUpgradeNotice(notice string) {
	rn.mu.Lock()
	defer rn.mu.Unlock()
	rn.upgradeNotice = notice
}

// followRules has all cores pass a barrier if the settings name newer rules. Rules that this build
// does not know stop the cores, with an error that says so.
func (rn *Runner) followRules() error {
	version, err := rn.Settings.Rules()
	if err != nil || rn.rules.Swap(version) == version {
		return err
	}
	rn.mu.Lock()
	sources := slices.Collect(maps.Values(rn.sources))
	rn.mu.Unlock()
	for _, s := range sources {
		for _, h := range s.hosts() {
			h.Tell()
		}
	}
	return nil
}

// hubRules returns the rules that the settings named at the last Reconcile.
func (rn *Runner) hubRules() partition.Rules { return partition.Rules(rn.rules.Load()) }

// firstBarriers are those of a core that has never committed: it follows the hub's rules from
// its first record on.
func firstBarriers(rules partition.Rules) []pipelines.Barrier {
	if rules <= partition.Rules1 {
		return nil
	}
	return []pipelines.Barrier{{Rules: rules}}
}

func barriersOf(cp *recovery.Checkpoint) []pipelines.Barrier {
	list := make([]pipelines.Barrier, len(cp.Barriers))
	for i, b := range cp.Barriers {
		list[i] = pipelines.Barrier{Rules: partition.Rules(b.Rules), From: b.From}
	}
	return list
}

func checkpointBarriers(barriers []pipelines.Barrier) (list []recovery.Barrier) {
	for _, b := range barriers {
		list = append(list, recovery.Barrier{Rules: uint32(b.Rules), From: b.From})
	}
	return list
}
