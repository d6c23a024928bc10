package mqttsim

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// Verdict is the result of a run.
type Verdict struct {
	Rounds, Nodes   int // a run ends with the round in which it finds a fault
	Kills, LogKills int
	Messages, Wills int // that were acknowledged, and that had to be published
	// Deliveries counts all arrivals at subscribers, and Repeats those that QoS 1 allows as duplicates.
	Deliveries, Repeats int

	Lost, OutOfOrder, Wrong, WrongRetained, LostWills int
	verify.Findings
	Elapsed time.Duration
}

// Passed reports whether the run has found no fault.
func (v *Verdict) Passed() bool { return v.Lost+v.OutOfOrder+v.Wrong+v.WrongRetained+v.LostWills == 0 }

func (v *Verdict) String() string {
	nodes := "1 node"
	if v.Nodes > 1 {
		nodes = fmt.Sprint(v.Nodes, " nodes")
	}
	return fmt.Sprintf("%s: %d rounds on %s, %d kills of nodes and %d of the log, %d messages, %d wills, %d deliveries (%d repeats): "+
		"%d lost, %d out of order, %d wrong, %d wrong retained messages, %d lost wills (%s)",
		verify.ResultWord(v.Passed()), v.Rounds, nodes, v.Kills, v.LogKills, v.Messages, v.Wills, v.Deliveries, v.Repeats,
		v.Lost, v.OutOfOrder, v.Wrong, v.WrongRetained, v.LostWills, v.Elapsed.Round(time.Second))
}
