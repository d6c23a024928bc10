package handover

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// silentFor is how long an old run waits for a silent partition that could still get records from
// before the switch time. The next run then writes the rows of such records.
const silentFor = 10 * time.Minute

// settle notes that the current run of a course has caught up, and retires the oldest run if it has
// written all of its rows (step 4 in package handover). It reports whether the course has changed.
func (st *Steerer) settle(ctx context.Context, course *settings.Course, d *pipelines.Definition) (changed bool, err error) {
	run := &course.Current
	cores, err := st.runner.CommittedCores(ctx, func(o *pipelines.Definition) bool { return o.Name == d.Name })
	if err != nil || !st.runner.CoversInputs(cores, d) {
		return false, err
	}
	current := func(o *pipelines.Definition) bool { return o.Name == d.Name && o.Run == run.Number }
	for _, core := range cores {
		// A core that has only earlier runs has no reason to commit the settings of the current run.
		unaware := core.SettingsVersion < run.Number && core.HasRun(current)
		if unaware || slices.ContainsFunc(core.Entries(d.Name), func(at *recovery.PipelineClock) bool { return at.Lane.Behind }) {
			return false, nil
		}
		// A core whose old run is not held any more has created the new run.
		if start, ok := run.Start(core.Topic, core.Partition); ok && core.Offset < start.End && !run.Begun {
			if unread, err := st.hasUnread(ctx, &core, start.End); unread || err != nil {
				return false, err
			}
		}
	}
	changed, run.Begun = !run.Begun, true
	if len(course.Previous) == 0 {
		queries, err := st.catalog.PlanFor(d, true)
		version := st.Settings.Version()
		return changed || err == nil && endRegrouping(course, d, queries, cores, st.Group.Now(), version+1), err
	}
	if dropReplacedRun(course) {
		return true, nil
	}
	finished, everywhere, err := st.hasFinished(ctx, course, d.Name)
	if err != nil || !finished {
		return changed, err
	}
	if course.Previous = course.Previous[1:]; len(course.Previous) > 0 {
		run = &course.Previous[0]
	}
	if !everywhere {
		run.After = nil
	}
	return true, nil
}

// dropReplacedRun removes a run that was edited again before its own switch time, and so has no rows to
// write. Such a run would otherwise count against maxPrevious for as long as the oldest run goes on.
func dropReplacedRun(course *settings.Course) bool {
	last := len(course.Previous) - 1
	run := &course.Previous[last]
	if last == 0 || run.Expired == "" || *run.After != *run.Until || run.Retimed || course.Current.Retimed {
		return false
	}
	course.Previous = course.Previous[:last]
	return true
}

// hasFinished reports whether the oldest run of a course can be retired. everywhere is false if a
// silent partition may still get records from before the switch time.
func (st *Steerer) hasFinished(ctx context.Context, course *settings.Course, name string) (finished, everywhere bool, err error) {
	old := &course.Previous[0]
	if *old.Until == windows.Unset {
		return true, true, nil
	}
	cores, err := st.coresOfRun(ctx, name, old)
	if err != nil || !st.runner.CoversInputs(cores, old.Definition) {
		return false, false, err
	}
	t, err := st.catalog.Compile(old.Definition)
	if err != nil {
		return false, false, err
	}
	last, operators := *old.Until+reach.LongestGrace(t.Plan), slices.ContainsFunc(t.Plan, (*sql.Query).HasOperator)
	dedups := slices.ContainsFunc(t.Plan, func(q *sql.Query) bool { return q.Within() > 0 })
	floor := windows.TickOf(st.Group.Clocks().Stamp) - old.Definition.Late - reach.ClockSlack
	everywhere, anywhere := true, false
	var silent []streams.CommittedCore
	for _, core := range cores {
		waits := false
		for _, at := range core.Entries(name) {
			mine, w := slices.Contains(old.IDs, at.ID), windows.Tick(at.Watermark)
			// On the shuffle topic, the watermark of an actor can be ahead of all sources.
			anywhere = anywhere || (mine && w >= *old.Until && !st.catalog.IsShuffle(core.Topic))
			switch {
			case w > last:
			case at.OpenWindows > 0 && (mine || floor <= last || !core.LogTime), mine && (operators || dedups && st.catalog.IsShuffle(core.Topic)) && max(at.Rewind, at.KeysUntil) < core.Offset:
				return false, false, nil
			case mine:
				waits = true
			}
		}
		if waits {
			silent = append(silent, core)
			// A core of the shuffle topic gets nothing more once its senders have finished.
			everywhere = everywhere && (core.LogTime && floor > last || st.catalog.IsShuffle(core.Topic) && len(silent) > 1)
		}
	}
	waited := windows.TickOf(st.Group.Now()) - max(windows.TickOf(course.Switched), *old.Until)
	if !everywhere && (!anywhere || waited < windows.Ticks(silentFor)) {
		return false, false, nil
	}
	for _, core := range silent {
		stable, err := st.Log.Stable(ctx, core.Topic)
		if err != nil {
			return false, false, err
		}
		if unread, err := st.hasUnread(ctx, &core, stable[core.Partition]); unread || err != nil {
			return false, false, err
		}
	}
	return true, everywhere, nil
}

// hasUnread reports whether there are records between a checkpoint and an offset. A core does not
// commit that it has passed offsets without records.
func (st *Steerer) hasUnread(ctx context.Context, core *streams.CommittedCore, end int64) (bool, error) {
	r, err := st.Log.FirstMatch(ctx, core.Topic, core.Partition, core.Offset, end, func(*eventlog.Record) bool { return true })
	return r != nil, err
}

// endRegrouping makes step 4 for a course whose only run has caught up, and reports whether the course
// has changed. number is that of the next run.
func endRegrouping(course *settings.Course, d *pipelines.Definition, queries []*sql.Query, cores []streams.CommittedCore, now time.Time, number uint64) bool {
	if !course.Current.Regroups || now.Sub(course.Switched) < growth.KeysMoveFor {
		return false
	}
	reached, arrived := windows.MinTick, windows.MinTick
	for _, core := range cores {
		for _, at := range core.Entries(d.Name) {
			reached = max(reached, windows.Tick(at.Watermark), windows.Tick(at.MaxTs))
			arrived = max(arrived, windows.Tick(at.Arrival))
		}
	}
	switch {
	case course.KeysMoved == nil:
		if slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool { return len(q.Over) > 0 }) {
			reached = max(reached, arrived) // checkpoints lack the times of keys
		}
		course.KeysMoved = &reached
	case reach.OldestNeeded(queries, reached) > *course.KeysMoved:
		course.Hold(*d, number)
		course.Current.Regroups, course.Current.RegroupsOver, course.KeysMoved = false, false, nil
	default:
		return false
	}
	return true
}
