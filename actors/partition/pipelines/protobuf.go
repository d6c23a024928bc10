package pipelines

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql/payload"
	spec "github.com/gemello/gemello/sql/pipeline"
)

const noPayload = "the record has no payload"

// checkSchema refuses a definition whose .proto file or Avro schema cannot be used.
func checkSchema(d *Definition) error {
	if d.Proto == "" && d.Schema == "" {
		return nil
	}
	f := payload.NewFormat(d.Payload())
	if err := f.Err(); err != nil {
		return fmt.Errorf("pipeline %q: %w%.0w", d.Name, err, ErrDefinition)
	}
	return nil
}

// readsEmpty reports whether a pipeline can read a record without a payload. That is how Protobuf
// encodes a message whose fields are all zero. In a topic, such a record may be a deletion instead.
func (c *Core) readsEmpty() bool {
	return c.readsMessages() && slices.ContainsFunc(c.formats, isProtobuf)
}

func isProtobuf(f *format) bool { return f.pipes[0].def.Format == spec.Protobuf }

// readEmpty gives a record without a payload to the pipelines that read Protobuf. The others refuse
// it, in one dead letter.
func (c *Core) readEmpty(r *partition.Record) (err error) {
	c.decoder.Reset(nil)
	refused := false
	for _, f := range c.formats {
		if err != nil || !slices.ContainsFunc(f.pipes, func(p *pipeline) bool { return p.reads(r.Offset) }) {
			continue
		}
		if c.only = f; isProtobuf(f) {
			err = c.decode(r, &f.Format)
			continue
		}
		if !refused {
			c.refuse(r, partition.ReasonEmpty, noPayload)
		}
		refused, err = true, c.pass(r)
	}
	c.only = nil
	return err
}
