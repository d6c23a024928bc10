package recovery

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/gemello/gemello/persistence/eventlog"
)

// Checkpoint is what one commit remembers of its core. Times are ticks (100 ns
// from 1970) of the clocks they belong to; offsets are of the input partition
// unless said otherwise. docs/internals/formats/checkpoint.md has the bytes.
type Checkpoint struct {
	Core   string // name of the core, the key of the record
	Offset int64  // next to read
	// Arrival is the idle clock when the checkpoint was written, Watermark the
	// core's at Offset.
	Arrival, Watermark int64
	JournalSeq         uint64 // newest journal entry of this or an earlier commit
	JournalOffset      int64  // journal-topic offset from which a replay may need to read
	OutboxSeq          uint64 // newest outbox entry handed out
	// RewindOffset is the oldest input offset that open state depends on; the
	// other two are the clocks there.
	RewindOffset                   int64
	RewindArrival, RewindWatermark int64
	SettingsVersion                uint64
	// PlanHash stands for what else the core's work depends on: for devices the routes, for
	// pipelines the input topic, whose id it begins with. Zeros: the writer did not say.
	PlanHash  [32]byte
	Pipelines []PipelineClock
	// SplitFrom and Barriers say from which offsets an earlier release has read payloads and evaluated queries in which
	// way. Only such a release heeds them: see [Checkpoint.SetFormerConstants].
	SplitFrom uint64
	Barriers  []Barrier
	// Events is the numbering of a devices core's events; nil: it has not begun.
	Events *eventlog.Numbering
	// References are the versions of reference data that a replay of a pipelines core may need.
	References []ReferenceVersions
	// TwinHistory is the encoded state of a devices core's twin history; "": it has written none.
	TwinHistory string
	// EnrichedFrom is the first input offset, plus one, from which the queries of a pipelines core
	// see message enrichments; 0: they see none.
	EnrichedFrom uint64
	// Partitions is the number of partitions of a pipelines core's source; 0: the writer did not say.
	Partitions int32
	WrittenAt  int64 // Unix milliseconds
	Released   bool  // the owner has shut down and released the partition
	Node       string

	// UnusedSnapshots have pieces in the log, but are half-written or have been replaced. JournalLead is
	// how far snapshots have moved JournalOffset ahead of the entries for the rewind points. Both are
	// stored only together with Partitions.
	UnusedSnapshots []Snapshot
	JournalLead     int64

	// Remarks has the encoded counts behind the remarks of a pipelines core. They are not part of the
	// record's value, but of its RemarksHeader, which earlier releases ignore.
	Remarks []byte
	// Zones is the version of the time zone rules of a pipelines core, which is in the ZonesHeader. It is empty in the
	// checkpoints of the releases up to 0.7.
	Zones string
}

// RemarksHeader holds Checkpoint.Remarks in version 1.
const RemarksHeader = "remarks.1"

// ZonesHeader holds Checkpoint.Zones.
const ZonesHeader = "zones.1"

// formerBarriers says that version 7 of the SQL rules holds for all input.
var formerBarriers = []Barrier{{Rules: 7}}

// SetFormerConstants lets a node of 0.7 continue a pipelines core. Without them, that node would read the input as
// the first release did. Stop writing them when no cluster can roll from 0.7.
func (c *Checkpoint) SetFormerConstants() { c.SplitFrom, c.Barriers = 1, formerBarriers }

// Barrier is the input offset from which an earlier release has followed a version of its SQL rules.
type Barrier struct {
	Rules uint32
	From  int64
}

// ReferenceVersions are the versions of one reference of a pipeline, the oldest first.
type ReferenceVersions struct {
	Key      string // the pipeline's name, a slash, and the reference's name in lower case
	Versions []ReferenceVersion
}

// ReferenceVersion is a version of reference data with the input offset from which it holds.
type ReferenceVersion struct {
	ID   uint64
	From int64
	// Reached and Passed are event times at From, or 0. They are stored only together with Partitions.
	Reached, Passed int64
}

