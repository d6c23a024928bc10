package streams

import (
	"context"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/graph"
)

// Graph returns the stages of a pipeline, with their figures added up over the partitions of all
// nodes. queries are those that [Runner.Pipeline] returns.
func (rn *Runner) Graph(ctx context.Context, d *pipelines.Definition, queries []*sql.Query) *graph.Graph {
	g := sql.Graph(queries)
	sources, err := rn.sourcesOf(d)
	if err != nil {
		return g // the pipeline is waiting, and its status says why
	}
	var all []graph.Measurement
	for _, s := range sources.running {
		answers, errs := fanout.Gather(s.partitionsOf(d.Name), func(p int32) (*timeReport, error) {
			return askOwner[*timeReport](ctx, rn, p, &getTime{Source: s.topic, Partition: p, Pipeline: d.Name, Stages: true})
		})
		for p, answer := range answers {
			if errs[p] != nil || len(answer.Stages) == 0 {
				g.MissingPartitions++
				continue
			}
			all = append(all, answer.Stages...)
		}
	}
	g.Measure(all)
	return g
}
