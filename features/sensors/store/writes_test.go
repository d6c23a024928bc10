package store

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestAWriteThatArrivesAfterItsAssignmentEndedIsWithdrawn(t *testing.T) {
	t.Parallel()
	r := start(t, zigbee(0))
	assign := func() Assignment {
		r.put("valve", "", device.Enabled)
		r.assign(t, "z", "m1", "valve")
		a, _ := r.AssignmentOf("valve")
		return a
	}
	old := assign()
	r.remove("valve")
	sequences := map[string]int64{}
	for field, a := range map[string]Assignment{"late": old, "new": assign()} {
		command, err := (&device.CommandInput{Body: "1"}).To(device.Ref{Device: "gw"})
		r.must(err)
		command.Audit.Fields = fmt.Sprintf(`{"fields":[{"field":%q,"value":1,"sensor":"valve","assignment":%q}]}`, field, a.Key())
		sequences[field], err = r.node.SendCommand(t.Context(), command)
		r.must(err)
	}
	hubtest.Eventually(t, "the new write alone", func() bool {
		r.dropAllOrphans(t.Context())
		queue, err := r.node.Commands(t.Context(), device.Ref{Device: "gw"})
		return err == nil && len(queue) == 1 && queue[0].Sequence == sequences["new"]
	})
}
