package streams

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows/graph"
	"github.com/gemello/gemello/windows/sql"
)

// Graph returns the stages of a pipeline, with their figures added up over the partitions of all
// nodes. queries are those that [Runner.Pipeline] returns.
func (rn *Runner) Graph(ctx context.Context, d *pipelines.Definition, queries []*sql.Query) *graph.Graph {
	g := sql.Graph(queries)
	sources, _, err := rn.sourcesOf(d)
	if err != nil {
		return g // the pipeline is waiting, and its status says why
	}
	var all []graph.Measurement
	for _, s := range sources {
		answers := make([][]graph.Measurement, len(s.hosts))
		var asking errgroup.Group
		asking.SetLimit(reportConcurrency)
		for p := range answers {
			asking.Go(func() error {
				ask := &getTime{Source: s.topic, Partition: int32(p), Pipeline: d.Name, Stages: true}
				if r, err := askOwner[*timeReport](ctx, rn, int32(p), ask); err == nil {
					answers[p] = r.Stages
				}
				return nil
			})
		}
		_ = asking.Wait() // its functions return no error
		for _, answer := range answers {
			if all = append(all, answer...); len(answer) == 0 {
				g.MissingPartitions++
			}
		}
	}
	g.Measure(all)
	return g
}
