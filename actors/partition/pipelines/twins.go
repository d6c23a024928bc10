package pipelines

import (
	"iter"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/sql"
)

// twinState is what a core over the devices needs for twin columns and message enrichments.
//
// The core does not read the twin history itself. Its caller fills the table, and says up to which
// offset the table holds. For a record from there on, Apply returns partition.ErrWait. The table is a
// function of the committed history and the offset, so nothing about it is journaled or saved.
//
// Queries that read application properties do not wait unless the hub has enrichments. The offset
// from which they do is the only state here, and belongs into the checkpoint.
type twinState struct {
	table   *twins.Table // nil: no query needs twins
	until   int64
	readers []*pipeline // that need the table
	columns bool        // one of them has twin columns
	sender  twins.Sender
	// property and properties are enrichedProperty and enrichedProperties, bound once.
	property   func(name string) (string, bool)
	properties iter.Seq2[string, string]
	// enrichedFrom is the first offset with enrichments, plus one; 0: there are none.
	enrichedFrom int64
}

// Twins returns the table that the caller must fill, or nil if no query needs one, and whether a query
// has twin columns. A change of the pipelines may replace the table with an empty one.
func (c *Core) Twins() (table *twins.Table, columns bool) { return c.twins.table, c.twins.columns }

// TwinsHoldUntil says that the table is right for all records from the core's position up to an
// offset, exclusive.
func (c *Core) TwinsHoldUntil(offset int64) { c.twins.until = offset }

// ReadsEnrichments reports whether a query reads the application properties of the devices' messages.
func (c *Core) ReadsEnrichments() bool {
	return slices.ContainsFunc(c.pipes, func(p *pipeline) bool { return p.anyLeaf((*sql.Query).ReadsEnrichments) }) ||
		slices.ContainsFunc(c.lanes, func(l *lane) bool { return l.core.ReadsEnrichments() })
}

// EnrichedFrom returns the first offset for which queries see message enrichments, or -1.
func (c *Core) EnrichedFrom() int64 { return c.twins.enrichedFrom - 1 }

// EnrichFrom sets the first offset for which queries see message enrichments; -1: they see none.
func (c *Core) EnrichFrom(offset int64) {
	c.twins.enrichedFrom = offset + 1
	c.planTwins()
	for _, l := range c.lanes {
		l.core.EnrichFrom(offset)
	}
}

// anyLeaf reports whether a condition holds for one of the pipeline's queries that read records.
func (p *pipeline) anyLeaf(holds func(*sql.Query) bool) bool {
	return holds(p.query) || slices.ContainsFunc(p.others, func(r reader) bool { return holds(r.query) })
}

// planTwins gives the table the columns that the scanner's queries read.
func (c *Core) planTwins() {
	if !c.o.FromDevices {
		return
	}
	t, enriched := &c.twins, false
	t.until, t.readers, t.columns, t.sender = 0, nil, false, twins.Sender{}
	for _, p := range c.pipes {
		properties := t.enrichedFrom > 0 && p.anyLeaf((*sql.Query).ReadsEnrichments)
		if columns := p.anyLeaf((*sql.Query).ReadsTwin); columns || properties {
			t.readers = append(t.readers, p)
			enriched, t.columns = enriched || properties, t.columns || columns
		}
	}
	paths := c.scanner.TwinPaths()
	if t.table != nil && t.table.Has(paths, enriched) {
		return
	}
	if t.table != nil {
		_ = t.table.Reset(nil, 0) // only frees scratch space, which a restart does too
		t.table = nil
	}
	if len(t.readers) > 0 {
		t.property, t.properties = c.enrichedProperty, c.enrichedProperties
		// Cores may share their scratch space. The main core keeps its table when a reader moves to a lane.
		kind := byte('T')
		if c.lane != nil {
			kind = 'L'
		}
		t.table = twins.New(twins.Options{
			Paths: paths, Enriched: enriched, Budget: c.o.Budget, Scratch: c.o.Scratch, Prefix: pipelineKeyOf(kind, t.readers[0].id),
		})
	}
}

// AwaitsTwins reports whether Apply would return partition.ErrWait for the record at an offset.
func (c *Core) AwaitsTwins(offset int64) bool {
	t := &c.twins
	return t.table != nil && offset >= t.until && slices.ContainsFunc(t.readers, func(p *pipeline) bool { return p.reads(offset) })
}

// findSender puts the twin of the record's sender into the envelope.
func (c *Core) findSender(r *partition.Record) error {
	t, e := &c.twins, &c.envelope
	if err := t.table.Find(&t.sender, e.DeviceID, e.ModuleID, r.Offset); err != nil {
		return err
	}
	e.Twin = t.sender.Columns
	if t.table.Enriched() && r.Offset >= c.EnrichedFrom() {
		e.SentProperty, e.Property, e.Properties = c.property, t.property, t.properties
	}
	return nil
}

// enrichedProperty finds an application property. As in routes, an enrichment replaces a property of
// the message that has its name in any case.
func (c *Core) enrichedProperty(name string) (string, bool) {
	if value, ok := c.twins.sender.Enrichment(name); ok {
		return value, true
	}
	return c.property(name)
}

func (c *Core) enrichedProperties(yield func(name, value string) bool) {
	for name, value := range c.properties {
		if _, replaced := c.twins.sender.Enrichment(name); !replaced && !yield(name, value) {
			return
		}
	}
	c.twins.sender.Enrichments(yield)
}

// releaseTwins gives back the memory of the table of a core that is thrown away.
func (c *Core) releaseTwins() {
	if c.twins.table != nil {
		c.twins.table.Release()
	}
}
