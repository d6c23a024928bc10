package host

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/gemello/gemello/internal/pause"
)

// endless is a core whose unfinished tick never ends. It always wants to be saved, which would panic
// because its term has no store.
type endless struct {
	*scheduled
	most int // bytes of effects
}

func (*endless) Unfinished() bool { return true }
func (*endless) Unsaved() int64   { return 1 << 30 }

func (e *endless) RepeatTick() error {
	for piece := make([]byte, leastCommit/4); ; pause.For(context.Background(), slowCall) {
		e.effects.Entry(e.effects.Topic("o"), "", piece)
		e.most = max(e.most, e.effects.Bytes())
		if err := e.term.betweenPieces(true); err != nil {
			return err
		}
	}
}

func TestALongStepWaitsForItsCommitsAndCanBeStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &endless{scheduled: newScheduled("s", 0, 0)}
		e.term.core, e.disk = e, 20*slowCall
		defer e.term.inputTurn.give()
		ctx, cancel := context.WithTimeout(t.Context(), 100*slowCall)
		defer cancel()
		if err := e.term.loop(ctx); !errors.Is(err, ctx.Err()) || !e.term.step.abandoned {
			t.Fatalf("the loop ended with %v", err)
		}
		if e.most != leastCommit || !e.effects.Empty() || !e.term.Committed().Released {
			t.Errorf("the effects reached %d bytes, %d are left, and the last checkpoint is %+v", e.most, e.effects.Bytes(), e.term.Committed())
		}
	})
}
