package agedsim

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// Verdict is the result of a run.
type Verdict struct {
	Rounds, Nodes      int // a run ends with the round in which it finds a fault
	Edits              int
	EditsWithoutInput  int // edits of a window whose input had partly expired
	Messages, Rows     int
	Updated, Withdrawn int           // rows that repairs have written
	Age                time.Duration // for how long records have aged
	Expired            int64         // offsets that the log no longer has, in all topics

	Lost, Repeated, Wrong int
	Incomplete            int // rows that the hub itself has marked
	Stuck                 int // pipelines that do not run
	Refused               int // edits; the run goes on after a refusal, because the rows must still be right
	verify.Findings
	Elapsed time.Duration
}

// Passed reports whether the run has found no fault.
func (v *Verdict) Passed() bool { return !v.endsRun() && v.Refused == 0 }

func (v *Verdict) endsRun() bool { return v.Lost+v.Repeated+v.Wrong+v.Incomplete+v.Stuck > 0 }

func (v *Verdict) String() string {
	nodes := "1 node"
	if v.Nodes > 1 {
		nodes = fmt.Sprint(v.Nodes, " nodes")
	}
	return fmt.Sprintf("%s: %d rounds on %s, %.1f times the retention, %d expired records, %d edits (%d without input, %d refused), %d messages, %d rows, "+
		"%d repaired, %d withdrawn: %d lost, %d repeated, %d wrong, %d incomplete, %d stuck (%s)",
		verify.ResultWord(v.Passed()), v.Rounds, nodes, v.Age.Seconds()/retention.Seconds(), v.Expired, v.Edits, v.EditsWithoutInput, v.Refused, v.Messages, v.Rows,
		v.Updated, v.Withdrawn, v.Lost, v.Repeated, v.Wrong, v.Incomplete, v.Stuck, v.Elapsed.Round(time.Second))
}
