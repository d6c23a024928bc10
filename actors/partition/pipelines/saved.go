package pipelines

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// Save writes all changes since the last Save or Resume.
func (c *Core) Save(b windows.Batch) error {
	for _, id := range c.dropped {
		deleteState(b, id)
	}
	c.dropped = nil
	pipes := slices.Clip(c.pipes)
	for _, l := range c.lanes {
		for _, p := range l.core.pipes {
			if p.snapshots.writing {
				pipes = append(pipes, p)
			}
		}
	}
	for _, p := range pipes {
		if err := p.save(b); err != nil {
			return err
		}
	}
	if err := c.saveActors(b); err != nil {
		return err
	}
	c.unsaved, c.unsavedBytes = 0, 0
	return nil
}

func deleteState(b windows.Batch, id string) {
	for _, prefix := range StatePrefixes(id) {
		b.DeleteRange(prefix, partition.PrefixEnd(prefix))
	}
}

func (p *pipeline) save(b windows.Batch) error {
	if p.fresh { // an earlier run of the same query may have left state
		deleteState(b, p.id)
	}
	if p.snapshots.imported {
		b.Delete(ImportMark(p.id))
	}
	p.fresh, p.snapshots.imported = false, false
	b.Set(pipelineKeyOf('t', p.id), p.encode(nil))
	if p.core.o.Merges {
		b.Set(pipelineKeyOf('u', p.id), p.appendUpstreams(nil))
	}
	if err := p.catchUp(); err != nil {
		return err
	}
	if p.horizon != nil {
		b.Set(p.stagePrefix(horizonPlace), p.horizon.append(nil))
	}
	for _, s := range p.stages {
		if err := s.Save(b); err != nil {
			return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
		}
	}
	return nil
}

// Versions of a saved pipeline; the marks of the second have a look at the node's
// clocks. A pipeline without any is written in the first.
const (
	pipelineVersion1 = 1
	pipelineVersion2 = 2
)

// encode writes what a pipeline keeps beside its windows: version, first
// offset, rewind marks, timeline.
func (p *pipeline) encode(dst []byte) []byte {
	version := byte(pipelineVersion1)
	if slices.ContainsFunc(p.rewind.marks, func(m rewindMark) bool { return m.clocks.Guard != (windows.Guard{}) }) {
		version = pipelineVersion2
	}
	dst = append(dst, version)
	dst = binary.AppendVarint(dst, p.from)
	dst = binary.AppendUvarint(dst, uint64(len(p.rewind.marks)))
	var before windows.Guard
	for _, m := range p.rewind.marks {
		for _, v := range [...]int64{m.offset, int64(m.clocks.Arrival), int64(m.clocks.Newest), int64(m.clocks.Watermark)} {
			dst = binary.AppendVarint(dst, v)
		}
		if version == pipelineVersion2 {
			g := m.clocks.Guard
			dst = binary.AppendVarint(dst, int64(g.Wall-before.Wall))
			dst = binary.AppendVarint(dst, int64(g.Idle-before.Idle))
			before = g
		}
	}
	return p.timeline.AppendBinary(dst)
}

func (p *pipeline) decode(b []byte) error {
	if len(b) == 0 || b[0] != pipelineVersion1 && b[0] != pipelineVersion2 {
		return fmt.Errorf("%w: the saved state of a pipeline has an unknown version", partition.ErrCorrupt)
	}
	version := b[0]
	b = b[1:]
	bad := false
	next := func() int64 {
		v, n := binary.Varint(b)
		if n <= 0 {
			bad = true
			return 0
		}
		b = b[n:]
		return v
	}
	p.from = next()
	count, n := binary.Uvarint(b)
	if bad || n <= 0 || count > uint64(len(b)) {
		return fmt.Errorf("%w: cannot decode the saved replay offsets of a pipeline", partition.ErrCorrupt)
	}
	b = b[n:]
	p.rewind.marks = nil
	var before windows.Guard
	for range count {
		m := rewindMark{offset: next(), clocks: windows.Clocks{Arrival: windows.Tick(next()), Newest: windows.Tick(next()), Watermark: windows.Tick(next())}}
		if version == pipelineVersion2 {
			before = windows.Guard{Wall: before.Wall + windows.Tick(next()), Idle: before.Idle + windows.Tick(next())}
			m.clocks.Guard = before
		}
		p.rewind.marks = append(p.rewind.marks, m)
	}
	if bad {
		return fmt.Errorf("%w: cannot decode the saved replay offsets of a pipeline", partition.ErrCorrupt)
	}
	return p.timeline.Restore(b)
}

// windowKinds are the kinds of keys that the windows of a pipeline's first nodes are stored under.
// The state of all other stages has stageKind, followed by the place of the node.
const (
	windowKinds  = "w12345678"
	stageKind    = 's'
	horizonPlace = 255 // beyond sql.MaxNodes
)

// pipelineKinds are what the store holds of a pipeline: its timeline, its upstreams and its stages.
var pipelineKinds = append([]byte{'t', 'u', stageKind}, windowKinds...)

// stagePrefix starts the keys of the stage at a place among the pipeline's nodes.
func (p *pipeline) stagePrefix(place int) []byte {
	return append(pipelineKeyOf(stageKind, p.id), byte(place))
}

// nodePrefix starts the keys of the node at a place. The stored format gives tumbling and hopping
// windows at the first places other keys than stagePrefix.
func (p *pipeline) nodePrefix(place int) []byte {
	if p.nodes[place].query.Operator == nil && place < len(windowKinds) {
		return pipelineKeyOf(windowKinds[place], p.id)
	}
	return p.stagePrefix(place)
}

// pipelineKeyOf is the prefix of a pipeline's keys in the store
// (docs/internals/formats/store.md): stage 2, kind, the first eight bytes of its hash, in
// which its id ends in hexadecimal.
func pipelineKeyOf(kind byte, id string) []byte {
	k := []byte{0, 2, kind}
	text := id[len(id)-16:]
	for i := 0; i < 16; i += 2 {
		k = append(k, unhex(text[i])<<4|unhex(text[i+1]))
	}
	return k
}

func unhex(c byte) byte {
	if c >= 'a' {
		return c - 'a' + 10
	}
	return c - '0'
}
