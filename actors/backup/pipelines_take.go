package backup

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
)

// gatherPositions adds the position of each pipeline to the settings of the backup. A position has the key
// of the pipeline's course, which earlier releases leave out of a restore.
func (t *taker) gatherPositions(ctx context.Context) error {
	var defs []pipelines.Definition
	for _, key := range slices.Sorted(maps.Keys(t.values)) {
		var d pipelines.Definition
		if strings.HasPrefix(key, settings.Pipeline) && t.Settings.ParsePipeline(t.values[key], &d) == nil {
			defs = append(defs, d)
		}
	}

	positions, warnings, err := t.surveyPositions(ctx, defs)
	if err != nil {
		return err
	}
	t.header.Warnings = append(t.header.Warnings, warnings...)

	for name, at := range positions {
		t.values[settings.PipelineCourse+name], err = json.Marshal(at)
		if err != nil {
			return err
		}
	}
	return nil
}
