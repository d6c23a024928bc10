package change

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
)

// ResumePipeline lets a suspended pipeline go on where it has stopped, and waits until its cores have
// tried. It does nothing to a pipeline that is not suspended.
func (ed *Editor) ResumePipeline(ctx context.Context, name string, a device.Audit) (streams.Status, error) {
	var d pipelines.Definition
	err := ed.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		stored := values[settings.Pipeline+name]
		if ed.Settings.ParsePipeline(stored, &d) != nil {
			return nil, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name)
		}

		// Writing the definition again creates deleted result topics, and retries those that refused rows.
		again := settings.Entry{Key: settings.Pipeline + name, Value: stored, Audit: catalog.PipelineAudit("resume", name, a)}

		course, err := settings.ParseCourse(name, values[settings.PipelineCourse+name])
		if err != nil {
			return nil, err
		}

		if course.Current.Former.StandIn != "" {
			return nil, fmt.Errorf("pipeline %q cannot resume: %s%.0w", name, course.Current.Suspension, pipelines.ErrDefinition)
		}

		course.Resumes++
		course.Current.Suspension = "" // the owner accepts the new meaning
		e, err := course.Entry(name)
		return []settings.Entry{e, again}, err
	})
	if err != nil {
		return streams.Status{}, err
	}

	defs := []pipelines.Definition{d}
	ed.runner.AwaitSwitch(ctx, defs, ed.Settings.Written(settings.Pipeline+name))
	ed.awaitCatchUp(ctx, defs)
	return ed.runner.PipelineStatus(ctx, d, streams.Reports{}), nil
}
