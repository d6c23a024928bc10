package streams

import (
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
	rn := h.runner
	s := h.source
	if s.topic == rn.Topics.DeviceLog || rn.catalog.IsShuffle(s.topic) || s.messages {
		return nil
	}

	if n, err := rn.Log.PartitionsNow(ctx, s.topic); err == nil && n > s.partitions {
		pause.Wake(rn.Settings.Changed) // Reconcile replaces the cores
		return fmt.Errorf("topic %s has grown from %d to %d partitions; its pipelines continue in a moment", s.topic, s.partitions, n)
	}
	return nil
}

// followGrowth makes steps 1 and 2 of package growth for a source whose cores have not started. It reports
// whether they may start with the source's plan. If not, the next Reconcile tries again.
func (rn *Runner) followGrowth(ctx context.Context, s *source, info eventlog.TopicInfo) (ready bool, err error) {
	if info.Partitions < 2 || s.topic == rn.Topics.DeviceLog || rn.catalog.IsShuffle(s.topic) {
		return true, nil
	}

	first, err := rn.firstCheckpoint(ctx, s, info)
	if err != nil {
		return false, err
	}

	plan := s.plan.Load()
	width := catalog.WidthOf(info)
	grown := grownPipelines(first, info)

	switch {
	case len(grown) > 0:
		// The state of these pipelines is still that for fewer partitions.
		var checkpoints []*recovery.Checkpoint
		if checkpoints, err = rn.oldCheckpoints(ctx, s, first); err != nil {
			return false, err
		}
		err = rn.storeGrowth(ctx, grown, s.topic, first.Partitions, width, checkpoints)

	case first != nil && first.SettingsVersion > plan.version:
		// Another node may have made step 2, and committed with the new number of partitions.
		err = rn.Settings.CatchUp(ctx)
	}
	if err == nil {
		err = rn.followEarlierGrowth(ctx, plan, first, info)
	}
	if err != nil {
		return false, fmt.Errorf("cannot prepare the pipelines for the %d partitions of topic %s: %w", info.Partitions, s.topic, err)
	}

	outdated := rn.plannedBeforeGrowth(plan, grown, s.topic, width)
	for _, name := range outdated {
		rn.Group.Logger.Info("a source topic has gained partitions, so the pipeline regroups its keys if necessary",
			"pipeline", name, "topic", s.topic, "partitions", info.Partitions)
	}
	return len(outdated) == 0, nil
}

// followEarlierGrowth makes step 2 for the pipelines of a plan that have yet to commit in first, which may be nil.
// Their source may have grown between the apply and now.
func (rn *Runner) followEarlierGrowth(ctx context.Context, plan *sourcePlan, first *recovery.Checkpoint, info eventlog.TopicInfo) error {
	width := catalog.WidthOf(info)

	var names []string
	for _, d := range plan.pipelines {
		course := rn.Settings.Course(d.Name)
		committed := first != nil && slices.ContainsFunc(first.Pipelines, func(at recovery.PipelineClock) bool { return pipelines.NameOf(at.ID) == d.Name })
		restored := course.Current.Written != nil // the backup says whether the run regroups
		prepared := course.Widths[info.Name] == width
		if !committed && !restored && !prepared && rn.growth.SuffersFromMoves(d, info.Name) {
			names = append(names, d.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}

	if hasGrown := predatesGrowth(first, info) || rn.growth.ShowsGrowth(ctx, info); !hasGrown {
		return nil
	}
	return rn.storeGrowth(ctx, slices.Compact(names), info.Name, 0, width, nil)
}

// grownPipelines returns the names of the pipelines in a checkpoint, if the topic has gained partitions since.
func grownPipelines(cp *recovery.Checkpoint, info eventlog.TopicInfo) (names []string) {
	if !predatesGrowth(cp, info) {
		return nil
	}

	for i := range cp.Pipelines {
		names = append(names, pipelines.NameOf(cp.Pipelines[i].ID))
	}
	return slices.Compact(names)
}

// storeGrowth makes step 2 for the named pipelines, in one transaction.
func (rn *Runner) storeGrowth(ctx context.Context, names []string, topic string, before int32, width settings.Width, checkpoints []*recovery.Checkpoint) error {
	return rn.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		for _, name := range names {
			more, err := rn.growth.Entries(values, name, topic, before, width, checkpoints)
			if err != nil {
				return nil, err
			}
			entries = append(entries, more...)
		}
		return entries, nil
	})
}

// plannedBeforeGrowth returns the pipelines for which the settings have step 2, but a source's plan does not.
func (rn *Runner) plannedBeforeGrowth(plan *sourcePlan, grown []string, topic string, width settings.Width) (outdated []string) {
	names := slices.Clone(grown) // the plan may lack a pipeline that runs unmerged
	for i := range plan.pipelines {
		names = append(names, plan.pipelines[i].Name)
	}
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		inSettings := rn.Settings.Course(name).Widths[topic] == width
		inPlan := plan.courses[name] != nil && plan.courses[name].Widths[topic] == width
		if inSettings && !inPlan {
			outdated = append(outdated, name)
		}
	}
	return outdated
}

// keepSinglePlans takes the shuffle topic from the sources of the runs that do without it, because they
// keep their plan for one partition.
func (rn *Runner) keepSinglePlans(runs settings.Runs, list []catalog.Prepared) {
	for i := range list {
		p, d := &list[i], &runs.Definitions[i]
		course := runs.Courses[d.Name]
		shuffle := slices.Index(p.Sources, p.Shuffle.Name)
		if course == nil || p.Err != nil || shuffle < 0 {
			continue
		}

		mergesPartitions := func(topic string) bool {
			return p.Widths[slices.Index(p.Sources, topic)] != 1 && !DutyOf(course, d.Run, topic, 0).Single
		}
		needsShuffle := func(q catalog.QueryTopics) bool { return q.United || (q.TwoStages && mergesPartitions(q.Source)) }
		if !slices.ContainsFunc(p.Topics, needsShuffle) {
			p.Sources = slices.Delete(p.Sources, shuffle, shuffle+1)
			p.Widths = slices.Delete(p.Widths, shuffle, shuffle+1)
		}
	}
}
