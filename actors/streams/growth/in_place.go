package growth

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
)

// A tumbling window has the same ID and the same state whether it writes rows or sends partials. So when
// its source gains partitions, its run simply goes on with the plan that shuffles, and needs no old input.
// At the end of a window, the shuffle topic merges the parts of a key that has moved.
//
// A hopping window cannot do that: it keeps slices that a sender would have sent already, and a replay
// would drop those slices. Other operators have no partials at all.

// GrowsInPlace reports whether all runs of a course can keep their state when a topic gains partitions.
func (pl *Planner) GrowsInPlace(course *settings.Course, stored pipelines.Definition, topic string, before int32) bool {
	starting := course.Deciding != 0 || (course.Current.Starts != nil && !course.Current.Begun)
	single := slices.ContainsFunc(course.Previous, func(r settings.Run) bool { return len(r.Single) > 0 })
	if starting || single {
		return false
	}

	for _, d := range course.Runs(stored) {
		if !pl.stateFits(d, topic, before) {
			return false
		}
	}
	return true
}

// stateFits reports whether the state of one run fits the plan that regroups.
func (pl *Planner) stateFits(d pipelines.Definition, topic string, before int32) bool {
	old, err := pl.catalog.PlanFor(&d, before == 1)
	if err != nil {
		return false
	}

	d.Regroup, d.RegroupOver = true, true
	regrouping, err := pl.catalog.Compile(&d)
	if err != nil {
		return false
	}

	// The cores of another source do not restart, and so would keep their plan.
	if !slices.Equal(regrouping.SourceTopics(), []string{topic}) {
		return false
	}

	return slices.EqualFunc(old, regrouping.MergingPlan, func(a, b *sql.Query) bool {
		staysInPlace := slices.EqualFunc(a.Nodes(), b.Nodes(), samePlace)
		return staysInPlace || (reach.TumblesOverRecords(a) && !acceptsLate(&d))
	})
}

func samePlace(a, b *sql.Query) bool { return a.TwoStages == b.TwoStages && a.Exchange == b.Exchange }

// isSteady reports false if a pipeline is in a lane, or in the middle of a step, in any of the checkpoints.
// Its plan cannot change then: a repeated step must give the same output.
func isSteady(checkpoints []*recovery.Checkpoint, name string) bool {
	for _, cp := range checkpoints {
		for i := range cp.Pipelines {
			at := &cp.Pipelines[i]
			if pipelines.NameOf(at.ID) == name && (at.Lane.Behind || at.Written.Outputs > 0) {
				return false
			}
		}
	}
	return true
}
