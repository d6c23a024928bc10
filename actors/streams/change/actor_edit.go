package change

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
)

// New code for an actor is no edit: the run goes on, and its next call uses that code. A changed query is
// an edit (see package handover), but the new run cannot recompute what an actor has emitted.

// errSwitching refuses an edit that must wait for the previous edit.
var errSwitching = errors.New(`cannot change the query yet, because one of two changes gives an actor's rows other times; try again when "gemello pipeline list" shows running`)

// editActors sets Run.Retimed for the run that an edit starts, and refuses an edit in which an actor would miss rows.
func (ed *Editor) editActors(course *settings.Course, d *pipelines.Definition) error {
	held, run := &course.Previous[len(course.Previous)-1], &course.Current
	if run.Retimed = false; held.Definition.Actors == "" || d.Actors == "" {
		return nil
	}
	run.Retimed = !slices.Equal(ed.actorTimes(held.Definition), ed.actorTimes(d))
	t, _ := ed.catalog.Compile(held.Definition) // it has run
	switch {
	case run.Inherits && (run.Retimed || slices.ContainsFunc(reach.AfterActors(t.Plan), func(n *sql.Query) bool { return n.Actor() != nil })):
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
func (ed *Editor) actorTimes(d *pipelines.Definition) (texts []string) {
	t, _ := ed.catalog.Compile(d) // a definition that does not compile is never part of an edit
	for _, leaf := range sql.Leaves(sql.Actors(t.Plan)) {
		text := d.Arrival
		if leaf.Timestamp != nil {
			text = fmt.Sprintln(text, leaf.Timestamp, leaf.Over, leaf.Dedup, d.Late, d.OutOfOrder, d.Early, d.OnLate, d.OnOutOfOrder, d.OnEarly, d.Payload())
		}
		texts = append(texts, text)
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}
