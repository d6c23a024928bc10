package handover

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// maxHeeds bounds the IDs of earlier runs that a run remembers.
const maxHeeds = 64

// takeover holds what step 2 knows about one pipeline. Its course is a draft, which is discarded after an error.
type takeover struct {
	*Steerer
	course    *settings.Course
	old, next compiledRun

	cores []streams.CommittedCore // of the old run
	held  map[string][]heldRun    // by topic and partition
	ids   []string                // of the old run's queries

	// These times sum up those of all held cores.
	reached windows.Tick // no row is later; Unset if no core has reached a time
	written windows.Tick // all rows up to this time are out
	newest  windows.Tick // no record that the old run or an earlier run has read is later
}

// compiledRun is a run of a course with its plans.
type compiledRun struct {
	catalog.Compiled
	run *settings.Run // points into the course
	def *pipelines.Definition
}

// decide makes step 2, and reports whether that was possible.
func (st *Steerer) decide(ctx context.Context, course *settings.Course, d *pipelines.Definition) (bool, error) {
	t, err := st.beginTakeover(ctx, course, d)
	if err != nil || t == nil {
		return false, err
	}

	at, twinOffsets, err := t.earliestSwitchTime(ctx)
	if err != nil {
		return false, err
	}
	if err := t.noteBeginning(ctx); err != nil {
		return false, err
	}

	// Deleted input and actors can delay the switch.
	lost, err := t.findLostInput(ctx, at)
	if err != nil {
		return false, err
	}
	at = t.awaitLostInput(at, lost)
	at = t.actorSwitchTime(at)

	// The switch time is final.
	t.noteSplitRows(at)
	if err := t.placeRun(ctx, at, twinOffsets); err != nil {
		return false, err
	}
	t.noteDeletedVersions(at)

	t.next.run.References = referenceTimes(t.cores, d)
	t.next.run.Partial = t.partialRows(at, lost)
	t.inheritClocks()
	t.release(at)
	return true, nil
}

// beginTakeover reads where the old run of a course is held. It returns nil until all cores have held that run.
func (st *Steerer) beginTakeover(ctx context.Context, course *settings.Course, d *pipelines.Definition) (*takeover, error) {
	old := &course.Previous[len(course.Previous)-1]
	cores, err := st.coresOfRun(ctx, d.Name, old)
	if err != nil {
		return nil, err
	}

	held, ids := heldRuns(cores, d.Name, course.Deciding)
	if len(held) == 0 || !st.runner.CoversInputs(cores, old.Definition) {
		return nil, nil
	}

	before, err := st.catalog.Compile(old.Definition)
	if err != nil {
		return nil, err
	}
	after, err := st.catalog.Compile(d)
	if err != nil {
		return nil, err
	}
	includeRowsAtWatermark(held, slices.Concat(before.Plan, after.Plan))

	t := &takeover{
		Steerer: st,
		course:  course,
		old:     compiledRun{Compiled: before, run: old, def: old.Definition},
		next:    compiledRun{Compiled: after, run: &course.Current, def: d},
		cores:   cores,
		held:    held,
		ids:     ids,
	}
	t.sumUpTimes()
	t.tightenReached()
	return t, nil
}

// wasShuffled reports whether the old run has cores on a shuffle topic.
func (t *takeover) wasShuffled() bool { return len(t.held[t.old.Shuffle.Name]) > 0 }

// noteBeginning stores from when the pipeline has had all of its input. Only the checkpoints of the first run show that.
func (t *takeover) noteBeginning(ctx context.Context) error {
	if t.course.Began != nil {
		return nil
	}

	began, err := t.runner.FindBeginning(ctx, t.old.def, t.course)
	if err != nil {
		return err
	}
	t.course.Began = &began
	return nil
}

// noteGap adds a warning to the course that some rows around the switch may be wrong.
func (t *takeover) noteGap(format string, args ...any) {
	reach.NoteGap(t.course, t.Group.Now(), t.next.Plan, format, args...)
}

// noteSplitRows warns of rows whose records a switch at a time divides between partitions or between runs.
func (t *takeover) noteSplitRows(at windows.Tick) {
	if t.reached == windows.Unset {
		return // the old run has no state
	}

	// Until the switch, the old run writes rows by its plan from before the growth.
	if grown := t.next.run.Grown; grown != "" && at > t.reached {
		t.noteGap("topic %s has gained partitions, and the pipeline keeps its state where it is; in the rows up to %s, %s", grown, at, growth.SplitKeys)
	}

	if reach.MovesRows(t.old.Plan, t.next.Plan) {
		t.noteGap("the switch is at %s, and %s", at, reach.MovedRowsWarning)
	}
}

// partialRows returns the rows of the new run that lack input, given the switch time.
func (t *takeover) partialRows(at windows.Tick, lost lostInput) map[int]windows.Span {
	couldNotWait := lost.topic != "" && t.next.run.Expired == ""
	if couldNotWait {
		return reach.PartialRows(t.next.Plan, max(lost.upTo, t.newest), windows.MaxTick)
	}
	return inheritPartial(t.old.run, t.next.Plan, at, t.newest)
}

// inheritPartial returns the partial rows of the queries that take over from a run at a time. An edit
// recomputes its windows from the log, which does not show what a restore has left behind.
func inheritPartial(old *settings.Run, queries []*sql.Query, at, newest windows.Tick) map[int]windows.Span {
	until := windows.Unset
	for _, span := range old.Partial {
		until = max(until, span.Until)
	}
	if until < reach.FirstInput(queries, at) {
		return nil
	}

	if newest <= windows.MinTick {
		newest = until
	}

	// The new windows can be longer than those that were marked.
	return reach.PartialRows(queries, min(newest, until), windows.MaxTick)
}

// inheritClocks makes a record late for the new run if it was late for the old run, so that exactly one of
// the runs counts that record.
func (t *takeover) inheritClocks() {
	old, next := t.old.run, t.next.run

	// Up to the switch, a fast clock must advance the watermarks of both runs alike.
	next.LimitsLeadsFrom = old.LimitsLeadsFrom

	// Where producers set the timestamps, a record can be older than an idle tick that came before it.
	stampedByProducers := func(c streams.CommittedCore) bool { return !c.LogTime && !t.catalog.IsShuffle(c.Topic) }
	if slices.ContainsFunc(t.cores, stampedByProducers) {
		heeds := slices.Concat(old.Heeds, t.ids)
		next.Heeds = heeds[max(0, len(heeds)-maxHeeds):]
	}
}

// release divides the rows between the runs at the switch time, and ends the hold.
func (t *takeover) release(at windows.Tick) {
	t.old.run.Until = &at
	t.old.run.IDs = t.ids

	t.next.run.After = &at
	t.next.run.Seen = new(t.newest)
	if t.next.run.Inherits {
		t.course.Previous = nil // a suspended run writes no more rows
	}

	t.course.Deciding = 0
	t.course.Switched = t.Group.Now()
}
