package change

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/pipelinefile"
)

// dryRun is keepPipelines for a dry run. For a folder, an edit that only a restart can make is a loss instead of
// an error, because a folder has no flag --restart.
func (ed *Editor) dryRun(ctx context.Context, a device.Audit, how How, defs []pipelines.Definition) error {
	if runs, err := ed.Settings.PipelineRuns(); err == nil {
		defer ed.catalog.Retain(runs.Definitions) // no Reconcile follows
	}
	request, err := resource.RequestOf(ctx), ed.keepPipelines(ctx, a, how, defs)
	if !request.InFolder || len(defs) > 1 || !errors.Is(err, pipelines.ErrDefinition) || errors.Is(err, errSwitching) {
		return err
	}
	cause, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), fmt.Sprintf("pipeline %q: ", defs[0].Name)), "; ")
	how.Restart = true
	err = ed.keepPipelines(ctx, a, how, defs)
	effect := request.Effect(resource.Pipeline.Named(defs[0].Name))
	effect.Losses = slices.Insert(effect.Losses, 0, pipelinefile.NeedsRestart+cause)
	return err
}

// hasWindows reports whether a pipeline keeps state other than that of its actors.
func (ed *Editor) hasWindows(d *pipelines.Definition) bool {
	keeps := func(n *sql.Query) bool {
		return n.Window != nil || n.Dedup != nil || (n.Operator != nil && n.Actor() == nil)
	}
	t, _ := ed.catalog.Compile(d) // a definition that does not compile has no state
	return slices.ContainsFunc(t.Plan, func(q *sql.Query) bool { return slices.ContainsFunc(q.Nodes(), keeps) })
}

// editCosts says what becomes of the stored pipeline's state, after courseEntries has decided that.
func (ed *Editor) editCosts(c *pending) (costs, losses []string) {
	stored := ed.catalog.Stored(c.def.Name)
	switch {
	case stored.Name == "" || c.noSource || !ed.hasWindows(&stored):
	case c.restarts:
		losses = append(losses, "the open windows of changed queries are dropped")
	case c.switches && reach.MovesRows(ed.catalog.Plan(&stored), ed.catalog.Plan(&c.def)):
		losses = append(losses, reach.MovedRowsWarning)
	case c.switches && c.expired:
		costs = append(costs, pipelinefile.Finishes)
	case c.switches:
		costs = append(costs, pipelinefile.Recomputes)
	}
	lost := actorLosses(&stored, &c.def)
	if ttl := c.def.StateTTL; stored.Actors != "" && ttl != 0 && (stored.StateTTL == 0 || ttl < stored.StateTTL) {
		lost = append(lost, "the actors lose the state of each key that is idle for longer than the new state_ttl")
	}
	if stored.Actors != "" && lost == nil && stored != c.def {
		costs = append(costs, "the actors keep their state")
	}
	return costs, slices.Concat(losses, lost, referenceLosses(&stored, &c.def))
}

func actorLosses(stored, next *pipelines.Definition) (losses []string) {
	before, after := stored.Actors.Map(), next.Actors.Map()
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if before[name] != after[name] {
			losses = append(losses, "the state and timers of actor."+name+" are deleted")
		}
	}
	return losses
}

// deletionLosses names the data that is deleted together with a pipeline.
func (ed *Editor) deletionLosses(d pipelines.Definition) []string {
	losses := actorLosses(&d, &pipelines.Definition{})
	if ed.hasWindows(&d) {
		losses = append(losses, "the open windows are dropped")
	}
	return append(losses, referenceLosses(&d, &pipelines.Definition{})...)
}

func referenceLosses(stored, next *pipelines.Definition) (losses []string) {
	for _, r := range stored.References.List() {
		stays := func(other pipeline.Reference) bool { return other.Topic == "" && strings.EqualFold(other.Name, r.Name) }
		if r.Topic == "" && !slices.ContainsFunc(next.References.List(), stays) {
			losses = append(losses, "the reference data "+r.Name+" is deleted")
		}
	}
	return losses
}
