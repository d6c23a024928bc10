package pipelines

import spec "github.com/gemello/gemello/sql/pipeline"

// Definition is what a user applies.
type Definition = spec.Definition

// Defaults of the tolerances.
const (
	DefaultLate  = spec.DefaultLate
	DefaultEarly = spec.DefaultEarly
)

// ErrDefinition is wrapped by the errors of Compile, but for those of the query's text.
var ErrDefinition = spec.ErrDefinition
