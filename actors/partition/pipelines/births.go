package pipelines

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/births"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/payload/sparkplug"
	spec "github.com/gemello/gemello/sql/pipeline"
)

// BirthStore says where a core keeps Sparkplug births. With the zero value, they are only in memory.
type BirthStore struct {
	Topic     string // it is compacted
	Partition int32
	Prefix    string // begins the keys of this core
	// Load returns the newest committed value of each key with the prefix.
	Load func() (map[string][]byte, error)
}

// birthTables has the Sparkplug births that each pipeline of a core and its lanes has read.
//
// A birth may be months older than any open window, and retention may have deleted it. So a rebuild cannot
// read it again, as it reads the input of other state. Births are stored as facts instead: "for this
// pipeline, these names hold from offset 40 to offset 900".
//
// # Steps
//
//  1. A new pipeline gets a table, with the births that another pipeline knows at the offset where it
//     starts. So an edit keeps the names ([Core.startBirths]).
//  2. Each change of a table is a record for a compacted topic. It is committed in one transaction with
//     the checkpoint that passes the birth.
//  3. A recovered core loads the topic. Its replay only looks up the births by offset, and so does a lane
//     that returns to its position.
//  4. A standby copy learns births as the owner does. It loads the topic again when it takes over, because
//     it has not followed the lanes.
//  5. A replaced birth is deleted when the pipeline's rewind point has passed its end ([Core.tidyBirths]).
//
// # Invariant
//
// A record on which open state depends is replayed with the birth that it was first read with. A replay
// from an old store may also pass records whose birth is gone, but no open state depends on those.
//
// Why not one table for the core: a backfill finds births that the other pipelines have never read, and
// their replays must not see those. Why not the checkpoint: it is written several times a second.
type birthTables struct {
	byID    map[string]*births.Table // nil: they are not loaded
	checked bool                     // a replay has reached a checkpoint, so the topic may lack the next births
	booked  int64                    // bytes on the budget
}

func (p *pipeline) readsSparkplug() bool { return p.def.Format == spec.Sparkplug && !p.core.o.Merges }

// sparkplugPipes returns the pipelines of a main core and its lanes that read Sparkplug.
func (c *Core) sparkplugPipes() (list []*pipeline) {
	add := func(pipes []*pipeline) {
		for _, p := range pipes {
			if p.readsSparkplug() {
				list = append(list, p)
			}
		}
	}
	add(c.pipes)
	for _, l := range c.lanes {
		add(l.core.pipes)
	}
	return list
}

// loadBirths reads the tables of a main core, unless it has them.
func (c *Core) loadBirths() (err error) {
	if c.births.byID != nil {
		return nil
	}
	var stored map[string][]byte
	if load := c.o.Births.Load; load != nil {
		if stored, err = load(); err != nil {
			return fmt.Errorf("cannot load the Sparkplug births from the topic %s: %w", c.o.Births.Topic, err)
		}
	}
	values, tables := map[string][][]byte{}, map[string]*births.Table{}
	for key, value := range stored {
		id, _, _ := strings.Cut(strings.TrimPrefix(key, c.o.Births.Prefix), " ")
		values[id] = append(values[id], value)
	}
	for _, id := range slices.Sorted(maps.Keys(values)) {
		tables[id] = c.newBirthTable(id)
		if err := tables[id].Load(values[id]); err != nil {
			return fmt.Errorf("pipeline %q: %w", NameOf(id), err)
		}
	}
	c.births.byID = tables
	c.bookBirths()
	return nil
}

func (c *Core) newBirthTable(id string) *births.Table {
	return births.New(births.DefaultLimits(), func(key string, value []byte) {
		if s, e := &c.o.Births, c.effects; s.Topic != "" && !c.suppressed {
			e.Entry(e.Topic(s.Topic), s.Prefix+id+" "+key, value)
			e.Place(s.Partition)
		}
	})
}

// birthTable returns the table of a pipeline. The main core must have loaded the tables.
func (p *pipeline) birthTable() *births.Table {
	main := p.core.main()
	t := main.births.byID[p.id]
	if t == nil {
		t = main.newBirthTable(p.id)
		main.births.byID[p.id] = t
	}
	return t
}

// bookBirths charges the memory of the tables to the budget.
func (c *Core) bookBirths() {
	var size int64
	for _, t := range c.births.byID {
		size += int64(t.Size())
	}
	if c.o.Budget != nil {
		c.o.Budget.Add(size - c.births.booked)
	}
	c.births.booked = size
}

// learnBirth gives a birth message to the tables. A pipeline also learns before its first offset, or the
// births that it has inherited could be outdated there.
func (c *Core) learnBirth(r *partition.Record) error {
	main := c.main()
	if err := main.loadBirths(); err != nil || c.suppressed && !c.births.checked {
		return err
	}
	if kind := r.Header(device.HeaderKind); c.readsMessages() && len(kind) > 0 && string(kind) != device.KindTelemetry {
		return nil
	}
	name, _ := propertyOf(r, c.readsMessages(), sparkplug.TopicProperty)
	if !strings.Contains(name, "BIRTH/") {
		return nil
	}
	topic, err := sparkplug.ParseTopic(name)
	if err == nil && topic.IsBirth() { // an invalid topic gets its dead letter from the decoder
		c.decoder.Reset(r.Value)
		birth, scope := c.decoder.ReadBirth(), topic.Scope(string(r.Key))
		for _, p := range c.pipes {
			if p.readsSparkplug() && !p.suspended {
				t := p.birthTable()
				dropped := t.Dropped
				t.Learn(scope, birth, r.Offset, func() int64 { return p.rewindAt(r.Offset) })
				p.figures.BirthsDropped += t.Dropped - dropped
			}
		}
		c.decoder.Reset(nil)
		main.bookBirths()
	}
	return nil
}

