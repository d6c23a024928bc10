package pipelineadmin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// imported returns the times of the imported readings if pipelines start in the past. A history that does
// not answer gives a warning, because a backfill needs only the log.
func (p Pipelines) imported(ctx context.Context, o pipelineapi.ApplyOptions) (times []windows.Span, _ []pipeline.Warning) {
	if p.Past == nil || (!o.FromStart && o.From.IsZero()) {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, remarksWithin)
	defer cancel()
	periods, err := p.Past.Imported(ctx)
	if err != nil {
		return nil, streams.SourceWarnings([]string{`--from reads only the log, and the history did not say whether it has imported readings; if it has, run "gemello pipeline repair"`})
	}
	for _, period := range periods {
		times = append(times, windows.Between(period.First(), windows.TickOfMillis(period.LastMillis())))
	}
	return times, nil
}

// repairBackfill requests a repair for a backfill over corrected rows, and adds the outcome to s. from is
// zero for a start with the oldest records.
func (p Pipelines) repairBackfill(ctx context.Context, s *change.Applied, from time.Time, by device.Audit) {
	if s.Corrected == "" || p.Repairs == nil {
		return
	}
	request := pipelineapi.RepairRequest{From: from.Add(-time.Millisecond)} // a backfill includes the window that ends at from
	if from.IsZero() {
		request.From = time.Unix(0, 0)
	}
	if _, err := p.Repairs.Request(ctx, s.Definition.Name, request, by); err != nil {
		s.Warnings = append(s.Warnings, pipeline.Warning{Kind: pipeline.SourceWarning, Message: fmt.Sprintf(
			"topic %s may have corrected rows, so the results may count outdated versions, and no repair could be started: %v", s.Corrected, err)})
		return
	}
	if i := slices.IndexFunc(s.Starts, func(start change.Start) bool { return start.Source == s.Corrected }); i >= 0 {
		s.Starts[i].Text += `; the topic may have corrected rows, so a repair follows, which "gemello pipeline list" shows`
	}
}
