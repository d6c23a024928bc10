package streams

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

// Some queries that accept late records have no plan for several partitions, so an apply refuses them on
// such a source. If the source grows later, stopping the pipeline would discard its windows. It runs
// unmerged instead: each partition uses the plan for one partition, and the status says so until an edit.
// The width in the pipeline's course tells such a pipeline from a pipeline that has never run.

func widthOf(info eventlog.TopicInfo) settings.Width {
	return settings.Width{TopicID: hex.EncodeToString(info.ID[:]), Partitions: info.Partitions}
}

// runsUnmerged reports whether a definition without a plan for several partitions may read a topic that has
// several. An apply may repeat such a definition, as a configuration file does at each start.
func (rn *Runner) runsUnmerged(d *pipelines.Definition, topic string, info eventlog.TopicInfo, apply bool) bool {
	if !rn.Settings.Has(settings.SnapshotsReady) || rn.Settings.Course(d.Name).Widths[topic].TopicID != widthOf(info).TopicID {
		return false
	}
	if !apply {
		return true
	}
	stored := rn.storedPipeline(d.Name)
	return pipelines.SameQueries(&stored, d)
}

// keepUnmerged lets the pipelines run that prepare has refused only because their source has grown.
func (rn *Runner) keepUnmerged(ctx context.Context, runs settings.Runs, list []prepared) {
	for i := range list {
		p := &list[i]
		if p.several == nil || !errors.Is(p.err, p.several) {
			continue
		}
		var err error
		for _, topic := range p.sourceTopics() {
			err = errors.Join(err, rn.noticeGrowth(ctx, topic, runs.Version))
		}
		if err != nil {
			p.err = err // after any other error, Reconcile keeps a running pipeline
			continue
		}
		*p = rn.prepare(ctx, runs.Definitions[i:i+1], false)[0]
	}
}

// noticeGrowth is followGrowth for a topic that may have no pipeline in its next plan.
func (rn *Runner) noticeGrowth(ctx context.Context, topic string, version uint64) error {
	info, err := rn.log.Topic(ctx, topic)
	if err != nil || topic == rn.topics.DeviceLog || rn.noticed[topic] == widthOf(info) {
		return err
	}
	rn.widen(map[string]int32{topic: info.Partitions})
	s, plan := &source{topic: topic, partitions: info.Partitions}, &sourcePlan{version: version}
	s.plan.Store(plan)
	if s.shift, err = rn.findShift(ctx, s); err != nil {
		return err
	}
	rn.fitHosts(s, plan)
	if _, err := rn.followGrowth(ctx, s, info); err != nil {
		return err
	}
	rn.noticed[topic] = widthOf(info)
	return nil
}

// unmergedWarnings names the sources on which a run of a pipeline is unmerged.
func (rn *Runner) unmergedWarnings(course *settings.Course, d *pipelines.Definition) (list []pipeline.Warning) {
	for _, topic := range slices.Sorted(maps.Keys(course.Widths)) {
		unmerged := func(run pipelines.Definition) bool { return rn.needsOnePartition(&run, topic) }
		s := rn.sourceOf(topic) // the topic may have been created again
		if s != nil && s.partitions > 1 && slices.ContainsFunc(course.Runs(*d), unmerged) {
			list = withWarning(list, fmt.Sprintf("topic %s has gained partitions, which this query cannot merge while it accepts late records, so it runs on each partition separately; "+
				"a group gets one row from each partition that has its records, and DEDUPLICATE BY misses copies in other partitions; "+
				"to merge the partitions, set on_late and on_out_of_order to another action than accept", topic))
		}
	}
	return list
}

// needsOnePartition reports whether a definition reads a topic, and has no plan for several partitions.
func (rn *Runner) needsOnePartition(d *pipelines.Definition, topic string) bool {
	t, _ := rn.topicsOf(d) // a definition that does not compile reads nothing
	return t.several != nil && rn.reads(d, topic)
}
