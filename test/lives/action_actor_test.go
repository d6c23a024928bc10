//go:build lives

package lives

import (
	"os"
	"time"

	"github.com/gemello/gemello/bench/verify/actorsim"
)

// actorName is the name of the actor's pipeline and of its topic.
const actorName = "tally"

// applyActor creates the actor that counts each device's messages, or changes its code.
type applyActor struct {
	Edit int
}

func (applyActor) pick(d *dice) []action { return []action{applyActor{Edit: d.IntN(100)}} }

func (a applyActor) do(l *life) {
	code := l.path(actorName + ".js")
	l.check(os.WriteFile(code, []byte(actorsim.CodeWithoutBeats(a.Edit)), 0o600))
	c := gemello("pipeline", "apply", actorName, "--functions", "count="+code,
		"--query", "SELECT * INTO "+actorName+" FROM actor.count(devices PARTITION BY deviceId)")

	if !l.model.Actor.IsZero() {
		l.run(c)
		return
	}

	l.createPipeline(actorName, c)
	l.run(gemello("topic", "set", actorName, "--retention", "forever")) // the model needs all rows
	l.model.Actor = time.Now()
}

// deleteActor deletes the actor with its state.
type deleteActor struct{}

func (deleteActor) pick(d *dice) []action {
	return append(append([]action{deleteActor{}}, d.sometimes(2, send{})...), applyActor{})
}

func (deleteActor) do(l *life) {
	if l.model.Actor.IsZero() {
		return
	}

	l.endTrouble()
	l.run(gemello("pipeline", "delete", actorName))
	l.model.Actor = time.Time{}
}