// PipelineClock is the part of a checkpoint that belongs to one pipeline.
type PipelineClock struct {
	ID                        string
	From                      int64 // first input offset that belongs to the pipeline
	MaxTs, Watermark, Arrival int64 // clocks M, W and A
	Rewind                    int64 // oldest input offset that its open windows depend on
	RewindM, RewindW, RewindA int64 // the clocks there
	// KeysUntil is the offset before which a rebuild only notes the keys of DEDUPLICATE BY, or 0. It is
	// stored only together with Checkpoint.Partitions.
	KeysUntil int64
	// Guard is the look at the node's clocks that timestamps are judged by, and
	// RewindGuard the one at the rewind point.
	Guard, RewindGuard Guard
	OpenWindows        uint64
	Suspended          bool
	Reason             string // why suspended
	Lane               Lane
	Skips              string // the function calls that fail without running, in the core's own format
	Written            Written
	Cause              StepCause // of the core; only the first entry has it

	// The following fields are stored only together with Checkpoint.Partitions.

	// Due is the least watermark that the pipeline waits for from other cores; -1: none, 0: the writer did
	// not say.
	Due      int64
	Snapshot Snapshot
	Loss     Loss
	Empty    bool // the operators hold nothing, although Rewind lies in the past
}

// Guard is a look at the node's clocks: the wall clock, and the arrival clock of
// the partition had it been idle. The zero Guard is none.
type Guard struct{ Wall, Idle int64 }

const (
	checkpointVersion1  = 1
	checkpointVersion2  = 2  // pipelines have guards
	checkpointVersion3  = 3  // records may hold several events
	checkpointVersion4  = 4  // the core has passed barriers
	checkpointVersion5  = 5  // the core numbers its events
	checkpointVersion6  = 6  // pipelines have reference data; there are no events
	checkpointVersion7  = 7  // the core writes or reads the twin history
	checkpointVersion8  = 8  // with the partitions of the source, and the times of reference data
	checkpointVersion9  = 9  // pipelines have KeysUntil
	checkpointVersion10 = 10 // pipelines have snapshots, losses and due watermarks
	checkpointReleased  = 1 << 0
	// pipelineMinBytes is the encoding of a zero PipelineClock: nine varints,
	// two empty strings, the flags.
	pipelineMinBytes = 12
	// pipelineUsualBytes is about what one takes that runs.
	pipelineUsualBytes = 128
	// barrierMinBytes is the encoding of a zero Barrier.
	barrierMinBytes = 2
	// referenceMinBytes is the encoding of a zero ReferenceVersions or ReferenceVersion.
	referenceMinBytes = 2
)

// version is the first one that holds all of the checkpoint.
func (c *Checkpoint) version() byte {
	if c.Partitions > 0 {
		if c.needsVersion10() {
			return checkpointVersion10
		}
		for i := range c.Pipelines {
			if c.Pipelines[i].KeysUntil != 0 {
				return checkpointVersion9
			}
		}
		return checkpointVersion8
	}
	if c.TwinHistory != "" || c.EnrichedFrom > 0 {
		return checkpointVersion7
	}
	if c.Events != nil {
		return checkpointVersion5
	}
	if len(c.References) > 0 {
		return checkpointVersion6
	}
	if len(c.Barriers) > 0 {
		return checkpointVersion4
	}
	if c.SplitFrom > 0 {
		return checkpointVersion3
	}
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; p.Guard != (Guard{}) || p.RewindGuard != (Guard{}) {
			return checkpointVersion2
		}
	}
	return checkpointVersion1
}

