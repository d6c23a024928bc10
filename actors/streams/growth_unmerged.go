package streams

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/sql/pipeline"
)

// Some queries that accept late records have no plan for several partitions, so an apply refuses them on
// such a source. If the source grows later, stopping the pipeline would discard its windows. It runs
// unmerged instead: each partition uses the plan for one partition, and the status says so until an edit.
// The width in the pipeline's course tells such a pipeline from a pipeline that has never run.

// keepUnmerged lets the pipelines run that [catalog.Catalog.Prepare] has refused only because their source has grown.
func (rn *Runner) keepUnmerged(ctx context.Context, runs settings.Runs, list []catalog.Prepared) {
	for i := range list {
		p := &list[i]
		if p.Unmergeable == nil || !errors.Is(p.Err, p.Unmergeable) {
			continue
		}

		var err error
		for _, topic := range p.SourceTopics() {
			err = errors.Join(err, rn.noticeGrowth(ctx, topic, runs.Version))
		}
		if err != nil {
			p.Err = err // after any other error, Reconcile keeps a running pipeline
			continue
		}

		*p = rn.catalog.Prepare(ctx, runs.Definitions[i:i+1], false)[0]
	}
}

// noticeGrowth is followGrowth for a topic that may have no pipeline in its next plan.
func (rn *Runner) noticeGrowth(ctx context.Context, topic string, version uint64) error {
	info, err := rn.Log.Topic(ctx, topic)
	if err != nil || topic == rn.Topics.DeviceLog || rn.noticed[topic] == catalog.WidthOf(info) {
		return err
	}
	rn.widen(map[string]int32{topic: info.Partitions})

	// The hosts of this source never start. They only find the checkpoints.
	s := &source{topic: topic, partitions: info.Partitions}
	if err := rn.setUpSource(ctx, s, &sourcePlan{version: version}); err != nil {
		return err
	}
	if _, err := rn.followGrowth(ctx, s, info); err != nil {
		return err
	}

	rn.noticed[topic] = catalog.WidthOf(info)
	return nil
}

// unmergedWarnings names the sources on which a run of a pipeline is unmerged.
func (rn *Runner) unmergedWarnings(course *settings.Course, d *pipelines.Definition) (list []pipeline.Warning) {
	for _, topic := range slices.Sorted(maps.Keys(course.Widths)) {
		unmerged := func(run pipelines.Definition) bool { return rn.catalog.NeedsOnePartition(&run, topic) }
		s := rn.sourceOf(topic) // the topic may have been created again
		if s != nil && s.partitions > 1 && slices.ContainsFunc(course.Runs(*d), unmerged) {
			list = WithWarning(list, fmt.Sprintf("topic %s has gained partitions, which this query cannot merge while it accepts late records, so it runs on each partition separately; "+
				"a group gets one row from each partition that has its records, and DEDUPLICATE BY misses copies in other partitions; "+
				"to merge the partitions, set on_late and on_out_of_order to another action than accept", topic))
		}
	}
	return list
}
