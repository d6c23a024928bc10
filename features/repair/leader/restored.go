package leader

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/graph"
)

// acceptRestore ends the doubts that restores have left about a pipeline's actors, and about its rows without
// windows. It reports true, and ends the request, if the pipeline had such doubts and has no tables.
func (s *Service) acceptRestore(ctx context.Context, name string, r *pipelineapi.Repair, by device.Audit) (done bool, err error) {
	if !slices.ContainsFunc(s.o.Settings.Course(name).Gaps, settings.Gap.IsDoubt) {
		return false, nil
	}

	change := device.SettingChange{Setting: settings.PipelineCourse + name, Action: "accept-restore", Object: "pipelines/" + name, Audit: by}
	err = s.o.Settings.Change(ctx, change, func(old []byte) ([]byte, error) {
		course, err := settings.ParseCourse(name, old)
		if err != nil || old == nil { // the pipeline has just been deleted
			return old, err
		}

		course.Gaps = slices.DeleteFunc(course.Gaps, settings.Gap.IsDoubt)
		entry, err := course.Entry(name)
		return entry.Value, err
	})
	if err != nil {
		return false, err
	}

	if p := s.known.Graph().Pipeline(name); p != nil && slices.ContainsFunc(p.Outputs, func(o *graph.Output) bool { return o.Windowed }) {
		return false, nil
	}
	r.State, r.AcceptedRestore = pipelineapi.RepairDone, true
	return true, nil
}
