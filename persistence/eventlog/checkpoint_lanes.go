package eventlog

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

// Flags of a pipeline entry. Some of them announce further fields.
const (
	pipelineSuspended = 1 << iota
	pipelineLaneUsed
	pipelineBehind
	pipelineHeld
	pipelineHalted
	pipelineSkips

	pipelineFlags = 1<<iota - 1
)

func (p *PipelineClock) flags() (flags byte) {
	for i, set := range [...]bool{p.Suspended, p.Lane.Used, p.Lane.Behind, p.Lane.Held, p.Lane.Halted, p.Skips != ""} {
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
}

// OldestNeeded returns the oldest input offset that the core or one of its lanes may read again.
// Suspended pipelines count only if suspended is set.
func (c *Checkpoint) OldestNeeded(suspended bool) int64 {
	oldest := c.RewindOffset
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; p.Lane.Behind && (suspended || !p.Suspended) {
			oldest = min(oldest, p.Rewind)
		}
	}
	return oldest
}
