package handover

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// maxActorSwitchDelay lets an edit wait for the end of a local day.
const maxActorSwitchDelay = 25 * windows.Hour

// actorSwitchTime moves the switch time of an edit past all rows that an actor has had. If windows read the
// actor, it moves on to where they all end, so that the new run begins with whole windows.
func (t *takeover) actorSwitchTime(at windows.Tick) windows.Tick {
	old, next := t.old.run, t.next.run
	queries := slices.Concat(t.old.Plan, t.next.Plan)
	if t.reached == windows.Unset || len(sql.Actors(queries)) == 0 {
		return at
	}

	// A suspended run cannot go on to a later time.
	if !next.Inherits {
		at = max(at, t.reached)
		if old.Retimed && old.After != nil {
			at = max(at, *old.After+1) // the held run has moved rows to that time
		}

		// A retimed run does not wait for windows, because its actor gets no new record before the switch.
		if !next.Retimed {
			at = reach.FirstEdge(reach.AfterActors(queries), at, t.reached+maxActorSwitchDelay)
		}
	}

	missesRows := func(n *sql.Query) bool { return next.Inherits || !startsEmpty(n, at) }
	if slices.ContainsFunc(reach.AfterActors(t.next.Plan), missesRows) {
		t.noteGap("an actor emits each row only once, so the steps that read the actor start without its rows up to %s; "+
			"to avoid that in later edits, move those steps into a pipeline of their own", max(at, t.reached))
	}
	return at
}

// startsEmpty reports whether the rows of a step after a time need none of the step's input up to that time.
func startsEmpty(n *sql.Query, at windows.Tick) bool {
	if n.Reach() == 0 {
		return true
	}

	// With WINDOW BOUNDS START, the input at the edge belongs to the next window.
	w := n.FixedWindow()
	tumbles := w != nil && n.Operator == nil && w.Size <= w.Hop
	return tumbles && !w.StartInclusive && w.EndFrom(at) == at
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
