package streams

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql"
)

// Where a new pipeline starts.
//
// Over the devices it starts at the present: it reads no message from before the apply, and every
// message that is sent after the apply has returned. Each half has its own mechanism.
//
//  1. The apply stores the end of the device log in the settings, in the transaction that stores
//     the pipeline. A new core begins at these offsets, and a core that is behind postpones the
//     pipeline to them.
//  2. A core that runs other pipelines may pass these offsets before it learns of the new pipeline.
//     So the apply waits until every core has committed its switch.
//
// Why not let a new core look up the end of the log itself: it starts some time after the apply,
// or after a crash, and would miss the messages in between.
//
// Over a topic, a new core begins with the oldest record, and a pipeline that joins a running core
// begins at the position of that core.
//
// A pipeline that starts in the past (backfill.go) or takes over from an old query (handover.go) has its
// starts in its course.

// Kinds of Start.
const (
	StartPresent  = "present"  // with what devices send from now on
	StartOldest   = "oldest"   // with the oldest record of the topic
	StartPosition = "position" // where other pipelines have read the topic to
	StartGoesOn   = "continue" // the pipeline was reading the source already
	StartPast     = "past"     // where the user has asked
	StartSwitch   = "switch"   // the changed query takes over from the old one
	StartUnknown  = "unknown"  // not all cores have confirmed the pipeline yet
)

// Start says where a pipeline that was just applied begins to read one of its sources.
type Start struct {
	Source string // topic
	Kind   string
	Text   string // the same for people
}

// deviceLogEnds returns the end of each partition of the device log.
func (rn *Runner) deviceLogEnds(ctx context.Context) ([]int64, error) {
	ranges, err := rn.log.Offsets(ctx, rn.topics.DeviceLog)
	if err != nil {
		return nil, fmt.Errorf("cannot find the end offset of the device log topic: %w", err)
	}
	ends := make([]int64, len(ranges))
	for p := range ends {
		ends[p] = ranges[int32(p)].High
	}
	return ends, nil
}

// reads reports whether a valid definition reads a topic.
func (rn *Runner) reads(d *pipelines.Definition, topic string) bool {
	t, err := rn.topicsOf(d)
	return err == nil && slices.ContainsFunc(t.queries, func(q queryTopics) bool { return q.source == topic })
}

// startOffset returns the first offset of a source's partition that a new pipeline may read.
func (rn *Runner) startOffset(s *source, p int32, name string) int64 {
	if s.topic != rn.topics.DeviceLog {
		return 0
	}
	return rn.Settings.PipelineStartOffset(name, p)
}

// firstWanted returns the first offset of a source's partition that any of the pipelines may read.
func (rn *Runner) firstWanted(s *source, p int32, defs []pipelines.Definition) (first int64) {
	for i := range defs {
		if start := rn.startOffset(s, p, defs[i].Name); i == 0 || start < first {
			first = start
		}
	}
	return first
}

// switched is what a core was last switched to.
type switched struct {
	plan    *sourcePlan
	refused map[string]string
}

// follows returns the version of the settings that a core is known to run by, or 0 if a switch is
// due. It is called on the core's goroutine, where a switch is either committed or not begun.
func (rn *Runner) follows(c *pipelinesCore, p int32) uint64 {
	plan := c.source.planOf(p)
	if c.switchesEnrichments() {
		return 0
	}
	if !c.HasReferences(plan.references) {
		return 0
	}
	refused := rn.refusedBy(c.source, p)
	if c.direct(plan); len(refused) == 0 && c.Runs(plan.pipelines) || c.switched.plan != nil && c.switched.plan.sameRuns(plan) && maps.Equal(c.switched.refused, refused) {
		return plan.version
	}
	return 0
}

// An apply waits for the cores no longer than switchTimeout, and asks them every switchPoll.
const (
	switchTimeout = 10 * time.Second
	switchPoll    = 10 * time.Millisecond
)

