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

// decide makes step 2, and reports whether that was possible.
func (st *Steerer) decide(ctx context.Context, course *settings.Course, d *pipelines.Definition) (bool, error) {
	old, run := &course.Previous[len(course.Previous)-1], &course.Current
	cores, err := st.coresOfRun(ctx, d.Name, old)
	held, ids := heldRuns(cores, d.Name, course.Deciding)
	if err != nil || len(held) == 0 || !st.runner.CoversInputs(cores, old.Definition) {
		return false, err
	}
	before, err := st.catalog.Compile(old.Definition)
	if err != nil {
		return false, err
	}
	after, err := st.catalog.Compile(d)
	if err != nil {
		return false, err
	}
	includeRowsAtWatermark(held, slices.Concat(before.Plan, after.Plan))
	reached, newest, written := windows.Unset, windows.Unset, windows.MaxTick
	for _, list := range held {
		for i := range list {
			h := &list[i]
			if old.Seen != nil {
				h.newest = max(h.newest, *old.Seen)
			}
			reached, newest, written = max(reached, h.reached), max(newest, h.newest), min(written, h.written)
		}
	}
	if run.Grown != "" && reach.WritesAtWatermark(before.Plan) {
		reached = min(reached, reach.ClosedBy(before.Plan, heldWatermark(cores, d.Name))) // the old run would split the windows that are still open
	}
	if run.Retimed && onlyActorsRead(slices.Concat(before.MergingPlan, after.MergingPlan)) && st.Settings.Has(settings.SnapshotsReady) {
		reached = min(reached, max(heldWatermark(cores, d.Name), windows.TickOf(st.Group.Clocks().Stamp)))
	}
	at := reach.LastRowTime(before.Plan, reached)
	history, since, err := st.catalog.TwinHistoryFrom(ctx, d)
	if err != nil {
		return false, err
	}
	// A query that begins to read twins has no history for its open windows. It waits for the first
	// windows that have, if those are near. Otherwise it sees the oldest twins that there are.
	needed := reach.OldestNeeded(after.Plan, at)
	if complete := windows.TickOf(since) + reach.LongestLookback(after.Plan); history == nil || needed >= windows.TickOf(since) {
		history = nil
	} else if reached != windows.Unset && complete <= reached+reach.MaxSwitchDelay && !catalog.TwinUseOf(before.Plan).Columns && !run.Inherits {
		at = complete
	} else {
		history = nil
	}
	if at = reach.CommonEdge(before.Plan, after.Plan, at, reached); run.Inherits {
		at = written
	}
	if old.After != nil {
		at = max(at, *old.After)
	}
	for _, written := range old.Written { // a restored run may not have reached those times again
		at = max(at, written)
	}
	if course.Began == nil {
		began, err := st.runner.FindBeginning(ctx, old.Definition, course)
		if err != nil {
			return false, err
		}
		course.Began = &began
	}
	lost, err := st.findLostInput(ctx, course, d, held, at, newest)
	if err != nil {
		return false, err
	}
	at = st.awaitLostInput(course, before.Plan, after.Plan, at, lost)
	at = st.actorSwitchTime(course, before.Plan, after.Plan, at, reached)
	if run.Grown != "" && at > reached && reached != windows.Unset {
		reach.NoteGap(course, st.Group.Now(), after.Plan, "topic %s has gained partitions, and the pipeline keeps its state where it is; in the rows up to %s, %s", run.Grown, at, growth.SplitKeys)
	}
	if reached != windows.Unset && reach.MovesRows(st.catalog.Plan(old.Definition), st.catalog.Plan(d)) {
		reach.NoteGap(course, st.Group.Now(), after.Plan, "the switch is at %s, and %s", at, reach.MovedRowsWarning)
	}
	if err := st.placeRun(ctx, course, d, held, at, history); err != nil {
		return false, err
	}
	st.noteDeletedVersions(course, cores, d.Name, after.Plan, at)
	run.References = referenceTimes(cores, d)
	old.Until, old.IDs, run.After, run.Seen = &at, ids, &at, &newest
	run.Partial = inheritPartial(old, after.Plan, at, newest)
	if lost.topic != "" && run.Expired == "" { // the switch could not wait
		run.Partial = reach.PartialRows(after.Plan, max(lost.upTo, newest), windows.MaxTick)
	}
	run.LimitsLeadsFrom = old.LimitsLeadsFrom
	if old.Definition.Rules < windows.Rules5 && d.Rules >= windows.Rules5 && reached != windows.Unset {
		run.LimitsLeadsFrom = new(max(at, reached) + 1)
	}
	if heeds := slices.Concat(old.Heeds, ids); slices.ContainsFunc(cores, func(c streams.CommittedCore) bool { return !c.LogTime && !st.catalog.IsShuffle(c.Topic) }) {
		run.Heeds = heeds[max(0, len(heeds)-maxHeeds):]
	}
	if run.Inherits {
		course.Previous = nil
	}
	course.Deciding, course.Switched = 0, st.Group.Now()
	return true, nil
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
