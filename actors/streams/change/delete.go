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

// formerFieldsKey begins a setting that only earlier releases write for a pipeline.
const formerFieldsKey = "pipeline-fields/"

// DeletePipeline removes a pipeline and its open windows. The audit record is durable
// before the pipeline is removed.
func (ed *Editor) DeletePipeline(ctx context.Context, name string, a device.Audit) error {
	return ed.removePipeline(ctx, name, a, false)
}

// StopPipeline is DeletePipeline, except that the actors keep their state until the pipeline is applied
// again or deleted.
func (ed *Editor) StopPipeline(ctx context.Context, name string, a device.Audit) error {
	return ed.removePipeline(ctx, name, a, true)
}

func (ed *Editor) removePipeline(ctx context.Context, name string, a device.Audit, keepActors bool) error {
	// The checkpoints are read first, because the transaction must not wait for the log.
	earlier := ed.studyEarlierRuns(ctx, name)

	err := ed.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		stopped, err := ed.stoppedEntries(name, keepActors, values)
		if err != nil {
			return nil, err
		}
		deleted, err := ed.deletionEntries(ctx, name, a, values)
		if err != nil {
			return nil, err
		}

		// A successor with the same name needs the stamps, and the pipeline's readers need the notes.
		stamps, err := ed.deletedStamps(name, earlier, values)
		if err != nil {
			return nil, err
		}
		notes, err := ed.runner.NoteDeletedWriter(name, values)
		return slices.Concat(stopped, deleted, stamps, notes), err
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return err
	}

	ed.runner.ForgetMetrics(name)
	return nil
}

// stoppedEntries writes or deletes the setting [settings.StoppedPipeline] of a pipeline that is being removed.
// It returns an error if there is nothing to remove.
func (ed *Editor) stoppedEntries(name string, keepActors bool, values map[string][]byte) ([]settings.Entry, error) {
	key := settings.StoppedPipeline + name
	definition := values[settings.Pipeline+name]

	switch {
	case !keepActors && values[key] != nil:
		// Deleting a stopped pipeline gives up the state of its actors.
		return []settings.Entry{{Key: key}}, nil

	case definition == nil:
		return nil, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name)

	case keepActors && ed.catalog.Stored(name).Actors != "":
		// The definition has the IDs of the state, so SweepActors spares those topics.
		return []settings.Entry{{Key: key, Value: definition}}, nil
	}
	return nil, nil
}

// deletionEntries deletes the definition of a pipeline, and the settings that end with the definition.
func (ed *Editor) deletionEntries(ctx context.Context, name string, a device.Audit, values map[string][]byte) (entries []settings.Entry, _ error) {
	if key := settings.Pipeline + name; values[key] == nil {
		// A stopped pipeline has no definition, but its deletion is audited too.
		entries = append(entries, settings.Entry{Key: key, Audit: catalog.PipelineAudit("delete", name, a)})
	} else {
		effect, deleted, err := collection(ed).Delete(ctx, values, name, a)
		if err != nil {
			return nil, err
		}
		effect.Losses = ed.deletionLosses(ed.catalog.Stored(name))
		entries = append(entries, deleted...)
	}

	for _, key := range []string{settings.PipelineStart + name, settings.PipelineCourse + name, formerFieldsKey + name} {
		if values[key] != nil {
			entries = append(entries, settings.Entry{Key: key})
		}
	}
	return entries, nil
}

// deletionLosses names the data that is deleted together with a pipeline.
func (ed *Editor) deletionLosses(d pipelines.Definition) []string {
	losses := actorLosses(&d, &pipelines.Definition{})
	if hasWindows(ed.catalog.Plan(&d)) {
		losses = append(losses, "the open windows are dropped")
	}
	return append(losses, referenceLosses(&d, &pipelines.Definition{})...)
}
