package change

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql/pipeline"
)

// Checked is what would happen if a definition were applied.
type Checked struct {
	Err           error // why the definition would be refused; it may join several errors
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
	d = ed.completed(d)

	noData := ed.catalog.CheckReferences(&d) // while d has its rows
	d = catalog.WithoutRows(d)
	if !slices.Contains(defs, d) {
		// An editor may send a draft for each keystroke, which would fill the cache of plans.
		defer ed.catalog.Forget(d)
	}

	draft := []pipelines.Definition{d}
	prepared := make([]catalog.Prepared, 1)
	ed.catalog.FindTopics(ctx, draft, prepared, []int{0}, true)
	if err := ctx.Err(); err != nil {
		return Checked{}, err
	}

	// A missing source is no refusal, and is reported among the warnings.
	c := Checked{Err: firstRefusal(prepared), Sources: prepared[0].SourceTopics(), Into: prepared[0].ResultTopics()}
	if c.Err == nil {
		c.Err = cmp.Or(noData, ed.catalog.RefuseOtherKeys(draft))
	}
	if c.Err != nil {
		return c, nil
	}

	ed.correctKeys(draft)
	d = draft[0]
	c.Warnings = ed.draftWarnings(ctx, d, &prepared[0])
	if err := ctx.Err(); err != nil {
		return Checked{}, err
	}

	if stored := findNamed(defs, d.Name); stored != nil {
		ed.previewEdit(&c, stored, &d)
	}
	return c, nil
}

// draftWarnings returns the warnings about a valid definition, its sources and its actors.
func (ed *Editor) draftWarnings(ctx context.Context, d pipelines.Definition, prepared *catalog.Prepared) []pipeline.Warning {
	warnings := slices.Concat(
		prepared.Warnings,
		ed.runner.ChainWarnings(&d, prepared.Plan),
		ed.inspector.UnknownFields(ctx, d, inspect.Samples{}),
		streams.SourceWarnings(ed.inspector.Remarks(ctx, d)),
	)

	// This refusal is only a warning, because an apply with a restart would succeed.
	if _, refusal := ed.assignActors(new(d), false); refusal != nil {
		warnings = append(warnings, pipeline.Warning{Kind: pipeline.SourceWarning, Message: refusal.Error()})
	}
	return warnings
}

// previewEdit adds to c what would become of the open windows of a stored pipeline. It reads no checkpoints,
// and so assumes that the pipeline is healthy.
func (ed *Editor) previewEdit(c *Checked, stored, d *pipelines.Definition) {
	sources, err := ed.runner.SourcesOf(stored)
	c.KeepsWindows = err == nil && pipelines.KeepsWindows(stored, d, sources.HaveOnePartition())

	edit := Facts{Stored: ed.versionOf(*stored), Next: ed.versionOf(*d)}
	c.Recomputes = !pipelines.SameQueries(stored, d) && edit.canSwitch()
	if c.Recomputes && reach.MovesRows(edit.Stored.Plan, edit.Next.Plan) {
		c.Warnings = append(c.Warnings, pipeline.Warning{Kind: pipeline.SourceWarning, Message: reach.MovedRowsWarning})
	}
}
