package handover

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// maxActorSwitchDelay lets an edit wait for the end of a local day.
const maxActorSwitchDelay = 25 * windows.Hour

// actorSwitchTime moves the switch time of an edit past all rows that an actor has had. If windows read the
// actor, it moves on to where they all end, so that the new run begins with whole windows.
func (st *Steerer) actorSwitchTime(course *settings.Course, old, next []*sql.Query, at, reached windows.Tick) windows.Tick {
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
		at = reach.FirstEdge(reach.AfterActors(slices.Concat(old, next)), at, reached+maxActorSwitchDelay)
	}
	if slices.ContainsFunc(reach.AfterActors(next), func(n *sql.Query) bool {
		w := n.FixedWindow()
		whole := n.Reach() == 0 || w != nil && n.Operator == nil && w.Size <= w.Hop && !w.StartInclusive && w.EndFrom(at) == at
		return !whole || run.Inherits
	}) {
		reach.NoteGap(course, st.Group.Now(), next, "an actor emits each row only once, so the steps that read the actor start without its rows up to %s; "+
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
