package pipelines

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sort"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// dedup holds the keys of DEDUPLICATE BY for one partition of a source. It sees each record before the
// timeline does, and a duplicate moves only the arrival clock. A dedup is among the pipeline's stages so
// that it is saved with them, but it takes no rows and ignores the watermark.
//
// # Rebuilding a lost store
//
//  1. The other stages choose a rewind point, as they do without DEDUPLICATE BY.
//  2. The checkpoint moves that point back to a mark before the oldest key that was known there, and keeps
//     the original offset as Clock.KeysUntil.
//  3. Up to that offset, a replay only notes keys. Dropped records count too, so the keys depend on
//     nothing before the mark.
//
// Why not simply replay from further back: the first duplicates would be taken for originals, and their
// event times could reach the watermark and the open windows.
type dedup struct {
	*rowstore.Seen
	within   windows.Tick
	linger   windows.Tick // producerLinger or 0
	marks    []keyMark    // by offset
	marksKey []byte       // in the store
	key      []byte       // of the current record
}

// keyMark is a place from which a replay gives each key its original time. Its fields are exported
// for package binary.
type keyMark struct {
	Offset     int64
	Clocks     windows.Clocks // before the offset
	Time       windows.Tick
	First, End rowstore.Ref // of the keys that were known there
}

// dedupPlace is the place of a dedup among the stages in the store.
const dedupPlace = horizonPlace - 1

// producerLinger is how long keys outlast the idle clock if producers set the timestamps. That clock only
// guesses the next timestamp, and a producer that sends a record again keeps the old one.
const producerLinger = windows.Hour

// openDedup gives the pipeline a dedup without keys, if the pipeline needs one.
func (p *pipeline) openDedup() {
	c, d := p.core, p.query.Dedup
	if d == nil || c.o.Merges {
		return
	}
	s := stage.Storage{Prefix: p.stagePrefix(dedupPlace), Budget: c.o.Budget, Scratch: c.o.Scratch, Store: c.o.State, Unsaved: &c.main().unsavedBytes}
	p.dedup = &dedup{Seen: rowstore.NewSeen(s.Part('k'), d.Within), within: d.Within, marksKey: s.Part('m').Prefix}
	if c.o.ProducerTime && p.def.Arrival != "read" {
		p.dedup.linger = producerLinger
	}
	p.stages = append(p.stages, p.dedup)
}

// deduplicate applies DEDUPLICATE BY to a record. It reports whether it has finished with the record.
func (p *pipeline) deduplicate(r *partition.Record, arrival windows.Tick) (done bool, err error) {
	c, d, plan := p.core, p.dedup, p.query.Dedup
	d.key = plan.Key(d.key, p.env)
	valid, repeats := p.valid(r), false
	if len(d.key) > 0 {
		p.figures.Compared++
	} else {
		p.figures.Uncompared++
	}
	d.Expire(arrival)
	if valid && len(d.key) > 0 && !p.followsFloor() {
		if arrival >= d.Newest() && d.needsMark(arrival) {
			d.mark(r.Offset, *p.begun(r), arrival)
		}
		repeats = d.Repeats(d.key, arrival)
		if !c.o.FromDevices && !c.o.SinglePartition && p.keyAt < 0 && plan.PartitionKey != nil && differs(plan.PartitionKey.Eval(p.env), r.Key) {
			p.figures.KeyMismatch++
		}
	}
	switch {
	case !valid || r.Offset < p.rewind.keysUntil:
	case plan.Deferred && (!repeats || !p.chained()):
		return true, p.forward(r, arrival, repeats)
	case !repeats:
		return false, nil
	default:
		p.figures.Duplicates++
	}
	return true, p.pass(r)
}

// needsMark reports whether the last mark is old enough. Under a long window, marks get further apart.
func (d *dedup) needsMark(t windows.Tick) bool {
	n := len(d.marks)
	return n == 0 || t > d.marks[n-1].Time+max(d.within, d.marks[n-1].Time-d.marks[0].Time)/stretchesInReach
}

func (d *dedup) mark(offset int64, before windows.Clocks, t windows.Tick) {
	d.marks = append(d.marks, keyMark{offset, before, t, d.First(), d.End()})
}

// startFor returns the index of the mark from which a replay finds the keys that were known at an
// offset. It returns -1 if no keys were known, or if d is nil.
func (d *dedup) startFor(offset int64) int {
	if d == nil {
		return -1
	}
	last := sort.Search(len(d.marks), func(i int) bool { return d.marks[i].Offset > offset }) - 1
	i := last
	for i > 0 && d.marks[i].End > d.marks[last].First {
		i--
	}
	return i
}

// rewindKeys makes step 2 for the rewind point of the other stages, and forgets older marks. It returns
// the new point, and the original offset if the point has moved.
func (p *pipeline) rewindKeys(at rewindMark) (_ rewindMark, keysUntil int64) {
	d := p.dedup
	if d == nil || len(d.marks) == 0 {
		return at, 0
	}
	if now := p.timeline.Arrival(); d.Len() == 0 && at.offset == p.core.position {
		d.marks = nil
	} else if d.Len() == 0 && d.needsMark(now) { // records without a key may go on for ever
		var clocks windows.Clocks
		p.readClocks(&clocks)
		d.mark(p.core.position, clocks, now)
	}
	i := d.startFor(at.offset)
	if i < 0 {
		return at, 0
	}
	d.marks = slices.Delete(d.marks, 0, i)
	start := rewindMark{d.marks[0].Offset, d.marks[0].Clocks}
	if start.offset == at.offset {
		return at, 0
	}
	if p.timeMode() != windows.ByArrival { // step 3 sees no event times
		start.clocks.Newest, start.clocks.Watermark = at.clocks.Newest, at.clocks.Watermark
	}
	return start, at.offset
}

// Add implements stage.Stage.
func (*dedup) Add(int, *stage.Row) error { return nil }

// Advance implements stage.Stage. It follows each record, and reports a failure of the disk.
func (d *dedup) Advance(windows.Tick) error { return d.Err() }

// Due implements stage.Stage.
func (*dedup) Due(windows.Tick) bool { return false }

const keyMarksVersion1 = 1

// Save implements stage.Stage.
func (d *dedup) Save(b windows.Batch) error {
	marks, err := binary.Append([]byte{keyMarksVersion1}, binary.LittleEndian, d.marks)
	if err != nil {
		return err
	}
	b.Set(d.marksKey, marks)
	return d.Seen.Save(b)
}

// Load implements stage.Stage.
func (d *dedup) Load(s windows.State) error {
	b, err := s.Get(d.marksKey)
	if err != nil {
		return err
	}
	size := binary.Size(keyMark{})
	if len(b)%size != 1 || b[0] != keyMarksVersion1 {
		return fmt.Errorf("%w: cannot decode the saved replay offsets of DEDUPLICATE BY", partition.ErrCorrupt)
	}
	d.marks = make([]keyMark, len(b)/size)
	if _, err := binary.Decode(b[1:], binary.LittleEndian, d.marks); err != nil {
		return err
	}
	return d.Seen.Load(s)
}
