package streams

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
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
// A pipeline that starts in the past (package change) or takes over from an old query (package handover) has its
// starts in its course.

// startOffset returns the first offset of a source's partition that a new pipeline may read.
func (rn *Runner) startOffset(s *source, p int32, name string) int64 {
	if s.topic != rn.Topics.DeviceLog {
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
	c.direct(plan)

	if len(refused) == 0 && c.Runs(plan.pipelines) {
		return plan.version
	}

	// A core with suspended pipelines is up to date if its last switch had the same runs and refusals.
	last := c.switched
	if last.plan != nil && last.plan.sameRuns(plan) && maps.Equal(last.refused, refused) {
		return plan.version
	}
	return 0
}

// An apply waits for the cores no longer than SwitchTimeout, and asks them every SwitchPoll.
const (
	SwitchTimeout = 10 * time.Second
	SwitchPoll    = 10 * time.Millisecond
)

// AwaitSwitch waits until this node has reconciled a version of the settings and all cores of the
// named pipelines run by it. It returns the topics of which a core has not confirmed that.
func (rn *Runner) AwaitSwitch(ctx context.Context, defs []pipelines.Definition, version uint64) (unconfirmed map[string]bool) {
	ctx, cancel := context.WithTimeout(ctx, SwitchTimeout)
	defer cancel()
	for !rn.HasReconciled(version) && pause.For(ctx, SwitchPoll) {
	}
	unconfirmed = map[string]bool{}
	seen := map[*source]bool{}
	for i := range defs {
		sources := rn.AwaitSources(ctx, &defs[i])
		if !rn.HasReconciled(version) || sources.starting {
			t, _ := rn.catalog.Compile(&defs[i]) // it was compiled before it was applied
			for _, q := range t.Topics {
				unconfirmed[q.Source] = true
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
			if !pause.For(ctx, SwitchPoll) {
				return false, ctx.Err()
			}
		}
		return true, nil // the last pipeline has left this shuffle partition
	})
	return !slices.Contains(confirmed, false)
}