// rewindAt returns the offset from which a checkpoint before the record at an offset would rebuild.
func (p *pipeline) rewindAt(offset int64) int64 {
	marks := rewinder{back: p.rewind.back, marks: slices.Clone(p.rewind.marks)}
	oldest, open := p.oldest()
	offset = marks.point(oldest, open, offset, p.timeline.Clocks()).offset
	if i := p.dedup.startFor(offset); i >= 0 {
		return p.dedup.marks[i].Offset
	}
	return offset
}

// decodeSparkplug reads a record for the one pipeline of a format, with that pipeline's births.
func (c *Core) decodeSparkplug(r *partition.Record, f *format) error {
	p, unnamed := f.pipes[0], c.decoder.Unnamed()
	c.decoder.Births = func(scope sparkplug.Scope) *sparkplug.Birth { return p.birthTable().At(scope, r.Offset) }
	batch, fault := c.decoder.Decode(&f.Format)
	c.decoder.Births = nil
	p.figures.UnknownAliases += int64(c.decoder.Unnamed() - unnamed)
	return c.readBatch(r, batch, fault)
}

// readUpTo returns the offset below which the pipeline has had all records.
func (p *pipeline) readUpTo() int64 {
	if l := p.core.lane; l != nil {
		return max(l.position, p.core.position)
	}
	return p.core.position
}

// birthsBefore is what a Switch remembers of the pipelines that it begins with.
type birthsBefore struct {
	pipes  []*pipeline
	lanes  []*lane
	donors []birthDonor
}

// birthDonor is a table that has all births below an offset.
type birthDonor struct {
	table *births.Table
	upTo  int64
}

// prepareBirths is the first step of a Switch to these definitions.
func (c *Core) prepareBirths(defs []Definition) (before birthsBefore, err error) {
	before.pipes, before.lanes = c.sparkplugPipes(), slices.Clone(c.lanes)
	if len(before.pipes) > 0 || !c.o.Merges && slices.ContainsFunc(defs, func(d Definition) bool { return d.Format == spec.Sparkplug }) {
		if err := c.loadBirths(); err != nil {
			return before, err
		}
	}
	for _, p := range before.pipes {
		if !p.suspended {
			before.donors = append(before.donors, birthDonor{p.birthTable(), p.readUpTo()})
		}
	}
	return before, nil
}

// startBirths is the last step of a Switch. It gives each new pipeline a table, and deletes the tables of
// the pipelines that are gone.
func (c *Core) startBirths(before birthsBefore) {
	pipes := c.sparkplugPipes()
	isNew := func(p *pipeline) bool { // a lane may have built its pipelines again
		return !slices.Contains(before.pipes, p) && !slices.Contains(before.lanes, p.core.lane)
	}
	for _, id := range slices.Sorted(maps.Keys(c.births.byID)) {
		if !slices.ContainsFunc(pipes, func(p *pipeline) bool { return p.id == id && !isNew(p) }) {
			c.births.byID[id].Delete()
			delete(c.births.byID, id)
		}
	}
	for _, p := range pipes {
		if !isNew(p) {
			continue
		}
		var best *births.Table
		start, most := p.readUpTo(), 0
		for _, d := range before.donors {
			if size := d.table.SizeAt(start); d.upTo >= start && size > most {
				best, most = d.table, size
			}
		}
		if best != nil {
			p.birthTable().Inherit(best, start)
		}
	}
	c.bookBirths()
}

// tidyBirths deletes the births that no replay from the previous checkpoint needs.
func (c *Core) tidyBirths() {
	if len(c.births.byID) == 0 || c.suppressed || c.pieces.core != nil {
		return
	}
	var clocks []Clock
	for _, p := range c.pipes {
		if p.readsSparkplug() {
			clocks = append(clocks, Clock{ID: p.id, Rewind: p.rewound.offset})
		}
	}
	for _, l := range c.lanes {
		clocks = append(clocks, l.clocks...)
	}
	c.forgetBirths(clocks)
}

// forgetBirths deletes the births that end before the rewind points of a checkpoint.
func (c *Core) forgetBirths(checkpoint []Clock) {
	for i := range checkpoint {
		if t := c.births.byID[checkpoint[i].ID]; t != nil {
			t.Forget(checkpoint[i].Rewind)
		}
	}
	c.bookBirths()
}

// endBirths ends a pipeline's births where deleted records begin, which may have replaced the births.
func (p *pipeline) endBirths(offset int64) error {
	if !p.readsSparkplug() {
		return nil
	}
	if err := p.core.main().loadBirths(); err != nil {
		return err
	}
	p.birthTable().EndAll(offset)
	return nil
}
