package recompute

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
)

// CompileOptions are what a repair must know about the hub.
type CompileOptions struct {
	// Schemas has the schemas of the definition's registry.
	Schemas payload.Schemas
	// Enrichments are the keys of the hub's message enrichments.
	Enrichments []string
}

// Pipeline is a compiled definition. It is immutable, and may run several pieces at once.
type Pipeline struct {
	Plan *sql.RepairPlan

	definition pipeline.Definition
	past       *past.Pipeline
}

var errReadTime = errors.New("its windows go by the time at which the hub first read a record (arrival: read), which the history does not store")

// Compile compiles a stored definition, which need not have the setting repair. An error tells the user why the
// pipeline cannot be repaired.
func Compile(d pipeline.Definition, o CompileOptions) (*Pipeline, error) {
	compiled, err := past.CompilePipeline(d, o.Schemas)
	switch {
	case err != nil:
	case d.Arrival == "read" && slices.ContainsFunc(sql.Leaves(compiled.Queries), func(l *sql.Query) bool { return l.Timestamp == nil }):
		err = errReadTime
	default:
		err = compiled.Plan.CheckEnrichments(o.Enrichments)
	}
	if err != nil {
		return nil, fmt.Errorf("the pipeline %s cannot be repaired, because %w", d.Name, err)
	}
	return &Pipeline{Plan: compiled.Plan, definition: d, past: compiled}, nil
}

// Name returns the name of the pipeline.
func (p *Pipeline) Name() string { return p.definition.Name }

// References returns the names of the reference data that the pipeline joins, in lower case.
func (p *Pipeline) References() []string { return sql.JoinedReferences(p.past.Queries) }
