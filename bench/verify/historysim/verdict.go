package historysim

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// longRun is the number of rounds from which a run fails unless its kills have hit a write and a merge.
const longRun = 16

// Verdict is the result of a run.
type Verdict struct {
	Rounds, Nodes int // a run ends with the round in which it finds a fault
	Messages      int // acknowledged messages
	Reads         int // answers of the admin API that were checked
	Files         int // files of finished days

	Imports, Deletions int

	// Kills counts all kills, and the other fields count the kills that interrupted a kind of work.
	Kills, InWrite, InMerge, InRemoval int

	// A fault counts once for each read that shows the fault.
	Lost, Doubled, Wrong, WrongLatest int
	verify.Findings
	Elapsed time.Duration
}

func (v *Verdict) faults() int { return v.Lost + v.Doubled + v.Wrong + v.WrongLatest }

// untested reports whether a long run has missed the moments that it should test.
func (v *Verdict) untested() bool { return v.Rounds >= longRun && (v.InWrite == 0 || v.InMerge == 0) }

// Passed reports whether the run has tested the history and found no fault.
func (v *Verdict) Passed() bool { return v.faults() == 0 && !v.untested() }

func (v *Verdict) String() string {
	nodes := "1 node"
	if v.Nodes > 1 {
		nodes = fmt.Sprint(v.Nodes, " nodes")
	}
	text := fmt.Sprintf("%s: %d rounds on %s, %d kills (%d during a write, %d during a merge, %d during a removal), %d messages, %d imports, %d deletions, %d reads, %d files of finished days: "+
		"%d lost, %d doubled, %d wrong, %d wrong latest values (%s)",
		verify.ResultWord(v.Passed()), v.Rounds, nodes, v.Kills, v.InWrite, v.InMerge, v.InRemoval, v.Messages, v.Imports, v.Deletions, v.Reads, v.Files,
		v.Lost, v.Doubled, v.Wrong, v.WrongLatest, v.Elapsed.Round(time.Second))
	if v.untested() {
		text += "; the kills must hit at least one write and one merge"
	}
	return text
}
