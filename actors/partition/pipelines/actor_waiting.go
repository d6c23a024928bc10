package pipelines

import (
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/windows"
)

// ActorStages returns the stages of a pipeline's actors, in all of its runs.
func (c *Core) ActorStages(name string) (stages []*actor.Stage) {
	c.eachActor(func(a *actorHost) {
		if s, ok := a.node.stage.(*actor.Stage); ok && a.p.def.Name == name {
			stages = append(stages, s)
		}
	})
	return stages
}

// ActorClock returns the earliest time that a new timer of a table can have. The rows of an earlier timer
// would be late for the next stage, or belong to a run that has finished.
func (c *Core) ActorClock(t *ActorTable) windows.Tick {
	clock := windows.MaxTick
	c.eachActor(func(a *actorHost) {
		after, until := a.Span()
		if next := max(a.p.timeline.Watermark(nil), after+1); a.table == t && next <= until && !a.drained() {
			clock = min(clock, next)
		}
	})
	return clock
}
