package agent

import (
	"context"
	"slices"

	"github.com/gemello/gemello/device/manifest"
)

// Budgeted is a driver whose modules share a limit.
type Budgeted interface {
	// CheckBudget returns an error if the modules cannot run together. It may fetch their files.
	CheckBudget(ctx context.Context, modules []manifest.Module) error
}

// checkBudgets checks the modules of each type of which a deployment adds or changes a module.
func (a *Agent) checkBudgets(ctx context.Context, next deployment) error {
	ctx, cancel := context.WithTimeout(ctx, pullTimeout)
	defer cancel()
	for kind, d := range a.o.Drivers {
		modules := slices.DeleteFunc(slices.Clone(next.agent.Modules), func(m manifest.Module) bool { return m.Type != kind })
		changed := slices.ContainsFunc(modules, func(m manifest.Module) bool { return !a.current.has(m) })
		if budgeted, ok := d.(Budgeted); ok && changed {
			a.doing("fetching and measuring the files of the modules")
			if err := budgeted.CheckBudget(ctx, modules); err != nil {
				return err
			}
		}
	}
	return nil
}
