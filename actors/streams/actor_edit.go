package streams

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// New code for an actor is no edit: the run goes on, and its next call uses that code. A changed query is
// an edit (see handover.go), but the new run cannot recompute what an actor has emitted.

// maxActorSwitchDelay lets an edit wait for the end of a local day.
const maxActorSwitchDelay = 25 * windows.Hour

// afterActors returns the nodes that keep rows which an actor has emitted.
func afterActors(queries []*sql.Query) (nodes []*sql.Query) {
	for _, q := range queries {
		for _, n := range q.Nodes() {
			if (n.Window != nil || n.Operator != nil) && slices.ContainsFunc(n.Reads(), func(in sql.Input) bool { return in.Query.HasActor() }) {
				nodes = append(nodes, n)
			}
		}
	}
	return nodes
}

// actorSwitchTime moves the switch time of an edit past all rows that an actor has had. If windows read the
// actor, it moves on to where they all end, so that the new run begins with whole windows.
func (rn *Runner) actorSwitchTime(course *settings.Course, old, next []*sql.Query, at, reached windows.Tick) windows.Tick {
	if reached == windows.Unset || len(sql.Actors(slices.Concat(old, next))) == 0 {
		return at
	}
	run, held := &course.Current, &course.Previous[len(course.Previous)-1]
	if !run.Inherits {
		if at = max(at, reached); held.Retimed && held.After != nil {
			at = max(at, *held.After+1) // the held run has moved rows to that time
		}
	}
	if !run.Inherits && !run.Retimed { // the actor of a retimed run gets no new record before the switch
		at = firstEdge(afterActors(slices.Concat(old, next)), at, reached+maxActorSwitchDelay)
	}
	if slices.ContainsFunc(afterActors(next), func(n *sql.Query) bool {
		w := n.FixedWindow()
		whole := n.Reach() == 0 || w != nil && n.Operator == nil && w.Size <= w.Hop && !w.StartInclusive && w.EndFrom(at) == at
		return !whole || run.Inherits
	}) {
		rn.noteGap(course, next, "an actor emits each row only once, so the steps that read the actor start without its rows up to %s; "+
			"to avoid that in later edits, move those steps into a pipeline of their own", max(at, reached))
	}
	return at
}

// onlyActorsRead reports whether all records of the queries go straight to actors. A retimed edit can then
// switch before the time of a record from a fast clock, because the old run gives that record the switch time.
func onlyActorsRead(queries []*sql.Query) bool {
	for _, q := range queries {
		others := len(q.Leaves())
		for _, n := range q.Nodes() {
			if pipelines.ReadsRecords(n) {
				others -= len(n.Inputs)
			}
		}
		if others != 0 {
			return false
		}
	}
	return true
}

// errSwitching refuses an edit that must wait for the previous edit.
var errSwitching = errors.New(`cannot change the query yet, because one of two changes gives an actor's rows other times; try again when "gemello pipeline list" shows running`)

// editActors sets Run.Retimed for the run that an edit starts, and refuses an edit in which an actor would miss rows.
func (rn *Runner) editActors(course *settings.Course, d *pipelines.Definition) error {
	held, run := &course.Previous[len(course.Previous)-1], &course.Current
	if run.Retimed = false; held.Definition.Actors == "" || d.Actors == "" {
		return nil
	}
	run.Retimed = !slices.Equal(rn.actorTimes(held.Definition), rn.actorTimes(d))
	t, _ := rn.topicsOf(held.Definition) // it has run
	switch {
	case run.Inherits && (run.Retimed || slices.ContainsFunc(afterActors(t.plans[0]), func(n *sql.Query) bool { return n.Actor() != nil })):
		return fmt.Errorf("pipeline %q: an actor would miss rows if the query changed in this way while the pipeline is suspended; first apply only the corrected code, or resume the pipeline%.0w",
			d.Name, pipelines.ErrDefinition)
	case held.Edited && !held.Begun && (held.Retimed || run.Retimed):
		return fmt.Errorf("pipeline %q: %w%.0w", d.Name, errSwitching, pipelines.ErrDefinition)
	}
	return nil
}

// replaceCode changes a course for a definition that differs from the stored one only in the code of actors.
// The earlier runs that have the stored code get the new code too, because they may run for hours yet.
func replaceCode(course *settings.Course, stored, d *pipelines.Definition) {
	course.Resumes++ // the old code may have suspended the pipeline
	for i := range course.Previous {
		run := &course.Previous[i]
		updated := *run.Definition
		if updated.Functions = d.Functions; run.Definition.Functions == stored.Functions && pipelines.SameQueries(run.Definition, &updated) {
			run.Definition = &updated
		}
	}
}

// actorTimes describes how the records that reach a definition's actors get their times.
func (rn *Runner) actorTimes(d *pipelines.Definition) (texts []string) {
	t, _ := rn.topicsOf(d) // a definition that does not compile is never part of an edit
	for _, leaf := range sql.Leaves(sql.Actors(t.plans[0])) {
		text := d.Arrival
		if leaf.Timestamp != nil {
			text = fmt.Sprintln(text, leaf.Timestamp, leaf.Over, leaf.Dedup, d.Late, d.OutOfOrder, d.Early, d.OnLate, d.OnOutOfOrder, d.OnEarly, d.Payload())
		}
		texts = append(texts, text)
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}
