package alarmsim

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// Verdict is the result of a run.
type Verdict struct {
	Rounds, Nodes int // a run ends with the round in which it finds a fault
	// Kills counts all kills, and EngineKills those of the node that ran the rules.
	Kills, EngineKills       int
	Messages, Events         int
	Acknowledgements, Clears int // that the hub has confirmed
	Reminders                int

	Lost, Repeated, Wrong, WrongInList int
	verify.Findings
	Elapsed time.Duration
}

// Passed reports whether the run has found no fault.
func (v *Verdict) Passed() bool { return v.Lost+v.Repeated+v.Wrong+v.WrongInList == 0 }

func (v *Verdict) String() string {
	nodes := "1 node"
	if v.Nodes > 1 {
		nodes = fmt.Sprint(v.Nodes, " nodes")
	}
	return fmt.Sprintf("%s: %d rounds on %s, %d kills (%d of the node that ran the rules), %d messages, %d events, %d acknowledgements, %d manual clears, %d reminders: "+
		"%d lost, %d repeated, %d wrong, %d wrong in the list (%s)",
		verify.ResultWord(v.Passed()), v.Rounds, nodes, v.Kills, v.EngineKills, v.Messages, v.Events, v.Acknowledgements, v.Clears, v.Reminders,
		v.Lost, v.Repeated, v.Wrong, v.WrongInList, v.Elapsed.Round(time.Second))
}
