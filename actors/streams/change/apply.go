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
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql/pipeline"
)

// ApplyPipelines creates or changes pipelines, all or none. The error is a *syntax.Error or
// wraps pipelines.ErrDefinition when a definition is wrong. The audit records of the
// changes are durable before they are made.
func (ed *Editor) ApplyPipelines(ctx context.Context, a device.Audit, defs ...pipelines.Definition) error {
	return ed.StorePipelines(ctx, a, How{lenient: true}, defs...)
}

// StorePipelines is ApplyPipelines with a say in where the pipelines start. It refuses an edit that
// cannot be made without a gap, where ApplyPipelines restarts the query.
func (ed *Editor) StorePipelines(ctx context.Context, a device.Audit, how How, defs ...pipelines.Definition) error {
	defs = ed.allCompleted(defs)

	// A configuration file gets no answer, so its problems go to the node's log.
	if how.lenient && a.Actor == ConfigurationActor {
		defs = ed.withoutActorLosses(defs)
	}

	// All definitions must pass before a topic is created for any of them.
	checked, err := ed.checkDefinitions(ctx, defs)
	if err != nil {
		return err
	}
	ed.correctKeys(defs)

	if request := resource.RequestOf(ctx); request.DryRun {
		for i := range defs {
			addWarnings(request.Effect(resource.Pipeline.Named(defs[i].Name)), checked[i].Warnings)
		}
		return ed.dryRun(ctx, a, how, defs)
	}

	if err := firstRefusal(ed.catalog.Prepare(ctx, defs, true)); err != nil {
		return err
	}
	return ed.keepPipelines(ctx, a, how, defs)
}

// completed returns a definition with its defaults, its stored actors and shuffle topic, and the shuffle
// partitions that it gets if it is applied now.
func (ed *Editor) completed(d pipelines.Definition) pipelines.Definition {
	stored := ed.catalog.Stored(d.Name)
	d.Actors = stored.Actors
	d.Shuffle = stored.Shuffle
	d.ShufflePartitions = shufflePartitionsFor(&d, &stored)
	return d.EnsureDefaults()
}

// allCompleted is [Editor.completed] for several definitions. It does not change defs.
func (ed *Editor) allCompleted(defs []pipelines.Definition) (list []pipelines.Definition) {
	for _, d := range defs {
		list = append(list, ed.completed(d))
	}
	return list
}

// checkDefinitions returns the plans and warnings of definitions, or the first refusal. It creates no topic.
func (ed *Editor) checkDefinitions(ctx context.Context, defs []pipelines.Definition) ([]catalog.Prepared, error) {
	all := make([]int, len(defs))
	for i := range defs {
		all[i] = i
		if err := ed.checkRegistries(ctx, &defs[i]); err != nil {
			return nil, err
		}
	}

	list := make([]catalog.Prepared, len(defs))
	ed.catalog.FindTopics(ctx, defs, list, all, true)
	return list, cmp.Or(firstRefusal(list), ed.catalog.RefuseOtherKeys(defs))
}

func addWarnings(effect *resource.Effect, warnings []pipeline.Warning) {
	for _, text := range pipeline.Texts(warnings) {
		effect.Warnings = append(effect.Warnings, effect.Title()+": "+text)
	}
}

// Applied is a pipeline that was just applied.
type Applied struct {
	streams.Status
	Starts  []Start  // one for each source
	Changes []string // the settings that differ from those of the replaced definition
	// Corrected names a source in which a start in the past may meet corrected rows, or is "".
	Corrected string
}

// ApplyAs is StorePipelines for a client that goes on to send messages: it returns when all cores
// have switched to the pipelines, or says in Starts that they have not. The result leaves out
// pipelines that were deleted meanwhile, and is empty after a dry run.
func (ed *Editor) ApplyAs(ctx context.Context, a device.Audit, how How, defs ...pipelines.Definition) ([]Applied, error) {
	if err := ed.checkRequest(ctx, defs); err != nil {
		return nil, err
	}
	before, err := ed.currentRuns()
	if err != nil {
		return nil, err
	}

	if err := ed.StorePipelines(ctx, a, how, defs...); err != nil || resource.RequestOf(ctx).DryRun {
		return nil, err
	}

	defs = ed.asStored(defs)
	unconfirmed := ed.awaitApplied(ctx, defs)
	return ed.reportApplied(ctx, how, before, defs, unconfirmed), nil
}

