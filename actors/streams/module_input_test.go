package streams

import (
	"testing"

	"github.com/gemello/gemello/persistence/recovery"
)

func TestASuspendedModuleHasNotReadItsInput(t *testing.T) {
	c := &recovery.Checkpoint{Offset: 900, RewindOffset: 700, Pipelines: []recovery.PipelineClock{{Rewind: 700}}}
	if got, want := inputUseAt(c, 800), (InputUse{Position: 900, Saved: 800, Needed: 700}); got != want {
		t.Errorf("a running pipeline: got %+v, want %+v", got, want)
	}
	c.Pipelines[0] = recovery.PipelineClock{Suspended: true, Rewind: 420, Lane: recovery.Lane{Behind: true, Position: 500}}
	if got, want := inputUseAt(c, 800), (InputUse{Position: 500, Saved: 420, Needed: 420}); got != want {
		t.Errorf("a suspended pipeline: got %+v, want %+v", got, want)
	}
}
