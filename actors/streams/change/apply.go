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
	"github.com/gemello/gemello/windows"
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
	how.rules = map[string]windows.Rules{}
	for i := range defs {
		how.rules[defs[i].Name] = defs[i].Rules
	}
	defs, err := ed.withRules(defs, how)
	if err != nil {
		return err
	}
	if how.lenient && a.Actor == ConfigurationActor {
		defs = ed.withoutActorLosses(defs)
		for _, d := range defs {
			if warning := addedRepairWarning(new(ed.catalog.Stored(d.Name)), &d); warning != "" {
				ed.Group.Logger.Warn("a pipeline may not do what you intended", "pipeline", d.Name, "warning", warning)
			}
		}
	}
	all := make([]int, len(defs))
	for i := range defs {
		all[i] = i
		if err := cmp.Or(ed.checkUpgrade(&defs[i]), ed.checkRegistries(ctx, &defs[i])); err != nil {
			return err
		}
	}
	list := make([]catalog.Prepared, len(defs))
	ed.catalog.FindTopics(ctx, defs, list, all, true) // before a topic is made for any of them
	if err := firstRefusal(list); err != nil {
		return err
	}
	ed.correctKeys(defs)
	if request := resource.RequestOf(ctx); request.DryRun {
		for i := range defs {
			effect := request.Effect(resource.Pipeline.Named(defs[i].Name))
			for _, text := range pipeline.Texts(list[i].Warnings) {
				effect.Warnings = append(effect.Warnings, effect.Title()+": "+text)
			}
		}
		return ed.dryRun(ctx, a, how, defs)
	}
	if err := firstRefusal(ed.catalog.Prepare(ctx, defs, true)); err != nil {
		return err
	}
	return ed.keepPipelines(ctx, a, how, defs)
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
	if err := ed.Settings.CatchUpShared(ctx); err != nil { // the client may have its ETag from another node
		return nil, err
	}
	for i := range defs {
		name := defs[i].Name
		if err := cmp.Or(collection(ed).Check(ctx, name, ed.Settings.Get(settings.Pipeline+name)), ed.checkFormat(&defs[i])); err != nil {
			return nil, err
		}
	}
	stored, _, err := ed.Settings.Pipelines()
	if err != nil {
		return nil, err
	}
	courses, _, err := ed.Settings.Courses()
	if err != nil {
		return nil, err
	}
	before := make(map[string]*pipelines.Definition, len(stored))
	for i := range stored {
		before[stored[i].Name] = &stored[i]
		if course := courses[stored[i].Name]; course != nil {
			stored[i].Run = course.Current.Number
		}
	}
	if err := ed.StorePipelines(ctx, a, how, defs...); err != nil || resource.RequestOf(ctx).DryRun {
		return nil, err
	}
	if defs, err = ed.withRules(defs, how); err != nil {
		return nil, err
	}
	ed.correctKeys(defs)
	var version uint64
	for i := range defs {
		defs[i] = catalog.WithoutRows(defs[i])
		version = max(version, ed.Settings.Written(settings.Pipeline+defs[i].Name))
	}
	unconfirmed := ed.runner.AwaitSwitch(ctx, defs, max(version, ed.awaitDecisions(ctx, defs)))
	ed.awaitCatchUp(ctx, defs)
	var list []Applied
	seen := streams.Reports{}
	others := slices.DeleteFunc(slices.Clone(stored), func(o pipelines.Definition) bool {
		return slices.ContainsFunc(defs, func(d pipelines.Definition) bool { return d.Name == o.Name })
	})
	for _, d := range defs {
		if ed.Settings.Get(settings.Pipeline+d.Name) != nil {
			s := ed.runner.PipelineStatus(ctx, d, seen)
			s.Warnings = slices.Concat(s.Warnings, ed.runner.ReaderWarnings(&d, others), removedActors(before[d.Name], &d))
			one := Applied{Status: s, Starts: ed.starts(ctx, &s, before[d.Name], unconfirmed), Changes: changedSettings(before[d.Name], &d)}
			if how.backfills() {
				one.Warnings, one.Corrected = streams.WithWarning(s.Warnings, ed.shortLogWarning(&d, how)), ed.correctedSource(ctx, &d)
			} else {
				one.Warnings = streams.WithWarning(s.Warnings, addedRepairWarning(before[d.Name], &d))
			}
			list = append(list, one)
		}
	}
	return list, nil
}

// firstRefusal returns why pipelines can't be applied. One whose source is not there yet can.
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
	defs, err := ed.withRules(defs, How{})
	if err != nil {
		return err
	}
	return ed.keepPipelines(ctx, a, How{lenient: true}, defs)
}

// ConfigurationActor is the actor of the changes that a node makes from its configuration.
const ConfigurationActor = "configuration"
