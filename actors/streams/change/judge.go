package change

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/windows"
)

// Action says what a change does to the state of a pipeline.
type Action int

const (
	// Keep starts no new run.
	Keep Action = iota
	// Switch lets a new run take over from the old run, without a gap.
	Switch
	// Restart drops the open windows of the changed queries.
	Restart
)

// Verdict is what [Judge] has decided.
type Verdict struct {
	Action Action
	// Course is the pipeline's next course, or nil if the course stays.
	Course *settings.Course
	// Costs and Losses tell the user what becomes of the stored state. In a folder, a loss needs consent.
	Costs, Losses []string
}

// maxPrevious bounds the earlier runs of a pipeline that still write rows.
const maxPrevious = 8

// Judge decides how a definition replaces the stored pipeline. It does not change the facts. The error
// of a refusal wraps pipelines.ErrDefinition.
func Judge(f Facts) (Verdict, error) {
	// From here on, f.Course is the draft of the next course.
	f.Course.Previous = slices.Clone(f.Course.Previous)
	f.Course.Gaps = slices.Clone(f.Course.Gaps)

	v, err := f.decide()
	if err != nil {
		return Verdict{}, err
	}

	v.Costs, v.Losses = f.costsOf(v.Action)
	return v, nil
}

func (f *Facts) decide() (Verdict, error) {
	same := f.sameQueries()
	cannotWait := f.obstacleToWaiting() != "" || len(f.Course.Previous) >= maxPrevious

	switch {
	case f.How.backfills():
		return f.startInThePast(same)

	case !f.exists():
		// A new pipeline has one run that writes all rows, which needs no course.
		return Verdict{Action: Keep}, nil

	case f.How.Restart:
		return f.restart(same), nil

	case same && f.Stored.Former.StandIn != "":
		// The corrected query is the stand-in of the suspended one, so the run continues.
		f.Course.Current.Suspension, f.Course.Current.Former.StandIn = "", ""
		return Verdict{Action: Keep, Course: &f.Course}, nil

	case same:
		// The state still fits the queries, whatever else has changed.
		return f.keepState(), nil

	case !f.canSwitch():
		// There is nothing to hand over.
		return f.restart(same), nil

	case f.How.lenient && cannotWait:
		// A refusal would keep a node or a module from starting.
		return f.forceRestart(), nil
	}
	return f.switchRuns()
}

func (f *Facts) exists() bool { return f.Stored.Name != "" }

func (f *Facts) sameQueries() bool {
	stored, next := &f.Stored.Definition, &f.Next.Definition
	return f.exists() && (*stored == *next || pipelines.SameQueries(stored, next))
}

// canSwitch reports whether the stored pipeline has anything to hand over to its successor.
func (f *Facts) canSwitch() bool {
	sharesSource := slices.ContainsFunc(f.Next.Sources, func(topic string) bool { return slices.Contains(f.Stored.Sources, topic) })
	return f.Next.Runnable && !f.Condition.Waiting && sharesSource
}

// startInThePast judges a change with --from.
func (f *Facts) startInThePast(same bool) (Verdict, error) {
	switch {
	case !f.exists() || f.How.Restart:
		course := f.Backfill
		course.Current.Number = f.NewRun
		return Verdict{Action: Restart, Course: &course}, nil

	case same && !f.Course.Backfilled.IsZero():
		// The command was repeated.
		return Verdict{Action: Keep}, nil
	}

	cause := fmt.Sprintf("pipeline %q exists already, and --from applies to new pipelines only", f.Next.Name)
	const remedy = `add --restart to start it again from there, which writes its rows again, or run "gemello pipeline repair" to correct only the rows that differ`
	return Verdict{}, invalid(&restartError{cause: cause, message: cause + "; " + remedy})
}

// keepState judges a definition that has the stored queries. New code for an actor is no edit: the run
// goes on, and its next call uses that code.
func (f *Facts) keepState() Verdict {
	if f.Stored.Actors == "" || f.Stored.Functions == f.Next.Functions {
		return Verdict{Action: Keep}
	}

	course := &f.Course
	course.Resumes++ // the old code may have suspended the pipeline

	// The earlier runs that have the stored code get the new code too, because they may run for hours yet.
	for i := range course.Previous {
		run := &course.Previous[i]
		updated := *run.Definition
		updated.Functions = f.Next.Functions
		if run.Definition.Functions == f.Stored.Functions && pipelines.SameQueries(run.Definition, &updated) {
			run.Definition = &updated
		}
	}
	return Verdict{Action: Keep, Course: course}
}

// restart lets the changed queries start anew at the positions of their cores.
func (f *Facts) restart(same bool) Verdict {
	course := &f.Course
	fresh := settings.Course{Current: settings.Run{Number: f.NewRun}}

	// The plans may be equal, but new actors have no past.
	if f.Stored.Actors != f.Next.Actors {
		*course = fresh
	}

	trails := f.Condition.Suspended || f.Condition.Behind
	starting := course.Current.Starts != nil && !course.Current.Begun
	switch {
	case trails, starting, len(course.Previous) > 0:
		// Only a new run gives up a separate position, and ends the earlier runs.
		*course = fresh
	case same:
		// No query has changed, so there is nothing to drop.
		return Verdict{Action: Keep}
	}

	// These fields describe the input and the rows of the old queries.
	course.Origin, course.Began = nil, nil
	course.Switched = time.Time{}
	course.Gaps = nil
	course.Current.Partial, course.Current.SkipsPartial = nil, false

	if f.Next.FromDevices {
		course.Began = new(windows.TickOf(f.Stamp))
	}
	return Verdict{Action: Restart, Course: course}
}

// forceRestart is a restart that nobody has asked for. So it reports the dropped windows, and marks their rows.
func (f *Facts) forceRestart() Verdict {
	v := f.restart(false)

	cause := "too many earlier changes were waiting for its open windows"
	if f.obstacleToWaiting() != "" {
		cause = "retention had deleted records of its open windows"
	}
	reach.NoteGap(v.Course, f.Now, f.Next.Plan, "%s, so the changed query started without those windows", cause)

	// A suspended pipeline also misses the records that it has not read.
	newest := windows.TickOf(f.Stamp) + min(f.Next.Early, windows.Day)
	v.Course.Current.Partial = reach.PartialRows(f.Next.Plan, newest, windows.MaxTick)
	return v
}
