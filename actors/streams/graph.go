package streams

import (
	"context"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/graph"
	"github.com/gemello/gemello/windows"
)

// Graph returns the stages of a pipeline, with their figures added up over the partitions of all
// nodes. queries are those that [Runner.Pipeline] returns.
func (rn *Runner) Graph(ctx context.Context, d *pipelines.Definition, queries []*sql.Query) *graph.Graph {
	g := sql.Graph(queries)
	sources, err := rn.SourcesOf(d)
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

// PartitionTimes asks the cores of some sources where a pipeline stands in time, and reports whether all
// cores of the pipeline have answered.
func (rn *Runner) PartitionTimes(ctx context.Context, sources Sources, name string) (list []pipelines.PartitionTime, complete bool) {
	complete = len(sources.running) > 0 && !sources.starting
	for _, s := range sources.running {
		for p, r := range rn.askTimes(ctx, s, name) {
			complete = complete && r.Known
			list = append(list, pipelines.PartitionTime{Source: s.topic, Partition: int32(p), Lag: r.Lag, Time: r.Time})
		}
	}
	return list, complete
}

// askTimes asks the cores of a source for the time of a pipeline.
func (rn *Runner) askTimes(ctx context.Context, s *source, name string) []*timeReport {
	all, errs := fanout.Gather(s.partitionsOf(name), func(p int32) (*timeReport, error) {
		return askOwner[*timeReport](ctx, rn, p, &getTime{Source: s.topic, Partition: p, Pipeline: name})
	})
	for p, r := range all {
		if errs[p] == nil && r.Known {
			continue
		}
		unknown := &timeReport{}
		if r != nil {
			unknown.Lag = r.Lag
		}
		unknown.Time.Newest, unknown.Time.Figures.Watermark, unknown.Time.Figures.Arrival = windows.Unset, windows.Unset, windows.Unset
		all[p] = unknown
	}
	return all
}