// checkRequest checks the preconditions of a client's request.
func (ed *Editor) checkRequest(ctx context.Context, defs []pipelines.Definition) error {
	// The client may have its ETag from another node.
	if err := ed.Settings.CatchUpShared(ctx); err != nil {
		return err
	}

	for i := range defs {
		d := &defs[i]
		stored := ed.Settings.Get(settings.Pipeline + d.Name)
		if err := collection(ed).Check(ctx, d.Name, stored); err != nil {
			return err
		}
	}
	return nil
}

// currentRuns returns the stored definitions, each with the number of its current run.
func (ed *Editor) currentRuns() ([]pipelines.Definition, error) {
	stored, _, err := ed.Settings.Pipelines()
	if err != nil {
		return nil, err
	}
	courses, _, err := ed.Settings.Courses()
	if err != nil {
		return nil, err
	}

	for i := range stored {
		if course := courses[stored[i].Name]; course != nil {
			stored[i].Run = course.Current.Number
		}
	}
	return stored, nil
}

// asStored returns definitions in the form in which StorePipelines has just stored them.
func (ed *Editor) asStored(defs []pipelines.Definition) []pipelines.Definition {
	defs = ed.allCompleted(defs)
	ed.correctKeys(defs)
	for i := range defs {
		defs[i] = catalog.WithoutRows(defs[i])
	}
	return defs
}

// reportApplied describes the pipelines that an apply has stored. before has all pipelines from before the apply.
func (ed *Editor) reportApplied(ctx context.Context, how How, before, defs []pipelines.Definition, unconfirmed map[string]bool) (list []Applied) {
	others := slices.DeleteFunc(slices.Clone(before), func(o pipelines.Definition) bool { return findNamed(defs, o.Name) != nil })
	reports := streams.Reports{}

	for _, d := range defs {
		if ed.Settings.Get(settings.Pipeline+d.Name) == nil {
			continue // another request has deleted the pipeline
		}

		replaced := findNamed(before, d.Name)
		status := ed.runner.PipelineStatus(ctx, d, reports)
		status.Warnings = slices.Concat(status.Warnings, ed.runner.ReaderWarnings(&d, others), removedActors(replaced, &d))
		applied := Applied{
			Status:  status,
			Starts:  ed.starts(ctx, &status, replaced, unconfirmed),
			Changes: changedSettings(replaced, &d),
		}

		if how.backfills() {
			// A backfill writes the past rows itself, but its input may be incomplete or outdated.
			applied.Warnings = streams.WithWarning(applied.Warnings, ed.shortLogWarning(&d, how))
			applied.Corrected = ed.correctedSource(ctx, &d)
		}
		list = append(list, applied)
	}
	return list
}

// findNamed returns the first definition with a name, or nil.
func findNamed(defs []pipelines.Definition, name string) *pipelines.Definition {
	for i := range defs {
		if defs[i].Name == name {
			return &defs[i]
		}
	}
	return nil
}

// firstRefusal returns why pipelines cannot be applied. A missing source is no reason: the pipeline waits for it.
func firstRefusal(list []catalog.Prepared) error {
	for i := range list {
		if err := list[i].Err; err != nil && !errors.Is(err, catalog.ErrNoSource) {
			return err
		}
	}
	return nil
}

// KeepPipelines stores pipelines in the settings without a check. A pipeline that can't run
// is listed with the cause.
func (ed *Editor) KeepPipelines(ctx context.Context, a device.Audit, defs ...pipelines.Definition) error {
	return ed.keepPipelines(ctx, a, How{lenient: true}, ed.allCompleted(defs))
}

// ConfigurationActor is the actor of the changes that a node makes from its configuration.
const ConfigurationActor = "configuration"
