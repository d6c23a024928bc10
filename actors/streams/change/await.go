package change

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/internal/pause"
)

// shortCatchUp is how long an apply waits for pipelines to catch up, so that it can report most edits
// as done.
const shortCatchUp = time.Second

func (ed *Editor) awaitCatchUp(ctx context.Context, defs []pipelines.Definition) {
	wait, cancel := context.WithTimeout(ctx, shortCatchUp)
	defer cancel()
	for _, d := range defs {
		for ed.Settings.Get(settings.PipelineCourse+d.Name) != nil && wait.Err() == nil && ed.runner.PipelineStatus(wait, d, streams.Reports{}).State == streams.StateCatchingUp {
			pause.For(wait, streams.SwitchPoll)
		}
	}
}

// awaitDecisions waits until the edited pipelines among defs have a switch time, but no longer than
// switchTimeout. It returns the version of the settings that has them.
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
