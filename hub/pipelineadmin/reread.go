package pipelineadmin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// rereadWarnings warns if a backfill or a dry run from some time on can meet readings that a reread has replaced.
func (p Pipelines) rereadWarnings(ctx context.Context, d pipeline.Definition, from time.Time) []pipeline.Warning {
	if p.Rewriter == nil {
		return nil
	}
	changed, _ := p.Rewriter.Changed(ctx) // without the log, the pipeline reads nothing
	if changed.IsZero() {
		return nil
	}
	queries, err := pipelines.Compile(&d, true)
	if err != nil || !slices.ContainsFunc(sql.Leaves(queries), func(leaf *sql.Query) bool { return leaf.FromDevices }) {
		return nil
	}
	until, remedy := time.UnixMilli(changed.ToMillis()), `"gemello sql" has the new readings`
	if plan, err := sql.RepairPlanOf(queries); err == nil {
		first := time.UnixMilli(max(changed.FromMillis(), from.UnixMilli()) - 1).UTC().Format(time.RFC3339)
		remedy = fmt.Sprintf(`to correct the rows of the applied pipeline, run "%s"`, shellword.Gemello("pipeline", "repair").Operands(d.Name).With("--from", first))
		from = from.Add(-plan.Reach().Duration())
	}
	kept, err := p.Past.Keeps(ctx, sql.DevicesSource)
	if from.After(until) || (err == nil && time.Since(until)/2 > kept.Log) { // a log can delete records late
		return nil
	}
	return streams.SourceWarnings([]string{fmt.Sprintf(`pipelines read the log, where messages up to %s still have the readings and tags from before "gemello type reread" or a correction; %s`,
		until.UTC().Format(time.RFC3339), remedy)})
}
