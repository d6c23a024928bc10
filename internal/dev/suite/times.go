package main

import (
	"encoding/json"
	"fmt"
	"time"
)

// action is a step in the file that go test writes with -debug-actiongraph.
type action struct {
	Mode            string
	CmdUser, CmdSys time.Duration
}

// describeTimes says where a go test command with the given action graph has spent its CPU time. The
// graph has no times for the test binaries, so they get the remainder.
func describeTimes(graph []byte, elapsed, cpu time.Duration) string {
	total := fmt.Sprintf("time: %.0f s elapsed, %.0f s of CPU", elapsed.Seconds(), cpu.Seconds())
	var actions []action
	if json.Unmarshal(graph, &actions) != nil {
		return total // The command ended before it had a graph.
	}
	spent, binaries := map[string]time.Duration{}, 0
	for _, a := range actions {
		spent[a.Mode] += a.CmdUser + a.CmdSys
		if a.Mode == "link" && a.CmdUser+a.CmdSys > 0 {
			binaries++
		}
	}
	return fmt.Sprintf("%s: compiling %.0f s, linking %.0f s (%d binaries), running %.0f s", total,
		spent["build"].Seconds(), spent["link"].Seconds(), binaries, max(0, cpu-spent["build"]-spent["link"]).Seconds())
}
