package change

import (
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql/pipelinefile"
)

// dryRun is keepPipelines for a dry run. For a folder, an edit that only a restart can make is a loss instead of
// an error, because a folder has no flag --restart.
func (ed *Editor) dryRun(ctx context.Context, a device.Audit, how How, defs []pipelines.Definition) error {
	if runs, err := ed.Settings.PipelineRuns(); err == nil {
		defer ed.catalog.Retain(runs.Definitions) // no Reconcile follows
	}

	err := ed.keepPipelines(ctx, a, how, defs)
	refusal, refused := errors.AsType[*restartError](err)
	onlyRestartHelps := refused && !errors.Is(err, errSwitching)
	request := resource.RequestOf(ctx)
	if !onlyRestartHelps || !request.InFolder || len(defs) > 1 {
		return err
	}

	how.Restart = true
	err = ed.keepPipelines(ctx, a, how, defs)
	effect := request.Effect(resource.Pipeline.Named(defs[0].Name))
	effect.Losses = slices.Insert(effect.Losses, 0, pipelinefile.NeedsRestart+refusal.cause)
	return err
}
