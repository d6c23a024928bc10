package change

import (
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/pipelinefile"
)

// hasWindows reports whether a pipeline keeps state other than that of its actors.
func hasWindows(plan []*sql.Query) bool {
	keeps := func(n *sql.Query) bool {
		otherOperator := n.Operator != nil && n.Actor() == nil
		return n.Window != nil || n.Dedup != nil || otherOperator
	}
	return slices.ContainsFunc(plan, func(q *sql.Query) bool { return slices.ContainsFunc(q.Nodes(), keeps) })
}

// costsOf says what becomes of the stored pipeline's state.
func (f *Facts) costsOf(action Action) (costs, losses []string) {
	switch {
	case f.Condition.NoSource, !hasWindows(f.Stored.Plan):
		// There are no open windows.
	case action == Keep:
		// The run goes on.
	case action == Restart:
		losses = append(losses, "the open windows of changed queries are dropped")
	case reach.MovesRows(f.Stored.Plan, f.Next.Plan):
		losses = append(losses, reach.MovedRowsWarning)
	case f.Condition.expired():
		costs = append(costs, pipelinefile.Finishes)
	default:
		costs = append(costs, pipelinefile.Recomputes)
	}

	stored, next := &f.Stored.Definition, &f.Next.Definition
	if stored.Actors != "" {
		lost := actorLosses(stored, next)
		expiresSooner := next.StateTTL != 0 && (stored.StateTTL == 0 || next.StateTTL < stored.StateTTL)
		if expiresSooner {
			lost = append(lost, "the actors lose the state of each key that is idle for longer than the new state_ttl")
		}
		if lost == nil && *stored != *next {
			costs = append(costs, "the actors keep their state")
		}
		losses = append(losses, lost...)
	}

	return costs, append(losses, referenceLosses(stored, next)...)
}

func actorLosses(stored, next *pipelines.Definition) (losses []string) {
	before, after := stored.Actors.Map(), next.Actors.Map()
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if before[name] != after[name] {
			losses = append(losses, "the state and timers of actor."+name+" are deleted")
		}
	}
	return losses
}

func referenceLosses(stored, next *pipelines.Definition) (losses []string) {
	for _, r := range stored.References.List() {
		stays := func(other pipeline.Reference) bool { return other.Topic == "" && strings.EqualFold(other.Name, r.Name) }
		if r.Topic == "" && !slices.ContainsFunc(next.References.List(), stays) {
			losses = append(losses, "the reference data "+r.Name+" is deleted")
		}
	}
	return losses
}
