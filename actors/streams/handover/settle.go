package handover

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// settle notes that the current run of a course has caught up, and retires the oldest run if it has
// written all of its rows (step 4). It reports whether the course has changed.
func (st *Steerer) settle(ctx context.Context, course *settings.Course, d *pipelines.Definition) (bool, error) {
	cores, err := st.runner.CommittedCores(ctx, func(o *pipelines.Definition) bool { return o.Name == d.Name })
	if err != nil || !st.runner.CoversInputs(cores, d) {
		return false, err
	}
	for i := range cores {
		if trails, err := st.trails(ctx, &cores[i], d.Name, &course.Current); err != nil || trails {
			return false, err
		}
	}

	justBegun := !course.Current.Begun
	course.Current.Begun = true

	if len(course.Previous) > 0 {
		retired, err := st.retire(ctx, course, d.Name)
		return justBegun || retired, err
	}

	// Only one run is left, which may still regroup.
	queries, err := st.catalog.PlanFor(d, true)
	if err != nil || justBegun {
		return justBegun, err
	}
	if unread, err := st.hasUnreadMoves(ctx, course, cores); err != nil || unread {
		return false, err
	}
	nextRun := st.Settings.Version() + 1
	return endRegrouping(course, d, queries, cores, st.Group.Now(), nextRun), nil
}

// trails reports whether a pipeline has yet to catch up on a core. run is the pipeline's current run.
func (st *Steerer) trails(ctx context.Context, core *streams.CommittedCore, name string, run *settings.Run) (bool, error) {
	isCurrent := func(d *pipelines.Definition) bool { return d.Name == name && d.Run == run.Number }
	inLane := func(at *recovery.PipelineClock) bool { return at.Lane.Behind }
	start, hasStart := run.Start(core.Topic, core.Partition)

	switch {
	case core.SettingsVersion < run.Number && core.HasRun(isCurrent):
		// The checkpoint is from before the run. A core that has only earlier runs has no reason to commit again.
		return true, nil

	case slices.ContainsFunc(core.Entries(name), inLane):
		// This includes a held run. A core whose old run is not held any more has created the new run.
		return true, nil

	case hasStart && core.Offset < start.End && !run.Begun:
		// The core itself may not have read all records that were there when the run was created.
		return st.hasUnread(ctx, core, start.End)
	}
	return false, nil
}

// hasUnread reports whether there are records between a checkpoint and an offset. A core does not
// commit that it has passed offsets without records.
func (st *Steerer) hasUnread(ctx context.Context, core *streams.CommittedCore, end int64) (bool, error) {
	r, err := st.Log.FirstMatch(ctx, core.Topic, core.Partition, core.Offset, end, func(*eventlog.Record) bool { return true })
	return r != nil, err
}

// keysSettle returns the time from which all producers know the new partitions of a regrouping run's source.
func keysSettle(course *settings.Course) time.Time {
	since := course.Switched
	if course.Grew.After(since) {
		since = course.Grew // the run has regrouped from its start, or has met another growth
	}
	return since.Add(growth.KeysMoveFor)
}

// hasUnreadMoves reports whether the keys of a source may still move, in the present or in a backlog that a core
// has yet to read. A run that starts at the oldest record can take hours to reach the growth.
func (st *Steerer) hasUnreadMoves(ctx context.Context, course *settings.Course, cores []streams.CommittedCore) (bool, error) {
	settled := keysSettle(course)
	switch {
	case !course.Current.Regroups || course.KeysMoved != nil:
		return false, nil
	case st.Group.Now().Before(settled):
		return true, nil
	}

	ranges := catalog.LogRanges{}
	for _, core := range cores {
		if st.catalog.IsShuffle(core.Topic) {
			continue
		}
		there, err := ranges.Of(ctx, st.Log, core.Topic)
		if err != nil {
			return false, err
		}

		next, err := st.catalog.OldestArrival(ctx, core.Topic, core.Partition, eventlog.Range{Start: core.Offset, Stable: there[core.Partition].Stable})
		if err != nil || next < windows.TickOf(settled) {
			return true, err
		}
	}
	return false, nil
}

// endRegrouping makes step 4 of package growth for a course whose only run has caught up, and reports whether
// the course has changed. number is that of the next run.
func endRegrouping(course *settings.Course, d *pipelines.Definition, queries []*sql.Query, cores []streams.CommittedCore, now time.Time, number uint64) bool {
	if !course.Current.Regroups || now.Before(keysSettle(course)) {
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
		// All producers know the new partitions, so the later records of a key are in one partition.
		if slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool { return len(q.Over) > 0 }) {
			reached = max(reached, arrived) // checkpoints lack the times of keys
		}
		course.KeysMoved = &reached
		return true

	case reach.OldestNeeded(queries, reached) > *course.KeysMoved:
		// No further row needs a record from before the move, so a run with the cheaper plan takes over.
		course.Hold(*d, number)
		course.Current.Regroups, course.Current.RegroupsOver = false, false
		course.KeysMoved = nil
		return true
	}
	return false
}
