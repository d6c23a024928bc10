package streams

import (
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// pieceBytes is small beside a core's share of the memory for commits, and stands for a few
// milliseconds of work.
const pieceBytes = 128 << 10

// pauseIn calls the host's function for a pause, whose duration is no processing time.
func (c *pipelinesCore) pauseIn(pause func(bool) error, mayCommit bool) error {
	if c.began.IsZero() {
		return pause(mayCommit)
	}
	now := c.now()
	c.busy, c.began = c.busy+max(0, now.Sub(c.began)), now
	err := pause(mayCommit)
	c.began = c.now()
	return err
}

// lacks reports whether a run is missing in the source's newest plan.
func (s *source) lacks(run pipelines.Run) bool {
	return !slices.ContainsFunc(s.plan.Load().pipelines, func(d pipelines.Definition) bool { return pipelines.RunOf(&d) == run })
}

func eventlogWritten(w pipelines.Written) recovery.Written {
	return recovery.Written{Outputs: uint64(w.Outputs), Letters: uint64(w.Letters), Reached: int64(w.Reached)}
}

func writtenOf(w recovery.Written) pipelines.Written {
	return pipelines.Written{Outputs: int64(w.Outputs), Letters: int64(w.Letters), Reached: windows.Tick(w.Reached)}
}

func eventlogCause(c pipelines.Cause) recovery.StepCause {
	return recovery.StepCause{Kind: byte(c.Kind), Time: int64(c.Time), Payload: c.Payload}
}

func stepCauseOf(c recovery.StepCause) pipelines.Cause {
	return pipelines.Cause{Kind: partition.EntryKind(c.Kind), Time: windows.Tick(c.Time), Payload: c.Payload}
}
