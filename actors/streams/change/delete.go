package change

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
)

// DeletePipeline removes a pipeline and its open windows. The audit record is durable
// before.
func (ed *Editor) DeletePipeline(ctx context.Context, name string, a device.Audit) error {
	return ed.removePipeline(ctx, name, a, false)
}

// StopPipeline is DeletePipeline, except that the actors keep their state until the pipeline is applied
// again or deleted.
func (ed *Editor) StopPipeline(ctx context.Context, name string, a device.Audit) error {
	return ed.removePipeline(ctx, name, a, true)
}

func (ed *Editor) removePipeline(ctx context.Context, name string, a device.Audit, keepActors bool) error {
	earlier := ed.studyEarlierRuns(ctx, name)
	err := ed.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		definition, stopped := values[settings.Pipeline+name], settings.StoppedPipeline+name
		switch {
		case !keepActors && values[stopped] != nil:
			entries = append(entries, settings.Entry{Key: stopped})
		case definition == nil:
			return nil, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name)
		case keepActors && ed.catalog.Stored(name).Actors != "":
			entries = append(entries, settings.Entry{Key: stopped, Value: definition})
		}
		if definition == nil { // it was stopped
			entries = append(entries, settings.Entry{Key: settings.Pipeline + name, Audit: catalog.PipelineAudit("delete", name, a)})
		} else {
			effect, deleted, err := collection(ed).Delete(ctx, values, name, a)
			if err != nil {
				return nil, err
			}
			effect.Losses = ed.deletionLosses(ed.catalog.Stored(name))
			entries = append(entries, deleted...)
		}
		for _, key := range []string{settings.PipelineStart + name, settings.PipelineCourse + name, settings.PipelineFields + name} {
			if values[key] != nil {
				entries = append(entries, settings.Entry{Key: key})
			}
		}
		stamps, err := ed.deletedStamps(name, earlier, values)
		if err != nil {
			return nil, err
		}
		notes, err := ed.runner.NoteDeletedWriter(name, values)
		return slices.Concat(entries, stamps, notes), err
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return err
	}
	ed.runner.ForgetMetrics(name)
	return nil
}

// deletionLosses names the data that is deleted together with a pipeline.
func (ed *Editor) deletionLosses(d pipelines.Definition) []string {
	losses := actorLosses(&d, &pipelines.Definition{})
	if hasWindows(ed.catalog.Plan(&d)) {
		losses = append(losses, "the open windows are dropped")
	}
	return append(losses, referenceLosses(&d, &pipelines.Definition{})...)
}