// awaitSwitch waits until this node has reconciled a version of the settings and all cores of the
// named pipelines run by it. It returns the topics of which a core has not confirmed that.
func (rn *Runner) awaitSwitch(ctx context.Context, defs []pipelines.Definition, version uint64) (unconfirmed map[string]bool) {
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	for rn.reconciled.Load() < version && pause.For(ctx, switchPoll) {
	}
	unconfirmed = map[string]bool{}
	seen := map[*source]bool{}
	for i := range defs {
		sources := rn.awaitSources(ctx, &defs[i])
		if rn.reconciled.Load() < version || sources.starting {
			t, _ := rn.topicsOf(&defs[i]) // it was compiled before it was applied
			for _, q := range t.queries {
				unconfirmed[q.source] = true
			}
			continue
		}
		for _, s := range sources.running {
			if !seen[s] {
				seen[s], unconfirmed[s.topic] = true, !rn.awaitCores(ctx, s, version)
			}
		}
	}
	return unconfirmed
}

// awaitCores reports whether all cores of a source have confirmed a version of the settings
// before ctx ends. It does not wait for a core that has failed, whose next term begins with a
// switch, nor for a node of a release that can't confirm.
func (rn *Runner) awaitCores(ctx context.Context, s *source, version uint64) bool {
	confirmed, _ := fanout.Gather(int32(len(s.hosts())), func(p int32) (bool, error) {
		for int(p) < len(s.hosts()) {
			r, err := askOwner[*report](ctx, rn, p, &getReport{Source: s.topic, Partition: p, Brief: true})
			switch {
			case err != nil:
			case r.Follows == nil, r.State == "waiting", r.State == "fenced":
				return false, nil
			case *r.Follows >= version:
				return true, nil
			}
			if !pause.For(ctx, switchPoll) {
				return false, ctx.Err()
			}
		}
		return true, nil // the last pipeline has left this shuffle partition
	})
	return !slices.Contains(confirmed, false)
}

// starts says where a pipeline that was just applied begins to read each of its sources. before
// is the definition that it replaced, with the number of its run, or nil.
func (rn *Runner) starts(ctx context.Context, s *Status, before *pipelines.Definition, unconfirmed map[string]bool) (list []Start) {
	course := rn.Settings.Course(s.Definition.Name)
	t, _ := rn.topicsOf(&s.Definition) // without queries there are no sources
	for _, topic := range s.Sources {
		if rn.isShuffle(topic) {
			continue
		}
		name := "topic " + topic
		if topic == rn.topics.DeviceLog {
			name = sql.DevicesSource
		}
		start := Start{Source: topic}
		if before == nil || before.Run != course.Current.Number || course.Deciding != 0 {
			start.Kind, start.Text = courseStart(&course, t.plans[0], name)
		}
		switch {
		case s.State == "waiting":
			start.Kind, start.Text = StartUnknown, fmt.Sprintf(`does not read %s yet, because the pipeline is waiting; "gemello pipeline list" shows the cause`, name)
		case start.Kind != "":
		case before != nil && rn.reads(before, topic):
			start.Kind, start.Text = StartGoesOn, "continues at its current position in "+name
		case topic == rn.topics.DeviceLog:
			start.Kind, start.Text = StartPresent, "starts at the present: it reads the messages that devices send from now on"
		case unconfirmed[topic]:
			start.Kind, start.Text = StartUnknown, fmt.Sprintf("starts at the oldest record of %s, or at the position of the pipelines that already read it", name)
		default:
			start.Kind, start.Text = rn.startInTopic(ctx, s, topic)
		}
		if unconfirmed[topic] && s.State != "waiting" {
			start.Text += `; some partitions have not confirmed the change yet, so wait until "gemello pipeline list" shows running`
		}
		list = append(list, start)
	}
	return list
}

// startInTopic compares the first offsets of a pipeline with the oldest records of a topic.
func (rn *Runner) startInTopic(ctx context.Context, s *Status, topic string) (kind, text string) {
	var ahead int64
	if slices.ContainsFunc(s.Partitions, func(p Partition) bool { return p.Source == topic && p.Start > 0 }) {
		ranges, err := rn.log.Offsets(ctx, topic)
		if err != nil {
			return StartUnknown, fmt.Sprintf("starts at the oldest record of topic %s, or at the position of the pipelines that already read it", topic)
		}
		for i := range s.Partitions {
			if p := &s.Partitions[i]; p.Source == topic {
				ahead += max(0, p.Start-ranges[p.Partition].Start)
			}
		}
	}
	if ahead == 0 {
		return StartOldest, "starts at the oldest record of topic " + topic
	}
	return StartPosition, fmt.Sprintf("starts at the position that earlier pipelines have reached in topic %s, %s after its oldest record; earlier records are not read",
		topic, plural.Count(ahead, "offset"))
}
