package pipelines

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/payload"
	spec "github.com/gemello/gemello/sql/pipeline"
)

// formatKey is equal for the definitions that can share a format. A JavaScript decoder is never
// shared, because exceeding the time limit suspends one run of one definition (see calls). Only
// pipelines with the same number of the run share a registry, whose verdicts hold for that number.
type formatKey struct {
	settings spec.Payload
	name     string
	run      uint64
}

func formatKeyOf(d *Definition) formatKey {
	if d.Registry != "" {
		return formatKey{settings: d.Payload(), run: d.Run}
	}
	if d.Decoder == "" {
		return formatKey{settings: d.Payload()}
	}
	return formatKey{d.Payload(), d.Name, d.Run}
}

// checkDecoder refuses a definition whose decoder cannot be loaded.
func checkDecoder(d *Definition, engine execution.FunctionEngine) error {
	if d.Decoder == "" {
		return nil
	}
	if err := engine.Check(sql.NewDecoder(string(d.Decoder)), execution.MaxCallTime); err != nil {
		return fmt.Errorf("pipeline %q: cannot load the decoder: %w%.0w", d.Name, err, ErrDefinition)
	}
	return nil
}

// runDecoder reads a record in a format with a JavaScript decoder. The decoder runs once, as a
// function of the first pipeline that reads the record.
func (c *Core) runDecoder(r *partition.Record, f *format) error {
	p := f.pipes[slices.IndexFunc(f.pipes, func(p *pipeline) bool { return p.reads(r.Offset) })]
	if c.decoder.Functions = nil; p.calls != nil {
		c.decoder.Functions = p.calls
	}
	if !p.untracked() {
		return c.decode(r, &f.Format)
	}
	var batch payload.Batch
	var fault *payload.Error
	err := p.tracked(func() error {
		batch, fault = c.decoder.Decode(&f.Format)
		return nil
	})
	if err != nil || p.halted() {
		return err // the record becomes a dead letter when the pipeline is resumed
	}
	return c.readBatch(r, batch, fault)
}
