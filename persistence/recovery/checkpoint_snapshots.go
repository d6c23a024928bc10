package recovery

import (
	"encoding/binary"
	"slices"
)

// Snapshot names a copy of one pipeline's state in the snapshot topic. The zero value names none.
// docs/internals/snapshots.md has the design.
type Snapshot struct {
	ID uint64 // random, and part of the key of each piece
	// The state includes the input below Offset, and the journal entries up to JournalSeq. A replay
	// reads the journal from JournalOffset on.
	Offset        int64
	JournalSeq    uint64
	JournalOffset int64
	First, End    int64 // the pieces lie between these offsets of the snapshot topic
	Pieces, Bytes int64
	TakenAt       int64 // Unix milliseconds
}

// Loss says what a pipeline lacks because both its state and its input were gone. The zero value
// means that nothing was lost.
type Loss struct {
	// Count is how often the pipeline has lost state on this core, and Offset is its position after
	// the last time. No replay from before Offset gives the pipeline's present state.
	Count, Offset int64
	// From and To bound the input offsets that are missing in rows. They are equal if the pipeline has
	// only read incomplete rows.
	From, To int64
	// Rows with times up to Until may be incomplete, which was noticed at the time At.
	At, Until int64
}

// ReplayFrom returns the first input offset that the pipeline needs if its store is lost.
func (p *PipelineClock) ReplayFrom() int64 { return max(p.Rewind, p.Snapshot.Offset) }

// PositionOf returns the next input offset of one of the checkpoint's pipelines.
func (c *Checkpoint) PositionOf(p *PipelineClock) int64 {
	if p.Lane.Behind {
		return p.Lane.Position
	}
	return c.Offset
}

// ReplayFrom returns the input offset at which a core without a store begins to replay. Its lanes may
// need older input.
func (c *Checkpoint) ReplayFrom() int64 {
	if len(c.Snapshots()) == 0 { // a devices core has a rewind offset without any pipeline
		return c.RewindOffset
	}
	from := c.Offset
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; !p.Lane.Behind {
			from = min(from, p.ReplayFrom())
		}
	}
	return from
}

// Snapshots returns the snapshots of the checkpoint's pipelines.
func (c *Checkpoint) Snapshots() (all []Snapshot) {
	for i := range c.Pipelines {
		if s := &c.Pipelines[i].Snapshot; s.Pieces > 0 {
			all = append(all, *s)
		}
	}
	return all
}

// Flags of a pipeline in version 10.
const (
	pipelineSnapshot = 1 << iota
	pipelineLoss
	pipelineEmpty

	pipelineStateFlags = 1<<iota - 1
)

// snapshotMinBytes is the encoding of a zero Snapshot.
const snapshotMinBytes = 9

func (p *PipelineClock) stateFlags() (flags byte) {
	for i, set := range [...]bool{p.Snapshot != Snapshot{}, p.Loss != Loss{}, p.Empty} {
		if set {
			flags |= 1 << i
		}
	}
	return flags
}

func (c *Checkpoint) needsVersion10() bool {
	return len(c.UnusedSnapshots) > 0 || c.JournalLead != 0 ||
		slices.ContainsFunc(c.Pipelines, func(p PipelineClock) bool { return p.Due != 0 || p.stateFlags() != 0 })
}

func (c *Checkpoint) appendVersion10(b []byte) []byte {
	for i := range c.Pipelines {
		p := &c.Pipelines[i]
		flags := p.stateFlags()
		b = append(binary.AppendVarint(b, p.Due), flags)
		if flags&pipelineSnapshot != 0 {
			b = p.Snapshot.append(b)
		}
		if l := &p.Loss; flags&pipelineLoss != 0 {
			for _, v := range [...]int64{l.Count, l.Offset, l.From, l.To, l.At, l.Until} {
				b = binary.AppendVarint(b, v)
			}
		}
	}
	b = binary.AppendVarint(b, c.JournalLead)
	b = binary.AppendUvarint(b, uint64(len(c.UnusedSnapshots)))
	for i := range c.UnusedSnapshots {
		b = c.UnusedSnapshots[i].append(b)
	}
	return b
}

func (c *Checkpoint) decodeVersion10(w *decoder) {
	for i := range c.Pipelines {
		p := &c.Pipelines[i]
		p.Due = w.varint()
		flags := w.flags(pipelineStateFlags)
		p.Empty = flags&pipelineEmpty != 0
		if flags&pipelineSnapshot != 0 {
			p.Snapshot = decodeSnapshot(w)
		}
		if flags&pipelineLoss != 0 {
			p.Loss = Loss{w.varint(), w.varint(), w.varint(), w.varint(), w.varint(), w.varint()}
		}
		if p.stateFlags() != flags {
			w.fail("the checkpoint announces a snapshot or a loss, but describes none")
		}
	}
	c.JournalLead = w.varint()
	for range w.count(snapshotMinBytes) {
		c.UnusedSnapshots = append(c.UnusedSnapshots, decodeSnapshot(w))
	}
}

func (s *Snapshot) append(b []byte) []byte {
	b = binary.AppendUvarint(b, s.ID)
	b = binary.AppendVarint(b, s.Offset)
	b = binary.AppendUvarint(b, s.JournalSeq)
	for _, v := range [...]int64{s.JournalOffset, s.First, s.End, s.Pieces, s.Bytes, s.TakenAt} {
		b = binary.AppendVarint(b, v)
	}
	return b
}

func decodeSnapshot(w *decoder) Snapshot {
	s := Snapshot{ID: w.uvarint(), Offset: w.varint(), JournalSeq: w.uvarint()}
	for _, v := range [...]*int64{&s.JournalOffset, &s.First, &s.End, &s.Pieces, &s.Bytes, &s.TakenAt} {
		*v = w.varint()
	}
	return s
}
