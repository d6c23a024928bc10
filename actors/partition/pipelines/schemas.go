package pipelines

import (
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows/remark"
)

// SchemaRequest asks for the schema that a record names.
type SchemaRequest struct {
	Registry string
	Run      uint64 // of the pipelines that read the record
	ID       uint32
	Offset   int64
}

// SchemaFinder returns a schema, or nil if the registry does not have the schema. It must give the same
// answer whenever a record is replayed. If the answer is not known yet, it returns partition.ErrWait.
type SchemaFinder func(SchemaRequest) (*payload.Schema, error)

// findSchemas gives each format with a registry the schema of a record. It runs before the record changes
// anything, so that the core can wait and get the record again.
func (c *Core) findSchemas(r *partition.Record) (err error) {
	id, framed := payload.SchemaID(r.Value)
	for _, f := range c.formats {
		d := &f.pipes[0].def
		if !framed || d.Registry == "" || !slices.ContainsFunc(f.pipes, func(p *pipeline) bool { return p.reads(r.Offset) }) {
			continue
		}
		if f.schema, err = c.o.Schemas(SchemaRequest{d.Registry, d.Run, id, r.Offset}); err != nil {
			return err
		}
	}
	return nil
}

// skipTombstone counts a record that deletes its key from a compacted topic, and reports whether the
// record is such a tombstone. A stream has no row that it could delete.
func (c *Core) skipTombstone(r *partition.Record) bool {
	if r.Value != nil || len(r.Key) == 0 || c.readsMessages() {
		return false
	}
	for _, p := range c.pipes {
		if p.reads(r.Offset) && !p.repeats() {
			p.figures.Tombstones++
		}
	}
	return true
}

// noteConverted counts the values of the current record that its format could not keep as they were sent.
func (c *Core) noteConverted(r *partition.Record, e *remark.Event) {
	for _, p := range c.only.pipes {
		if p.reads(r.Offset) {
			p.noteRecord(*e)
		}
	}
}
