package streams

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

const (
	// silentFor is how long an old run waits for a silent partition that could still get records from
	// before the switch time. The next run then writes the rows of such records.
	silentFor = 10 * time.Minute
	// clockSlack is by how much the clocks of the log and the node may differ.
	clockSlack = 10 * windows.Second
)

// settle notes that the current run of a course has caught up, and retires the oldest run if it has
// written all of its rows (step 4 in handover.go). It reports whether the course has changed.
func (rn *Runner) settle(ctx context.Context, course *settings.Course, d *pipelines.Definition) (changed bool, err error) {
	run := &course.Current
	cores, err := rn.committedCores(ctx, func(o *pipelines.Definition) bool { return o.Name == d.Name })
	if err != nil || !rn.coversInputs(cores, d) {
		return false, err
	}
	current := func(o *pipelines.Definition) bool { return o.Name == d.Name && o.Run == run.Number }
	for _, core := range cores {
		// A core that has only earlier runs has no reason to commit the settings of the current run.
		unaware := core.SettingsVersion < run.Number && core.plan.has(current)
		if unaware || slices.ContainsFunc(core.entries(d.Name), func(at *recovery.PipelineClock) bool { return at.Lane.Behind }) {
			return false, nil
		}
		// A core whose old run is not held any more has created the new run.
		if start, ok := run.Start(core.topic, core.partition); ok && core.Offset < start.End && !run.Begun {
			if unread, err := rn.hasUnread(ctx, &core, start.End); unread || err != nil {
				return false, err
			}
		}
	}
	changed, run.Begun = !run.Begun, true
	if len(course.Previous) == 0 {
		queries, err := rn.compile(d, true)
		version := rn.Settings.Version()
		return changed || err == nil && endRegrouping(course, d, queries, cores, rn.Group.Now(), version+1), err
	}
	if dropReplacedRun(course) {
		return true, nil
	}
	finished, everywhere, err := rn.hasFinished(ctx, course, d.Name)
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
func (rn *Runner) hasFinished(ctx context.Context, course *settings.Course, name string) (finished, everywhere bool, err error) {
	old := &course.Previous[0]
	if *old.Until == windows.Unset {
		return true, true, nil
	}
	cores, err := rn.coresOfRun(ctx, name, old)
	if err != nil || !rn.coversInputs(cores, old.Definition) {
		return false, false, err
	}
	t, err := rn.topicsOf(old.Definition)
	if err != nil {
		return false, false, err
	}
	last, operators := *old.Until+longestGrace(t.plans[0]), slices.ContainsFunc(t.plans[0], (*sql.Query).HasOperator)
	dedups := slices.ContainsFunc(t.plans[0], func(q *sql.Query) bool { return q.Within() > 0 })
	floor := windows.TickOf(rn.Group.Clocks().Stamp) - old.Definition.Late - clockSlack
	everywhere, anywhere := true, false
	var silent []committedCore
	for _, core := range cores {
		waits := false
		for _, at := range core.entries(name) {
			mine, w := slices.Contains(old.IDs, at.ID), windows.Tick(at.Watermark)
			// On the shuffle topic, the watermark of an actor can be ahead of all sources.
			anywhere = anywhere || (mine && w >= *old.Until && !rn.isShuffle(core.topic))
			switch {
			case w > last:
			case at.OpenWindows > 0 && (mine || floor <= last || !core.logTime), mine && (operators || dedups && rn.isShuffle(core.topic)) && max(at.Rewind, at.KeysUntil) < core.Offset:
				return false, false, nil
			case mine:
				waits = true
			}
		}
		if waits {
			silent = append(silent, core)
			// A core of the shuffle topic gets nothing more once its senders have finished.
			everywhere = everywhere && (core.logTime && floor > last || rn.isShuffle(core.topic) && len(silent) > 1)
		}
	}
	waited := windows.TickOf(rn.Group.Now()) - max(windows.TickOf(course.Switched), *old.Until)
	if !everywhere && (!anywhere || waited < windows.Ticks(silentFor)) {
		return false, false, nil
	}
	for _, core := range silent {
		stable, err := rn.log.Stable(ctx, core.topic)
		if err != nil {
			return false, false, err
		}
		if unread, err := rn.hasUnread(ctx, &core, stable[core.partition]); unread || err != nil {
			return false, false, err
		}
	}
	return true, everywhere, nil
}

// hasUnread reports whether there are records between a checkpoint and an offset. A core does not
// commit that it has passed offsets without records.
func (rn *Runner) hasUnread(ctx context.Context, core *committedCore, end int64) (bool, error) {
	r, err := rn.log.FirstMatch(ctx, core.topic, core.partition, core.Offset, end, func(*eventlog.Record) bool { return true })
	return r != nil, err
}

func longestGrace(queries []*sql.Query) (longest windows.Tick) {
	for _, q := range queries {
		longest = max(longest, q.Grace)
	}
	return longest
}
