package actors_test

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// The messages go to all partitions, so each pipeline depends on cores of the node that did not apply it.
func TestAPipelineStartsAtThePresentOnAllNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	log, err := eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{s.Addr}})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	const devices = 16
	send := func(h *harness, round int) {
		rows := make([]map[string]any, devices)
		for i := range rows {
			rows[i] = map[string]any{"deviceId": fmt.Sprint("d", i), "round": round}
		}
		h.produce("hub.device-log", rows...)
	}
	for round, node := range []string{"a", "b", "a"} {
		h, name := harnessAt(s.T, s.Nodes[node]), fmt.Sprint("p", round)
		h.log = log
		send(h, -1)
		wantStart(t, h.applyAndAwait(name, "SELECT [round] AS r INTO "+name+" FROM devices"), change.StartPresent)
		send(h, round)
		for _, row := range h.rows(name, devices) {
			if row["r"] != float64(round) {
				t.Errorf("%s has read a message from before it was applied: %v", name, row)
			}
		}
	}
}
