package recompute

import (
	"context"
	"errors"

	"github.com/gemello/gemello/sql"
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
}

// Compile compiles a stored definition, which need not have the setting repair.
func Compile(pipeline.Definition, CompileOptions) (*Pipeline, error) {
	return nil, errors.ErrUnsupported
}

// Run calls emit for each record that a piece needs.
func (p *Pipeline) Run(context.Context, Piece, Options, func(Change) error) (Outcome, error) {
	return Outcome{}, errors.ErrUnsupported
}
