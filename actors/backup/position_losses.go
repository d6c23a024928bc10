package backup

import (
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/windows"
)

// noteLosses adds what a restore loses even if all of the user's topics remain.
func (s *positionSurvey) noteLosses(r *runAt, at *position) {
	at.Course.Current.Partial = maps.Clone(r.course.Current.Partial)

	for i, q := range r.compiled.Plan {
		at.keepMarks(r, i, s.idsOf(r, i))

		described := &at.Queries[i]
		losesSource := slices.ContainsFunc(described.Sources, func(topic string) bool { return !s.outlastsHub(topic) })
		switch {
		case losesSource || r.stampsOnRead(): // the same input cannot be read again
			at.loseState(described)
			at.markPartial(i)
		case len(described.State) > 0 && keepsActorRows(q): // restored actors do not emit their rows again
			at.lose("the rows that actors have emitted into its open windows")
			at.markPartial(i)
		}

		// The restored run writes no row up to this time, not even a revision.
		if written := at.Course.Current.Written[i]; q.Grace > 0 && written != windows.Unset {
			at.lose("later revisions of the windows up to %s", written)
		}
	}

	if len(r.course.Previous) > 0 {
		at.notePreviousRuns(r)
	}
}

// keepMarks passes on the marks of a query that has lost state. Its rewind points have moved past the lost
// records, so the restored pipeline could not notice that loss.
func (at *position) keepMarks(r *runAt, query int, ids []string) {
	for _, partitions := range r.entries {
		for _, entry := range slices.Concat(partitions...) {
			if entry.Loss.At != 0 && slices.Contains(ids, entry.ID) {
				at.markRows(query, windows.UpTo(windows.Tick(entry.Loss.Until)))
			}
		}
	}
}

// notePreviousRuns describes what a restore loses of an unfinished edit, because a backup has only the newest query.
func (at *position) notePreviousRuns(r *runAt) {
	edit := &r.course.Current
	hasSwitchTime := edit.After != nil && *edit.After > windows.MinTick
	if !hasSwitchTime {
		at.lose("the rows that its previous query has yet to write")
		return
	}

	switchTime := *edit.After
	reached := r.reachedByPreviousRuns()
	lacksInput := edit.Expired != ""
	stillWaits := r.previousReached > windows.MinTick && reached < switchTime
	if !lacksInput || !stillWaits {
		at.lose("the rows up to %s that its previous query has yet to write", switchTime)
		return
	}

	// An edit without its input can wait for months. The restored pipeline would write nothing in that time, so
	// the changed query takes over where the previous query stands, and marks the rows of its open windows.
	at.Course.Current.After = &reached
	for query, span := range reach.PartialRows(r.compiled.Plan, reached, switchTime) {
		at.markRows(query, span)
	}
	at.lose("the open windows of its previous query and any unwritten rows up to %s (the changed query takes over then, instead of waiting until %s)",
		reached, switchTime)
}

// reachedByPreviousRuns returns the latest time up to which the runs before an unfinished edit may have written rows.
func (r *runAt) reachedByPreviousRuns() windows.Tick {
	reached := r.previousReached
	oldest := &r.course.Previous[0]

	for _, written := range oldest.Written { // by an earlier hub
		reached = max(reached, written)
	}
	if oldest.After != nil { // by a run that has ended
		reached = max(reached, *oldest.After)
	}
	if seen := r.course.Current.Seen; seen != nil { // at the time of the edit
		reached = max(reached, *seen)
	}
	return reached
}
