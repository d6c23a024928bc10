package actorsim

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// Verdict is the result of a run.
type Verdict struct {
	Rounds, Nodes       int // a run ends with the round in which it finds a fault
	Kills, Wipes, Edits int
	Messages, Timers    int
	Deleted             int  // messages that were deleted from the log
	Restored            bool // the run has come as far as the restore

	Lost, Repeated, Wrong int
	verify.Findings
	Elapsed time.Duration
}

// Passed reports whether the run has found no fault.
func (v *Verdict) Passed() bool { return v.Lost+v.Repeated+v.Wrong == 0 }

func (v *Verdict) String() string {
	nodes, restore := "1 node", ""
	if v.Nodes > 1 {
		nodes = fmt.Sprint(v.Nodes, " nodes")
	}
	if v.Restored {
		restore = fmt.Sprintf(", a restore from %d partitions to %d", partitions, restoredPartitions)
	}
	return fmt.Sprintf("%s: %d rounds on %s, %d kills (%d with a wiped disk), %d edits%s, %d messages (%d deleted from the log), %d timers: %d lost, %d repeated, %d wrong (%s)",
		verify.ResultWord(v.Passed()), v.Rounds, nodes, v.Kills, v.Wipes, v.Edits, restore, v.Messages, v.Deleted, v.Timers,
		v.Lost, v.Repeated, v.Wrong, v.Elapsed.Round(time.Second))
}
