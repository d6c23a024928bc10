package change

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/actors/streams/reach"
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
func (ed *Editor) Check(ctx context.Context, d pipelines.Definition) (Checked, error) {
	defs, _, err := ed.Settings.Pipelines()
	if err != nil {
		return Checked{}, err
	}
	stored := ed.catalog.Stored(d.Name)
	if d.Rules, err = ed.rulesFor(d, stored, How{}); err != nil {
		return Checked{}, err
	}
	d.Actors, d.Shuffle, d.ShufflePartitions = stored.Actors, stored.Shuffle, ed.shufflePartitionsFor(&d, &stored)
	noData := ed.catalog.CheckReferences(&d)
	d = catalog.WithoutRows(d.EnsureDefaults())
	if !slices.Contains(defs, d) {
		defer ed.catalog.Forget(d) // there can be one for each key that somebody types
	}
	list := make([]catalog.Prepared, 1)
	ed.catalog.FindTopics(ctx, []pipelines.Definition{d}, list, []int{0}, true)
	if err := ctx.Err(); err != nil {
		return Checked{}, err
	}
	var c Checked
	if c.Err = list[0].Err; errors.Is(c.Err, catalog.ErrNoSource) {
		c.Err = nil // a remark says so
	}
	if c.Err == nil {
		c.Err = cmp.Or(ed.checkFormat(&d), ed.checkUpgrade(&d), noData)
	}
	for _, q := range list[0].Topics {
		if !slices.Contains(c.Sources, q.Source) {
			c.Sources = append(c.Sources, q.Source)
		}
		if !slices.Contains(c.Into, q.Into) {
			c.Into = append(c.Into, q.Into)
		}
	}
	if c.Err != nil {
		return c, nil
	}
	corrected := []pipelines.Definition{d}
	ed.correctKeys(corrected)
	d = corrected[0]
	c.Warnings = slices.Concat(list[0].Warnings, ed.runner.ChainWarnings(&d, list[0].Plan), ed.inspector.UnknownFields(ctx, d, inspect.Samples{}), streams.SourceWarnings(ed.inspector.Remarks(ctx, d)))
	if _, refusal := ed.assignActors(new(d), false); refusal != nil { // no error, because a restart is possible
		c.Warnings = append(c.Warnings, pipeline.Warning{Kind: pipeline.SourceWarning, Message: refusal.Error()})
	}
	if err := ctx.Err(); err != nil {
		return Checked{}, err
	}
	if i := slices.IndexFunc(defs, func(o pipelines.Definition) bool { return o.Name == d.Name }); i >= 0 {
		sources, err := ed.runner.SourcesOf(&defs[i])
		single := sources.HaveOnePartition()
		c.KeepsWindows = err == nil && pipelines.KeepsWindows(&defs[i], &d, single)

		edit := Facts{Stored: ed.versionOf(defs[i]), Next: ed.versionOf(d)}
		c.Recomputes = ed.Settings.Has(settings.GraphsReady) && !pipelines.SameQueries(&defs[i], &d) && edit.canSwitch()
		if c.Recomputes && reach.MovesRows(ed.catalog.Plan(&defs[i]), ed.catalog.Plan(&d)) {
			c.Warnings = append(c.Warnings, pipeline.Warning{Kind: pipeline.SourceWarning, Message: reach.MovedRowsWarning})
		}
	}
	return c, nil
}
