package streams

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql/pipeline"
)

// Checked is what would happen if a definition were applied.
type Checked struct {
	Err           error // why it can't; several as errors.Join has them
	Warnings      []pipeline.Warning
	Sources, Into []string
	// KeepsWindows says that a pipeline of the name runs, and its open windows go on.
	KeepsWindows bool
	// Recomputes says that the definition would take over from a running one without a gap.
	Recomputes bool
}

// Check looks at a definition as ApplyPipelines does, and changes nothing.
func (rn *Runner) Check(ctx context.Context, d pipelines.Definition) (Checked, error) {
	defs, _, err := rn.Settings.Pipelines()
	if err != nil {
		return Checked{}, err
	}
	stored := rn.storedPipeline(d.Name)
	if d.Rules, err = rn.rulesFor(d, stored, How{}); err != nil {
		return Checked{}, err
	}
	d.Actors, d.Shuffle, d.ShufflePartitions = stored.Actors, stored.Shuffle, rn.shufflePartitionsFor(&d, &stored)
	noData := rn.checkReferences(&d)
	d = withoutRows(d.EnsureDefaults())
	if !slices.Contains(defs, d) {
		defer rn.compiled.forget(d) // there can be one for each key that somebody types
	}
	list := make([]prepared, 1)
	rn.findTopics(ctx, []pipelines.Definition{d}, list, []int{0}, true)
	if err := ctx.Err(); err != nil {
		return Checked{}, err
	}
	var c Checked
	if c.Err = list[0].err; errors.Is(c.Err, errNoSource) {
		c.Err = nil // a remark says so
	}
	if c.Err == nil {
		c.Err = cmp.Or(rn.checkFormat(&d), rn.checkUpgrade(&d), noData)
	}
	for _, q := range list[0].queries {
		if !slices.Contains(c.Sources, q.source) {
			c.Sources = append(c.Sources, q.source)
		}
		if !slices.Contains(c.Into, q.into) {
			c.Into = append(c.Into, q.into)
		}
	}
	if c.Err != nil {
		return c, nil
	}
	corrected := []pipelines.Definition{d}
	rn.correctKeys(corrected)
	d = corrected[0]
	c.Warnings = slices.Concat(list[0].warnings, rn.chainWarnings(&d, list[0].plans[0]), rn.UnknownFields(ctx, d, Samples{}), SourceWarnings(rn.Remarks(ctx, d)))
	if _, refusal := rn.assignActors(new(d), false); refusal != nil { // no error, because a restart is possible
		c.Warnings = append(c.Warnings, pipeline.Warning{Kind: pipeline.SourceWarning, Message: refusal.Error()})
	}
	if err := ctx.Err(); err != nil {
		return Checked{}, err
	}
	if i := slices.IndexFunc(defs, func(o pipelines.Definition) bool { return o.Name == d.Name }); i >= 0 {
		sources, err := rn.sourcesOf(&defs[i])
		single := !slices.ContainsFunc(sources.running, func(s *source) bool { return s.partitions > 1 })
		c.KeepsWindows = err == nil && pipelines.KeepsWindows(&defs[i], &d, single)
		c.Recomputes = rn.Settings.Has(settings.GraphsReady) && !pipelines.SameQueries(&defs[i], &d) && rn.canSwitch(&change{def: d}, &defs[i])
		if c.Recomputes && rn.movesRows(&defs[i], &d) {
			c.Warnings = append(c.Warnings, pipeline.Warning{Kind: pipeline.SourceWarning, Message: movedRows})
		}
	}
	return c, nil
}
