package clusterwatch

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
)

type healthyProcess struct{}

func (healthyProcess) Components() []api.Component {
	return []api.Component{{Name: "process", State: api.Available}}
}

func TestANodeThatHasSteppedAsideIsNotReadyAndSaysWhy(t *testing.T) {
	why, aside := actors.Aside{Cause: "this node cannot reach b"}, false
	h := CutHealth{healthyProcess{}, func() (actors.Aside, bool) { return why, aside }}
	if list := h.Components(); len(list) != 1 {
		t.Errorf("without a cut: %+v", list)
	}
	aside = true
	if c := h.Components()[1]; !c.Critical || c.State != api.Unavailable || c.Cause != why.Cause || !strings.Contains(c.Next, "cluster.listen") {
		t.Errorf("cut off from a node: %+v", c)
	}
	why.NoLog = true
	if c := h.Components()[1]; !strings.Contains(c.Next, "log.kafka") {
		t.Errorf("cut off from the log: %+v", c)
	}
}
