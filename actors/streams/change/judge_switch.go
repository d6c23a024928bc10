package change

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// switchRuns judges an edit in which a new run takes over: step 1 of package handover.
func (f *Facts) switchRuns() (Verdict, error) {
	// While an earlier edit has no switch time, the stored definition has never run. The next definition
	// simply takes its place.
	if f.Course.Deciding == 0 {
		if err := f.holdCurrentRun(); err != nil {
			return Verdict{}, err
		}
	}

	run := &f.Course.Current
	if f.mustRegroup() {
		run.Regroups, run.RegroupsOver = true, true
	}
	run.Retimed = f.retimesActors()

	if err := errors.Join(f.checkShuffle(), f.checkActors()); err != nil {
		return Verdict{}, err
	}
	return Verdict{Action: Switch, Course: &f.Course}, nil
}

// holdCurrentRun stops the current run until a new run can take over.
func (f *Facts) holdCurrentRun() error {
	course := &f.Course
	if remedy := f.obstacleToWaiting(); remedy != "" {
		cause := "cannot recompute the open windows, because retention has deleted their records from " + f.Condition.ExpiredIn
		return invalid(needsRestart(f.Next.Name, cause, remedy+", or apply the pipeline with --restart to drop these windows"))
	}
	if len(course.Previous) >= maxPrevious {
		cause := fmt.Sprintf("%d earlier versions of the pipeline still have rows to write", len(course.Previous))
		return invalid(needsRestart(f.Next.Name, cause, "wait for them, or apply the pipeline with --restart"))
	}

	course.Hold(f.Stored.Definition, f.NewRun)
	f.HeldPlan = f.Stored.Plan

	// What has suspended the old query would suspend it again, so it must not have to go on.
	course.Current.Inherits = f.Condition.Suspended && len(course.Previous) == 1
	course.Resumes++
	return nil
}

// waitingRun returns the run that waits for the current run to take over.
func waitingRun(course *settings.Course) *settings.Run {
	return &course.Previous[len(course.Previous)-1]
}

// obstacleToWaiting returns what a user must do before the stored pipeline can finish the open windows
// whose records have expired. It returns "" if nothing is in the way.
func (f *Facts) obstacleToWaiting() string {
	switch {
	case !f.Condition.expired():
		// The new run can compute those windows itself.
		return ""
	case f.Condition.Suspended:
		// A suspended run finishes no window.
		return "resume the pipeline first"
	case f.Stored.Actors != "" && !f.How.lenient:
		// The new run reads nothing until the old actors have finished, so its input would expire too.
		return "change a pipeline with an actor just after its windows have ended"
	}
	return ""
}

// mustRegroup reports whether the new run may read records from before the keys of a source moved (see package
// growth). The old run need not have regrouped: it may have had other keys, shorter windows, or no plan to do so.
func (f *Facts) mustRegroup() bool {
	if f.Course.Current.Inherits {
		// The run must write its rows on the cores on which the suspended run has stopped.
		return false
	}

	readsBack := reach.LongestLookback(f.Next.Plan) + f.Next.Late + min(f.Next.Early, windows.Day)
	sinceKeysSettled := f.Now.Sub(f.Course.Grew) - growth.KeysMoveFor
	return f.ReliesOnMovedKeys && sinceKeysSettled <= readsBack.Duration()
}

// checkShuffle refuses an edit that would move the groups of a suspended run. Each shuffle partition of
// that run has stopped at a different time, so a moved group would lose or repeat rows.
func (f *Facts) checkShuffle() error {
	movesGroups := waitingRun(&f.Course).Definition.ShuffleWidth(f.Partitions) != f.Next.ShuffleWidth(f.Partitions)
	if !f.Course.Current.Inherits || !movesGroups {
		return nil
	}
	return invalid(needsRestart(f.Next.Name, "cannot change shuffle_partitions while the pipeline is suspended",
		"resume the pipeline first, or apply it with --restart"))
}

// checkActors refuses an edit in which an actor would miss rows. The new run cannot recompute what an
// actor has emitted.
func (f *Facts) checkActors() error {
	if !f.bothHaveActors() {
		return nil
	}

	held, run := waitingRun(&f.Course), &f.Course.Current
	actorReadsActor := slices.ContainsFunc(reach.AfterActors(f.HeldPlan), func(n *sql.Query) bool { return n.Actor() != nil })
	earlierEditPending := held.Edited && !held.Begun

	switch {
	case run.Inherits && (run.Retimed || actorReadsActor):
		// Only the old run could deliver the waiting rows, and that run will not go on.
		return needsRestart(f.Next.Name, "an actor would miss rows if the query changed in this way while the pipeline is suspended",
			"first apply only the corrected code, or resume the pipeline")

	case earlierEditPending && (held.Retimed || run.Retimed):
		// Runs with different times divide the records by offset, so the held run must have caught up.
		return fmt.Errorf("pipeline %q: %w%.0w", f.Next.Name, errSwitching, pipelines.ErrDefinition)
	}
	return nil
}

func (f *Facts) bothHaveActors() bool {
	return waitingRun(&f.Course).Definition.Actors != "" && f.Next.Actors != ""
}

// retimesActors returns [settings.Run.Retimed] for the new run.
func (f *Facts) retimesActors() bool {
	if !f.bothHaveActors() {
		return false
	}
	return !slices.Equal(actorTimes(waitingRun(&f.Course).Definition, f.HeldPlan), actorTimes(&f.Next.Definition, f.Next.Plan))
}

// actorTimes describes how the records that reach a definition's actors get their times.
func actorTimes(d *pipelines.Definition, plan []*sql.Query) (texts []string) {
	for _, leaf := range sql.Leaves(sql.Actors(plan)) {
		text := d.Arrival
		if leaf.Timestamp != nil {
			text = fmt.Sprintln(text, leaf.Timestamp, leaf.Over, leaf.Dedup, d.Late, d.OutOfOrder, d.Early, d.OnLate, d.OnOutOfOrder, d.OnEarly, d.Payload())
		}
		texts = append(texts, text)
	}

	slices.Sort(texts)
	return slices.Compact(texts)
}