// AppendCheckpoint appends the encoding of c to b.
func AppendCheckpoint(b []byte, c *Checkpoint) []byte {
	start, version := len(b), c.version()
	var flags byte
	if c.Released {
		flags |= checkpointReleased
	}
	b = slices.Grow(b, 256+pipelineUsualBytes*len(c.Pipelines))
	b = append(b, version, flags)
	b = appendStr(b, c.Core)
	b = binary.AppendVarint(b, c.Offset)
	b = binary.AppendVarint(b, c.Arrival)
	b = binary.AppendVarint(b, c.Watermark)
	b = binary.AppendUvarint(b, c.JournalSeq)
	b = binary.AppendVarint(b, c.JournalOffset)
	b = binary.AppendUvarint(b, c.OutboxSeq)
	b = binary.AppendVarint(b, c.RewindOffset)
	b = binary.AppendVarint(b, c.RewindArrival)
	b = binary.AppendVarint(b, c.RewindWatermark)
	b = binary.AppendUvarint(b, c.SettingsVersion)
	b = append(b, c.PlanHash[:]...)
	b = binary.AppendVarint(b, c.WrittenAt)
	b = appendStr(b, c.Node)
	b = binary.AppendUvarint(b, uint64(len(c.Pipelines)))
	var before PipelineClock
	for i := range c.Pipelines {
		p := &c.Pipelines[i]
		b = append(b, p.flags())
		b = appendStr(b, p.ID)
		for _, v := range [...]int64{p.From, p.MaxTs, p.Watermark, p.Arrival, p.Rewind, p.RewindM, p.RewindW, p.RewindA} {
			b = binary.AppendVarint(b, v)
		}
		b = binary.AppendUvarint(b, p.OpenWindows)
		b = p.appendFlagged(appendStr(b, p.Reason))
		if version >= checkpointVersion2 {
			// Most are the same for all pipelines.
			for _, v := range [...]int64{
				p.Guard.Wall - before.Guard.Wall, p.Guard.Idle - before.Guard.Idle,
				p.RewindGuard.Wall - before.RewindGuard.Wall, p.RewindGuard.Idle - before.RewindGuard.Idle,
			} {
				b = binary.AppendVarint(b, v)
			}
			before = *p
		}
	}
	if version >= checkpointVersion3 {
		b = binary.AppendUvarint(b, c.SplitFrom)
	}
	if version >= checkpointVersion4 {
		b = binary.AppendUvarint(b, uint64(len(c.Barriers)))
		for _, barrier := range c.Barriers {
			b = binary.AppendVarint(binary.AppendUvarint(b, uint64(barrier.Rules)), barrier.From)
		}
	}
	if version == checkpointVersion5 {
		b = appendNumbering(b, c.Events)
	}
	if version >= checkpointVersion6 {
		b = binary.AppendUvarint(b, uint64(len(c.References)))
		for _, r := range c.References {
			b = binary.AppendUvarint(appendStr(b, r.Key), uint64(len(r.Versions)))
			for _, v := range r.Versions {
				b = binary.AppendVarint(binary.AppendUvarint(b, v.ID), v.From)
			}
		}
	}
	if version >= checkpointVersion7 {
		b = binary.AppendUvarint(appendStr(b, c.TwinHistory), c.EnrichedFrom)
		if c.Events == nil {
			b = append(b, 0)
		} else {
			b = appendNumbering(append(b, 1), c.Events)
		}
	}
	if version >= checkpointVersion8 {
		b = binary.AppendUvarint(b, uint64(c.Partitions))
		for _, r := range c.References {
			for _, v := range r.Versions {
				b = binary.AppendVarint(binary.AppendVarint(b, v.Reached), v.Passed)
			}
		}
	}
	for i := 0; version >= checkpointVersion9 && i < len(c.Pipelines); i++ {
		b = binary.AppendVarint(b, c.Pipelines[i].KeysUntil)
	}
	if version >= checkpointVersion10 {
		b = c.appendVersion10(b)
	}
	return seal(b, start)
}

