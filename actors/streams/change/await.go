package change

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/internal/pause"
)

// awaitApplied waits until the cores run definitions that were just stored. It returns the topics of which
// a core has not confirmed that in time.
func (ed *Editor) awaitApplied(ctx context.Context, defs []pipelines.Definition) (unconfirmed map[string]bool) {
	var version uint64
	for i := range defs {
		version = max(version, ed.Settings.Written(settings.Pipeline+defs[i].Name))
	}

	// The new run of an edit begins only with the later version that has its switch time.
	version = max(version, ed.awaitDecisions(ctx, defs))

	unconfirmed = ed.runner.AwaitSwitch(ctx, defs, version)
	ed.awaitCatchUp(ctx, defs)
	return unconfirmed
}

// shortCatchUp is how long an apply waits for pipelines to catch up, so that it can report most edits
// as done.
const shortCatchUp = time.Second

func (ed *Editor) awaitCatchUp(ctx context.Context, defs []pipelines.Definition) {
	ctx, cancel := context.WithTimeout(ctx, shortCatchUp)
	defer cancel()

	for _, d := range defs {
		for ctx.Err() == nil && ed.isCatchingUp(ctx, d) {
			pause.For(ctx, streams.SwitchPoll)
		}
	}
}

// isCatchingUp reports whether a pipeline is still catching up after a backfill, an edit or a resume.
func (ed *Editor) isCatchingUp(ctx context.Context, d pipelines.Definition) bool {
	hasCourse := ed.Settings.Get(settings.PipelineCourse+d.Name) != nil
	return hasCourse && ed.runner.PipelineStatus(ctx, d, streams.Reports{}).State == streams.StateCatchingUp
}

// awaitDecisions waits until the edited pipelines among defs have a switch time, but no longer than
// [streams.SwitchTimeout]. It returns the version of the settings that has them.
func (ed *Editor) awaitDecisions(ctx context.Context, defs []pipelines.Definition) (version uint64) {
	ctx, cancel := context.WithTimeout(ctx, streams.SwitchTimeout)
	defer cancel()

	for i := range defs {
		for ed.Settings.Course(defs[i].Name).Deciding != 0 && pause.For(ctx, streams.SwitchPoll) {
		}
		version = max(version, ed.Settings.Written(settings.PipelineCourse+defs[i].Name))
	}
	return version
}
