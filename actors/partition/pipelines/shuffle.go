package pipelines

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Groups whose records lie in several partitions take two stages, joined by a shuffle topic
// of the hub.
//
// # Steps
//
//  1. The core of each partition of the source aggregates what it has, slice by slice. When
//     its watermark passes a slice, it sends a partial for each group. The group's key decides
//     to which of the pipeline's shuffle partitions.
//  2. Each commit tells all of these partitions how far the watermark has come, if it has
//     passed a slice since. That comes after the partials and in the same transaction. The
//     watermark of a silent partition moves only on [Demand].
//  3. The core of each partition of the topic merges partials into windows. Its watermark is
//     the least that it was told, so that none of them is late (merge.go).
//
// # Example
//
// The records of each site in 10 s. Partition 0 has read s1 at 1 and 4 and s2 at 9, partition
// 1 has s1 at 2 and 12.
//
//	from 1, at 12    s1 up to 10: 1    watermark 12
//	from 0, later    s1 up to 10: 2, s2 up to 10: 1    watermark 10.1, by the idle clock
//	merged then      s1: 3, s2: 1
//
// # Invariants
//
//   - A partial of a slice that ends with t comes before every watermark beyond t of its sender,
//     in each partition of the topic.
//   - What is sent follows from the records and the journal, but for repeated watermarks.
//
// Why not send the records: there are as many partials as groups and slices, however many
// records there are, and a group that all devices belong to costs no more than others.

// Versions and kinds of records on the shuffle topic (docs/internals/formats/shuffle.md).
const (
	shuffleVersion1 = 1
	shuffleVersion2 = 2 // names a version of the SQL rules, which only earlier releases heed

	// shuffleRules is the version that a node of 0.7 expects.
	shuffleRules = 7

	shufflePartial    = 1
	shuffleWatermark  = 2
	shuffleRows       = 3 // a batch: see exchange
	shuffleIncomplete = 4 // see Loss
)

// shuffled is a record of the shuffle topic.
type shuffled struct {
	kind     byte
	pipeline [8]byte // in which the ids of the pipelines at both ends end
	settings uint64  // version of those that the sender runs by
	from     int32   // partition of the source; see upstream for several sources
	of       int32   // how many there are
	time     windows.Tick
	partial  []byte // or the rows of a batch, whose time is that of the newest row
}

func (s *shuffled) append(dst []byte) []byte {
	dst = append(append(dst, shuffleVersion2, s.kind), s.pipeline[:]...)
	dst = binary.AppendUvarint(dst, shuffleRules)
	dst = binary.AppendUvarint(dst, s.settings)
	dst = binary.AppendUvarint(dst, uint64(s.from))
	dst = binary.AppendUvarint(dst, uint64(s.of))
	dst = binary.AppendVarint(dst, int64(s.time))
	return append(dst, s.partial...)
}

// maxUpstreams bounds the partitions of a source.
const maxUpstreams = 1 << 16

var errBadShuffled = fmt.Errorf("%w: cannot decode a record of the shuffle topic, which carries partial results between partitions", partition.ErrCorrupt)

func (s *shuffled) decode(b []byte) error {
	if len(b) < 10 || b[0] != shuffleVersion1 && b[0] != shuffleVersion2 || b[1] < shufflePartial || b[1] > shuffleIncomplete {
		return errBadShuffled
	}
	version := b[0]
	s.kind = b[1]
	b = b[2+copy(s.pipeline[:], b[2:]):]
	if version == shuffleVersion2 {
		_, n := binary.Uvarint(b)
		if n <= 0 {
			return errBadShuffled
		}
		b = b[n:]
	}
	var numbers [3]uint64
	for i := range numbers {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			return errBadShuffled
		}
		numbers[i], b = v, b[n:]
	}
	t, n := binary.Varint(b)
	if n <= 0 || numbers[2] > maxUpstreams || numbers[1] >= numbers[2] || windows.Tick(t) < windows.MinTick-windows.MaxSpan || windows.Tick(t) > windows.MaxTick+2*windows.MaxSpan {
		return errBadShuffled
	}
	s.settings, s.from, s.of, s.time, s.partial = numbers[0], int32(numbers[1]), int32(numbers[2]), windows.Tick(t), b[n:]
	return nil
}

// send writes the partials of one group in one slice.
func (p *pipeline) send(res *windows.Result) error {
	p.idling.sent = max(p.idling.sent, res.Last)
	c := p.core
	if c.suppressed {
		return nil
	}
	e := c.effects
	topic := e.Topic(p.shuffleTopic())
	b := e.Room()
	from := len(b)
	b = append(b, res.Key...)
	mid := len(b)
	s := p.shuffled(shufflePartial, res.Last)
	s.partial = res.Partial
	before := e.Bytes()
	e.Done(topic, s.append(b), from, mid)
	// With the whole topic, the log's partitioner places the group, as it does for earlier releases.
	if n := p.shuffleWidth(); n < c.o.ShufflePartitions {
		e.Place(int32(stage.Hash(res.Key) % uint64(n)))
	}
	if c.keepOutput(&p.tally, before) {
		p.wrote()
	}
	return nil
}

func (p *pipeline) shuffleTopic() string { return p.core.o.Shuffles[p.def.Shuffle] }

// shuffleWidth returns how many partitions of the shuffle topic the pipeline uses.
func (p *pipeline) shuffleWidth() int32 { return p.def.ShuffleWidth(p.core.o.ShufflePartitions) }

func (p *pipeline) shuffled(kind byte, t windows.Tick) shuffled {
	parts := int32(p.segment.parts)
	return shuffled{
		kind: kind, pipeline: p.to, settings: p.core.version, time: t,
		from: p.core.o.Partition*parts + int32(p.segment.part), of: p.core.o.Partitions * parts,
	}
}

// Sends reports whether the core sends partials or rows to the shuffle topic.
func (c *Core) Sends() bool {
	return slices.ContainsFunc(c.pipes, func(p *pipeline) bool { return p.sender != nil })
}

// passed is the end of the newest slice that the watermark w has passed. Rows have no slices, so
// for them every instant counts.
func (p *pipeline) passed(w windows.Tick) windows.Tick {
	if w == windows.Unset {
		return windows.Unset
	}
	if !p.segment.partials {
		return w - 1
	}
	lo, _ := p.nodes[len(p.nodes)-1].window().Slice(w)
	return lo
}

// tell sends the watermark to the pipeline's shuffle partitions if it has passed a slice
// since it was sent last. A core that was restored repeats it, but not before something has
// come: its first commit is made before it learns that the topic is gone.
func (p *pipeline) tell() {
	if p.sendBatches(); p.sender == nil || p.suspended || p.core.midStep() {
		return
	}
	p.tellIncomplete()
	w := p.timeline.Watermark(nil)
	if p.actor != nil { // the rows come from the leader
		w = min(w, p.actor.leader.p.timeline.Watermark(nil))
	}
	w = p.drainedWatermark(w)
	passed := p.passed(w)
	if passed <= p.told && !p.awaits(p.chain.told, w) {
		return
	}
	p.told, p.chain.told = passed, w
	p.tellAll(shuffleWatermark, w)
}

// tellAll sends a time to each of the pipeline's shuffle partitions.
func (p *pipeline) tellAll(kind byte, t windows.Tick) {
	e := p.core.effects
	topic := e.Topic(p.shuffleTopic())
	s := p.shuffled(kind, t)
	for to := range p.shuffleWidth() {
		b := e.Room()
		from := len(b)
		e.Done(topic, s.append(b), from, from)
		e.Place(to)
	}
}
