package recovery

import "encoding/binary"

// Lane is what a checkpoint holds of a pipeline that is or was behind the other pipelines of its
// core. The zero Lane is that of a pipeline that never was.
type Lane struct {
	// Used is set from the first time that the pipeline is behind. Born is the core's position when
	// the pipeline was created.
	Used bool
	Born int64

	// Behind is set while the pipeline has a position of its own. The clocks of its entry are those
	// at Position, and no row that it has produced is later than Reached.
	Behind            bool
	Position, Reached int64
	// Held is set while the pipeline waits for the time at which its successor takes over.
	Held bool
	// Halted is set while the pipeline waits to be resumed. Resumes is how often that had happened
	// before it was halted.
	Halted  bool
	Resumes uint64
}

// Written is what the log has of the step at a pipeline's position, which is a record or an advance
// of the idle clock. The pipeline discards that much when it repeats the step.
type Written struct {
	Outputs uint64 // of the pipeline
	Letters uint64 // dead letters about events that no pipeline can read
	Reached int64  // no output is later
}

// StepCause describes, as a journal entry, the step that a core was in the middle of. The Kind 0 means
// that the core was between two steps.
type StepCause struct {
	Kind    byte
	Time    int64
	Payload string
}

// Flags of a pipeline entry. Some of them announce further fields.
const (
	pipelineSuspended = 1 << iota
	pipelineLaneUsed
	pipelineBehind
	pipelineHeld
	pipelineHalted
	pipelineSkips
	pipelineWritten
	pipelineCause

	pipelineFlags = 1<<iota - 1
)

func (p *PipelineClock) flags() (flags byte) {
	for i, set := range [...]bool{p.Suspended, p.Lane.Used, p.Lane.Behind, p.Lane.Held, p.Lane.Halted, p.Skips != "", p.Written != Written{}, p.Cause.Kind != 0} {
		if set {
			flags |= 1 << i
		}
	}
	return flags
}

// appendFlagged appends the fields that the entry's flags announce.
func (p *PipelineClock) appendFlagged(b []byte) []byte {
	l := &p.Lane
	if l.Used {
		b = binary.AppendVarint(b, l.Born)
	}
	if l.Behind {
		b = binary.AppendVarint(binary.AppendVarint(b, l.Position), l.Reached)
	}
	if l.Halted {
		b = binary.AppendUvarint(b, l.Resumes)
	}
	if p.Skips != "" {
		b = appendStr(b, p.Skips)
	}
	if w := p.Written; w != (Written{}) {
		b = binary.AppendVarint(binary.AppendUvarint(binary.AppendUvarint(b, w.Outputs), w.Letters), w.Reached)
	}
	if c := p.Cause; c.Kind != 0 {
		b = appendStr(binary.AppendVarint(append(b, c.Kind), c.Time), c.Payload)
	}
	return b
}

func (p *PipelineClock) decodeFlagged(w *decoder, flags byte) {
	l := &p.Lane
	p.Suspended, l.Held = flags&pipelineSuspended != 0, flags&pipelineHeld != 0
	if l.Used = flags&pipelineLaneUsed != 0; l.Used {
		l.Born = w.varint()
	}
	if l.Behind = flags&pipelineBehind != 0; l.Behind {
		l.Position, l.Reached = w.varint(), w.varint()
	}
	if l.Halted = flags&pipelineHalted != 0; l.Halted {
		l.Resumes = w.uvarint()
	}
	if flags&pipelineSkips != 0 {
		if p.Skips = w.str(); p.Skips == "" {
			w.fail("the checkpoint announces skipped function calls, but lists none")
		}
	}
	if flags&pipelineWritten != 0 {
		if p.Written = (Written{w.uvarint(), w.uvarint(), w.varint()}); p.Written == (Written{}) {
			w.fail("the checkpoint announces the outputs of an unfinished step, but counts none")
		}
	}
	if flags&pipelineCause != 0 {
		if p.Cause = (StepCause{w.flags(0xff), w.varint(), w.str()}); p.Cause.Kind == 0 {
			w.fail("the checkpoint announces an unfinished step, but does not name its kind")
		}
	}
}

// OldestNeeded returns the oldest input offset that the core or one of its lanes may read again.
// Suspended pipelines count only if suspended is set.
func (c *Checkpoint) OldestNeeded(suspended bool) int64 {
	oldest := c.ReplayFrom()
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; p.Lane.Behind && (suspended || !p.Suspended) {
			oldest = min(oldest, p.ReplayFrom())
		}
	}
	return oldest
}
