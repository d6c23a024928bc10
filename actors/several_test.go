package actors_test

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestAnyNodeAnswersForAllDevices(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	a, b := s.Nodes["a"], s.Nodes["b"]
	for i := range 8 {
		s.Put([]*actors.Node{a, b}[i%2], fmt.Sprintf("d%d", i))
	}
	for i := range 8 {
		for _, n := range s.Nodes {
			if doc, err := n.Twin(t.Context(), device.Ref{Device: fmt.Sprintf("d%d", i)}); err != nil || doc.Identity.DeviceID != fmt.Sprintf("d%d", i) {
				t.Errorf("d%d: %v", i, err)
			}
		}
	}
	if st, err := b.Statistics(t.Context()); err != nil || st.Total != 8 {
		t.Errorf("%d devices, %v", st.Total, err)
	}
}
