package handover

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// silentFor is how long an old run waits for a silent partition that could still get records from
// before the switch time. The next run then writes the rows of such records.
const silentFor = 10 * time.Minute

// retire removes one previous run of a course that has no rows left to write, and reports whether there was such a run.
func (st *Steerer) retire(ctx context.Context, course *settings.Course, name string) (bool, error) {
	if dropReplacedRun(course) {
		return true, nil
	}

	finished, everywhere, err := st.hasFinished(ctx, course, name)
	if err != nil || !finished {
		return false, err
	}
	course.Previous = course.Previous[1:]

	// The next run takes on the earlier rows that a silent partition may still get records for.
	if !everywhere {
		next := &course.Current
		if len(course.Previous) > 0 {
			next = &course.Previous[0]
		}
		next.After = nil
	}
	return true, nil
}

// dropReplacedRun removes the last previous run if it was edited again while it waited because of expired
// input. Such a run has no rows to write, but would count against the limit on previous runs in package change
// for as long as the oldest run goes on.
func dropReplacedRun(course *settings.Course) bool {
	last := len(course.Previous) - 1
	run := &course.Previous[last]

	replacedWhileWaiting := last > 0 && run.Expired != "" && *run.After == *run.Until
	retimes := run.Retimed || course.Current.Retimed // Retimed compares a run with the run just before it
	if !replacedWhileWaiting || retimes {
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
		return true, true, nil // the run has no rows at all
	}

	cores, err := st.coresOfRun(ctx, name, old)
	if err != nil || !st.runner.CoversInputs(cores, old.Definition) {
		return false, false, err
	}
	queries, err := st.catalog.PlanFor(old.Definition, true)
	if err != nil {
		return false, false, err
	}
	ending := st.endingOf(name, old, queries)

	if slices.ContainsFunc(cores, ending.isBusy) {
		return false, false, nil
	}
	silent := ending.silentCores(cores)
	everywhere = ending.getNothingMore(silent)

	// A silent partition must not keep the run for ever, once another partition has reached the switch time.
	waited := windows.TickOf(st.Group.Now()) - max(windows.TickOf(course.Switched), *old.Until)
	givesUp := waited >= windows.Ticks(silentFor) && slices.ContainsFunc(cores, ending.hasReachedSwitch)
	if !everywhere && !givesUp {
		return false, false, nil
	}

	// A core with unread records only seems silent.
	if unread, err := st.anyHasUnread(ctx, silent); err != nil || unread {
		return false, false, err
	}
	return true, everywhere, nil
}

// anyHasUnread reports whether there are committed records after the checkpoint of any of the cores.
func (st *Steerer) anyHasUnread(ctx context.Context, cores []streams.CommittedCore) (bool, error) {
	for _, core := range cores {
		stable, err := st.Log.Stable(ctx, core.Topic)
		if err != nil {
			return false, err
		}
		if unread, err := st.hasUnread(ctx, &core, stable[core.Partition]); err != nil || unread {
			return unread, err
		}
	}
	return false, nil
}

// endingRun judges by checkpoints how far the oldest run of a pipeline is from its end.
type endingRun struct {
	catalog *catalog.Catalog
	name    string // of the pipeline
	run     *settings.Run

	last         windows.Tick // beyond this watermark, the run neither writes nor revises a row
	overdue      bool         // a record that arrives from the present on is too late for the run's rows
	hasOperators bool
	deduplicates bool
}

func (st *Steerer) endingOf(name string, run *settings.Run, queries []*sql.Query) *endingRun {
	last := *run.Until + reach.LongestGrace(queries)
	oldestInTime := windows.TickOf(st.Group.Clocks().Stamp) - run.Definition.Late - reach.ClockSlack

	return &endingRun{
		catalog:      st.catalog,
		name:         name,
		run:          run,
		last:         last,
		overdue:      oldestInTime > last,
		hasOperators: slices.ContainsFunc(queries, (*sql.Query).HasOperator),
		deduplicates: slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.Within() > 0 }),
	}
}

// owns reports whether a checkpoint entry belongs to the ending run, and not to a later run.
func (e *endingRun) owns(at *recovery.PipelineClock) bool { return slices.Contains(e.run.IDs, at.ID) }

// closedByClock reports whether all further records of a core are too late for the run. The node's clock shows
// that only where the log sets the timestamps.
func (e *endingRun) closedByClock(core streams.CommittedCore) bool { return core.LogTime && e.overdue }

// isBusy reports whether a core has state that may still give a row up to the switch time.
func (e *endingRun) isBusy(core streams.CommittedCore) bool {
	keepsRecords := e.hasOperators || (e.deduplicates && e.catalog.IsShuffle(core.Topic))

	return slices.ContainsFunc(core.Entries(e.name), func(at *recovery.PipelineClock) bool {
		switch {
		case windows.Tick(at.Watermark) > e.last:
			// The query has passed all rows of the run.
			return false

		case !e.owns(at):
			// A later run may have to take on the earlier rows, and would then write these windows too.
			return at.OpenWindows > 0 && !e.closedByClock(core)

		case at.OpenWindows > 0:
			// The run has yet to write these windows.
			return true
		}

		// State other than windows shows as a rewind point in the past.
		return keepsRecords && max(at.Rewind, at.KeysUntil) < core.Offset
	})
}

// silentCores returns the cores on which the run has not passed its last row. None of the cores may be busy.
func (e *endingRun) silentCores(cores []streams.CommittedCore) (silent []streams.CommittedCore) {
	waits := func(at *recovery.PipelineClock) bool { return e.owns(at) && windows.Tick(at.Watermark) <= e.last }
	for _, core := range cores {
		if slices.ContainsFunc(core.Entries(e.name), waits) {
			silent = append(silent, core)
		}
	}
	return silent
}

// getNothingMore reports whether none of the silent cores can get another record for the run's rows.
func (e *endingRun) getNothingMore(silent []streams.CommittedCore) bool {
	for i, core := range silent {
		// A core of the shuffle topic gets nothing more once its senders have finished. It counts as waiting
		// for such a sender only if a silent core precedes it in the list.
		followsSender := e.catalog.IsShuffle(core.Topic) && i > 0
		if !e.closedByClock(core) && !followsSender {
			return false
		}
	}
	return true
}

// hasReachedSwitch reports whether a core reads a source, and the run's watermark there has reached the switch time.
func (e *endingRun) hasReachedSwitch(core streams.CommittedCore) bool {
	if e.catalog.IsShuffle(core.Topic) {
		return false // there, the watermark of an actor can be ahead of all sources
	}

	return slices.ContainsFunc(core.Entries(e.name), func(at *recovery.PipelineClock) bool {
		return e.owns(at) && windows.Tick(at.Watermark) >= *e.run.Until
	})
}
