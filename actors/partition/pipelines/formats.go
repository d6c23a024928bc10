package pipelines

import (
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql/payload"
	spec "github.com/gemello/gemello/sql/pipeline"
)

// format is the way in which some of a core's pipelines read payloads.
//
// A record is decoded once for each format, and its events go to the pipelines of that format
// alone. What one format makes of a record never depends on another format, because a replay may
// run without some of the pipelines. Pipelines share a timeline only within a format.
type format struct {
	payload.Format
	json      bool
	scripted  bool // it has a JavaScript decoder
	sparkplug bool // it has one pipeline, because each pipeline has its own births
	pipes     []*pipeline
	schema    *payload.Schema // of the current record: see findSchemas
	name      string          // of the definition that all of these pipelines belong to, or ""
}

// formatsOf gives each pipeline its format, and returns the formats. If all pipelines read JSON,
// there are no formats, so that a record costs nothing for them.
func formatsOf(pipes []*pipeline) (list []*format) {
	mixed := slices.ContainsFunc(pipes, func(p *pipeline) bool { return p.def.Format != spec.JSON || p.def.Registry != "" })
	known := map[formatKey]*format{}
	for _, p := range pipes {
		if p.format = nil; !mixed {
			continue
		}
		settings := p.def.Payload()
		key := formatKeyOf(&p.def)
		f := known[key]
		if f == nil {
			f = &format{json: settings.IsJSON(), scripted: settings.Decoder != "", name: p.def.Name}
			f.Format = payload.NewFormat(settings).WithSchemas(func(uint32) (*payload.Schema, error) { return f.schema, nil })
			known[key], list = f, append(list, f)
		}
		if f.name != p.def.Name {
			f.name = ""
		}
		p.format, f.pipes = f, append(f.pipes, p)
	}
	return splitSparkplug(list)
}

// splitSparkplug gives each pipeline that reads Sparkplug a format of its own.
func splitSparkplug(formats []*format) (list []*format) {
	for _, f := range formats {
		if !f.pipes[0].readsSparkplug() {
			list = append(list, f)
			continue
		}
		for _, p := range f.pipes {
			p.format = &format{Format: f.Format, sparkplug: true, pipes: []*pipeline{p}, name: f.name}
			list = append(list, p.format)
		}
	}
	return list
}

// readFormats reads a record in each format that a pipeline wants it in.
func (c *Core) readFormats(r *partition.Record) (err error) {
	c.decoder.Reset(r.Value)
	c.decoder.Envelope = &c.envelope
	measured := c.envelope.Measured // a batch of readings changes it
	for _, f := range c.formats {
		if !slices.ContainsFunc(f.pipes, func(p *pipeline) bool { return p.reads(r.Offset) }) {
			continue
		}
		c.only, c.envelope.Share, c.envelope.Event, c.envelope.Measured, c.unread = f, 0, 0, measured, yield{}
		switch {
		case f.json:
			err = c.readJSON(r)
		case f.sparkplug:
			err = c.decodeSparkplug(r, f)
		case f.scripted:
			err = c.runDecoder(r, f)
		default:
			err = c.decode(r, &f.Format)
		}
		if err != nil {
			break
		}
	}
	c.only, c.badCompression, c.badSparkplug = nil, false, false
	c.decoder.Reset(nil)
	return err
}

// concerns reports whether the current record or event is for the pipelines of a format.
func (c *Core) concerns(f *format) bool { return c.only == nil || c.only == f }
