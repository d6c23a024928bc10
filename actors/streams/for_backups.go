package streams

import (
	"context"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows"
)

// RunningSource is a topic whose cores run pipelines. Values are comparable, and a source that has been
// started again has another value.
type RunningSource struct{ source *source }

// Topic returns the name of the source's topic.
func (s RunningSource) Topic() string { return s.source.topic }

// Hosts returns the hosts of the source's cores, by partition. The caller must not change the slice.
func (s RunningSource) Hosts() []*host.Host { return s.source.hosts() }

// PartitionsOf returns on how many of the source's partitions the newest run of a pipeline runs.
func (s RunningSource) PartitionsOf(pipeline string) int32 { return s.source.partitionsOf(pipeline) }

// RunningSources returns the sources that run a pipeline, and reports whether a further source is about to.
func (rn *Runner) RunningSources(d *pipelines.Definition) (running []RunningSource, starting bool) {
	sources, _ := rn.SourcesOf(d) // a definition that does not compile has no sources
	for _, s := range sources.running {
		running = append(running, RunningSource{source: s})
	}
	return running, sources.starting && !rn.IsWaiting(d.Name)
}

// RowsWaitForActors asks the core of a partition whether it has rows that wait for a pipeline's actors.
func (rn *Runner) RowsWaitForActors(ctx context.Context, pipeline, topic string, p int32) (bool, error) {
	question := &actorBacklog{Source: topic, Partition: p, Pipeline: pipeline, Newest: windows.Unset}
	reply, err := askOwner[*actorBacklogReply](ctx, rn, p, question)
	if err != nil {
		return false, err
	}
	return !reply.Done, nil
}
