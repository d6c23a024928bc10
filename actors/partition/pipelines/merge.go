package pipelines

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// upstream is what a pipeline that merges knows of one partition of its source.
//
// A join, or windows over a union, have several sources, whose partitions take turns: with two sources of
// 2 and 1 partitions, 0 and 2 are those of the first, and 1 is that of the second. 3 is absent,
// and holds nobody up.
type upstream struct {
	watermark windows.Tick // newest that it sent, Unset before the first
	offset    int64        // of that record
	before    windows.Clocks
	of        int32 // how many partitions it says there are, 0 before the first
}

// merge applies a record of the shuffle topic.
//
// A rebuild of a lost store must hear of every upstream again. It begins no later than the
// oldest of their newest watermarks, so that they are all what they were when it has come to
// the checkpoint. On its way the watermark may trail, and windows close later than they did:
// their rows are thrown away either way.
func (c *Core) merge(r *partition.Record) error {
	s := &c.shuffled
	if err := s.decode(r.Value); err != nil {
		c.refuse(r, partition.ReasonMalformed, err.Error())
		return nil
	}
	for _, p := range c.pipes {
		if p.tag != s.pipeline {
			continue
		}
		if !p.reads(r.Offset) {
			return nil
		}
		switch {
		case s.kind == shuffleWatermark:
			return p.hear(s, r.Offset)
		case s.kind == shuffleIncomplete:
			p.markIncomplete(s.time, r.Arrival)
			return nil
		case s.kind == shuffleRows:
			return p.receive(s, r)
		case p.direct == nil:
			p.refuse(r, partition.ReasonMalformed, "the record has a partial result, but the pipeline expects rows")
			return nil
		}
		p.figures.Work++
		p.node.rowsIn++
		s.time = p.node.window().PresentEdge(s.time)
		before := p.timeline.Clocks()
		if p.horizon != nil {
			p.horizon.note(p, r.Offset, s.time, before)
		}
		out, err := p.direct.Merge(r.Offset, s.time, r.Key, s.partial)
		if errors.Is(err, windows.ErrState) {
			p.refuse(r, partition.ReasonMalformed, err.Error())
			return nil
		}
		if out.PastGrace {
			p.lateShuffled(s, r, s.time, fmt.Sprintf("the partial result of a group from source partition %d arrived after its windows had closed", int(s.from)/p.parts()))
		}
		if out.NewSlice {
			p.rewind.mark(r.Offset, before)
		}
		return err
	}
	// A replay has all pipelines of its checkpoint that still exist, and cannot switch to others. The
	// record's settings may well be newer than the checkpoint's, if they changed nothing on this core.
	if s.settings > c.version && !c.suppressed && !c.Unfinished() {
		return partition.ErrPlans
	}
	return nil // its pipeline is gone
}

// lateShuffled reports a partial or rows that the watermark has passed. That happens to the old records of a
// partition that was added to the source, and to records that were accepted beyond the grace of
// the merged windows. oldest is the time of the oldest row.
func (p *pipeline) lateShuffled(s *shuffled, r *partition.Record, oldest windows.Tick, detail string) {
	if p.def.Repair > 0 {
		if !p.core.suppressed {
			p.markRows(oldest, s.time)
		}
		p.noteRow(remark.Event{Kind: remark.LeftToRepair, Text: detail, Value: windows.DatetimeOf(s.time)}, "")
		return
	}
	p.figures.PastGrace++
	p.noteRow(remark.Event{Kind: remark.PastGrace, Text: detail, Value: windows.DatetimeOf(s.time)}, "")
	c := p.core
	if c.suppressed {
		return
	}
	c.writeLetter(&p.tally, c.o.Late, partition.Refusal{
		Reason: partition.ReasonPastGrace, Pipeline: p.def.Name, Source: c.o.Source, Partition: c.o.Partition, Offset: r.Offset,
		Detail:  detail,
		Arrival: r.Arrival, EventTime: s.time, Timestamp: s.time, Watermark: p.timeline.Watermark(nil), Timed: true,
	})
}

// parts is the number of segments that send to the pipeline.
func (p *pipeline) parts() int { return max(len(p.query.Union), len(p.query.Inputs), 1) }