// DecodeCheckpoint decodes what AppendCheckpoint wrote; every error is an
// eventlog.ErrCorrupt.
func DecodeCheckpoint(b []byte) (*Checkpoint, error) {
	w := newDecoder("checkpoint", checkpointVersion10, b)
	c := new(Checkpoint)
	c.Released = w.flags(checkpointReleased)&checkpointReleased != 0
	c.Core = w.str()
	c.Offset = w.varint()
	c.Arrival = w.varint()
	c.Watermark = w.varint()
	c.JournalSeq = w.uvarint()
	c.JournalOffset = w.varint()
	c.OutboxSeq = w.uvarint()
	c.RewindOffset = w.varint()
	c.RewindArrival = w.varint()
	c.RewindWatermark = w.varint()
	c.SettingsVersion = w.uvarint()
	copy(c.PlanHash[:], w.take(uint64(len(c.PlanHash))))
	c.WrittenAt = w.varint()
	c.Node = w.str()
	if n := w.count(pipelineMinBytes); n > 0 {
		c.Pipelines = make([]PipelineClock, n)
	}
	var before PipelineClock
	for i := range c.Pipelines {
		p := &c.Pipelines[i]
		flags := w.flags(pipelineFlags)
		p.ID = w.str()
		for _, v := range [...]*int64{&p.From, &p.MaxTs, &p.Watermark, &p.Arrival, &p.Rewind, &p.RewindM, &p.RewindW, &p.RewindA} {
			*v = w.varint()
		}
		p.OpenWindows = w.uvarint()
		p.Reason = w.str()
		p.decodeFlagged(w, flags)
		if b[0] >= checkpointVersion2 {
			p.Guard = Guard{before.Guard.Wall + w.varint(), before.Guard.Idle + w.varint()}
			p.RewindGuard = Guard{before.RewindGuard.Wall + w.varint(), before.RewindGuard.Idle + w.varint()}
			before = *p
		}
	}
	if w.err == nil && b[0] >= checkpointVersion3 {
		c.SplitFrom = w.uvarint()
	}
	if w.err == nil && b[0] >= checkpointVersion4 {
		for range w.count(barrierMinBytes) {
			rules := w.uvarint()
			if rules > math.MaxUint32 {
				w.fail("the checkpoint has an invalid stream processing version: %d is out of range", rules)
			}
			c.Barriers = append(c.Barriers, Barrier{uint32(rules), w.varint()})
		}
	}
	if w.err == nil && b[0] == checkpointVersion5 {
		c.Events = decodeNumbering(w)
	}
	if w.err == nil && b[0] >= checkpointVersion6 {
		for range w.count(referenceMinBytes) {
			r := ReferenceVersions{Key: w.str()}
			for range w.count(referenceMinBytes) {
				r.Versions = append(r.Versions, ReferenceVersion{ID: w.uvarint(), From: w.varint()})
			}
			c.References = append(c.References, r)
		}
	}
	if w.err == nil && b[0] >= checkpointVersion7 {
		c.TwinHistory, c.EnrichedFrom = w.str(), w.uvarint()
		if w.flags(1) == 1 {
			c.Events = decodeNumbering(w)
		}
	}
	if w.err == nil && b[0] >= checkpointVersion8 {
		partitions := w.uvarint()
		if partitions == 0 || partitions > math.MaxInt32 {
			w.fail("the checkpoint has an invalid number of partitions: %d is out of range", partitions)
		}
		c.Partitions = int32(partitions)
		for _, r := range c.References {
			for i := range r.Versions {
				r.Versions[i].Reached, r.Versions[i].Passed = w.varint(), w.varint()
			}
		}
	}
	for i := 0; w.err == nil && b[0] >= checkpointVersion9 && i < len(c.Pipelines); i++ {
		c.Pipelines[i].KeysUntil = w.varint()
	}
	if w.err == nil && b[0] >= checkpointVersion10 {
		c.decodeVersion10(w)
	}
	if err := w.end(); err != nil {
		return nil, err
	}
	return c, nil
}

// PipelinesCore returns the name of the pipelines core of a source's partition, which is the key of its checkpoints.
func PipelinesCore(hub, topic string, partition int32) string {
	return fmt.Sprintf("%s.p.%s.%d", hub, topic, partition)
}
