package streams

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// CheckCommit implements host.CommitGuard. If the log does not answer, the commit goes ahead, because one
// silent broker must not stop all pipelines.
func (h *pipelinesHooks) CheckCommit(ctx context.Context) error {
	rn, s := h.runner, h.source
	if s.topic == rn.Topics.DeviceLog || rn.catalog.IsShuffle(s.topic) || s.messages {
		return nil
	}
	if n, err := rn.Log.PartitionsNow(ctx, s.topic); err == nil && n > s.partitions {
		pause.Wake(rn.Settings.Changed) // Reconcile replaces the cores
		return fmt.Errorf("topic %s has grown from %d to %d partitions; its pipelines continue in a moment", s.topic, s.partitions, n)
	}
	return nil
}

// followGrowth makes steps 1 and 2 for a source whose cores have not started. It reports whether they
// may start with the source's plan. If not, the next Reconcile tries again.
func (rn *Runner) followGrowth(ctx context.Context, s *source, info eventlog.TopicInfo) (ready bool, err error) {
	if info.Partitions < 2 || s.topic == rn.Topics.DeviceLog || rn.catalog.IsShuffle(s.topic) {
		return true, nil
	}
	narrower := func(cp *recovery.Checkpoint) bool {
		return cp != nil && cp.Partitions > 0 && cp.Partitions < info.Partitions && bytes.HasPrefix(cp.PlanHash[:], info.ID[:])
	}
	// Only a growth needs the very last checkpoints. Waiting for them would delay each start after a crash.
	cp, err := s.hosts()[0].LastCheckpoint(ctx)
	if narrower(cp) {
		cp, err = rn.finalCheckpoint(ctx, s.hosts()[0])
	}
	if err != nil || cp == nil {
		return err == nil, err
	}
	plan := s.plan.Load()
	width := catalog.WidthOf(info)
	var grown []string
	if narrower(cp) {
		for i := range cp.Pipelines {
			grown = append(grown, pipelines.NameOf(cp.Pipelines[i].ID))
		}
	}
	switch grown = slices.Compact(grown); {
	case len(grown) > 0:
		var checkpoints []*recovery.Checkpoint
		if checkpoints, err = rn.finalCheckpoints(ctx, s.hosts()[:cp.Partitions]); err != nil {
			return false, err
		}
		err = rn.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
			for _, name := range grown {
				more, err := rn.growth.Entries(values, name, s.topic, cp.Partitions, width, checkpoints)
				if err != nil {
					return nil, err
				}
				entries = append(entries, more...)
			}
			return entries, nil
		})
	case cp.SettingsVersion > plan.version: // another node may have made step 2
		err = rn.Settings.CatchUp(ctx)
	}
	if err != nil {
		return false, fmt.Errorf("cannot prepare the pipelines for the %d partitions of topic %s: %w", info.Partitions, s.topic, err)
	}
	names := grown // the plan may lack a pipeline that runs unmerged
	for i := range plan.pipelines {
		names = append(names, plan.pipelines[i].Name)
	}
	slices.Sort(names)
	ready = true
	for _, name := range slices.Compact(names) {
		if planned := plan.courses[name]; rn.Settings.Course(name).Widths[s.topic] == width && (planned == nil || planned.Widths[s.topic] != width) {
			rn.Group.Logger.Info("a source topic has gained partitions, so the pipeline regroups its keys if necessary",
				"pipeline", name, "topic", s.topic, "partitions", info.Partitions)
			ready = false
		}
	}
	return ready, nil
}

// keepSinglePlans takes the shuffle topic from the sources of the runs that do without it, because they
// keep their plan for one partition.
func (rn *Runner) keepSinglePlans(runs settings.Runs, list []catalog.Prepared) {
	for i := range list {
		p, d := &list[i], &runs.Definitions[i]
		course, at := runs.Courses[d.Name], slices.Index(p.Sources, p.Shuffle.Name)
		if course == nil || p.Err != nil || at < 0 {
			continue
		}
		if !slices.ContainsFunc(p.Topics, func(q catalog.QueryTopics) bool {
			return q.United || q.TwoStages && p.Widths[slices.Index(p.Sources, q.Source)] != 1 && !DutyOf(course, d.Run, q.Source, 0).Single
		}) {
			p.Sources, p.Widths = slices.Delete(p.Sources, at, at+1), slices.Delete(p.Widths, at, at+1)
		}
	}
}