// hear takes a watermark of an upstream. The least of all is that of the pipeline.
func (p *pipeline) hear(s *shuffled, offset int64) error {
	if p.untracked() {
		return p.tracked(func() error { return p.hear(s, offset) })
	}
	known := len(p.upstreams)
	for len(p.upstreams) < int(s.of) {
		p.upstreams = append(p.upstreams, upstream{watermark: windows.Unset, offset: offset, before: p.timeline.Clocks()})
	}
	u := &p.upstreams[s.from]
	if u.watermark == absent {
		u.watermark = windows.Unset // the topic has got more partitions
	}
	*u = upstream{max(u.watermark, s.time), offset, p.timeline.Clocks(), s.of}
	parts := p.parts()
	p.sized(int(s.from)%parts, s.of)
	// The places that a larger source has added include some of the smaller sources, which may
	// have been silent since they said how many partitions they have.
	for part := 0; known < len(p.upstreams) && part < min(parts, known); part++ {
		if of := p.upstreams[part].of; of != 0 && part != int(s.from)%parts {
			p.sized(part, of)
		}
	}
	least := u.watermark
	for i := range p.upstreams {
		least = min(least, p.upstreams[i].watermark)
	}
	if least == windows.Unset || least <= p.timeline.Arrival() {
		return nil
	}
	return p.advance(least)
}

// absent is the watermark of an upstream that there is not.
const absent = windows.Tick(math.MaxInt64)

// sized looks for partitions that there are no more: a union has sources of different sizes, and a
// topic can be made again with fewer. It is so once all that are left say it. While a topic gets
// more of them, some senders know it and others don't.
func (p *pipeline) sized(part int, of int32) {
	parts := p.parts()
	agreed := true
	for i := part; i < int(of); i += parts {
		u := &p.upstreams[i]
		if u.watermark == absent {
			u.watermark = windows.Unset // the topic has got more
		}
		if u.of != 0 && u.of != of || u.of == 0 && u.watermark == windows.Unset {
			agreed = false
		}
	}
	for i := part; agreed && i < len(p.upstreams); i += parts {
		if i >= int(of) {
			p.upstreams[i].watermark = absent
		}
	}
}

// heard returns where a rebuild must begin to hear of all upstreams again.
func (p *pipeline) heard(at rewindMark) rewindMark {
	for i := range p.upstreams {
		if u := &p.upstreams[i]; u.offset < at.offset && u.watermark != absent {
			at = rewindMark{u.offset, u.before}
		}
	}
	return at
}

// Versions of what is saved of them; the second has what they say of their number.
const (
	upstreamsVersion1 = 1
	upstreamsVersion2 = 2
)

func (p *pipeline) appendUpstreams(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, upstreamsVersion2), uint64(len(p.upstreams)))
	for i := range p.upstreams {
		u := &p.upstreams[i]
		for _, v := range [...]int64{int64(u.watermark), u.offset, int64(u.before.Arrival), int64(u.before.Newest), int64(u.before.Watermark), int64(u.of)} {
			dst = binary.AppendVarint(dst, v)
		}
	}
	return dst
}

func (p *pipeline) decodeUpstreams(b []byte) error {
	bad := fmt.Errorf("%w: cannot decode the saved watermarks of a pipeline's source partitions", partition.ErrCorrupt)
	if len(b) == 0 || b[0] != upstreamsVersion1 && b[0] != upstreamsVersion2 {
		return bad
	}
	fields := 5 + int(b[0]-upstreamsVersion1)
	count, n := binary.Uvarint(b[1:])
	if n <= 0 || count > maxUpstreams {
		return bad
	}
	b = b[1+n:]
	p.upstreams = nil
	for range count {
		var v [6]int64
		for i := range fields {
			if v[i], n = binary.Varint(b); n <= 0 {
				return bad
			}
			b = b[n:]
		}
		p.upstreams = append(p.upstreams, upstream{windows.Tick(v[0]), v[1], windows.Clocks{
			Arrival: windows.Tick(v[2]), Newest: windows.Tick(v[3]), Watermark: windows.Tick(v[4])}, int32(v[5])})
	}
	return nil
}

// silent names the upstream that holds the watermark, -1 where none was heard of.
func (p *pipeline) silent() (from int, w windows.Tick) {
	from, w = -1, math.MaxInt64
	for i := range p.upstreams {
		if u := &p.upstreams[i]; u.watermark < w && u.watermark != absent {
			from, w = i, u.watermark
		}
	}
	return from, w
}
