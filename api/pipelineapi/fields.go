package pipelineapi

import (
	"context"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/sql/pipeline"
)

// SourceFields lists the fields that a query over a source can read.
type SourceFields struct {
	Source    string        `json:"source"`
	Records   int           `json:"records"`   // how many recent records were read
	Truncated bool          `json:"truncated"` // the records may have more fields
	Fields    []SourceField `json:"fields"`    // of the payloads
	Builtins  []SourceField `json:"builtins"`  // columns that the hub supplies
}

// SourceField is a field of a source's records.
type SourceField struct {
	Name    string   `json:"name"` // as a query writes it
	Path    []string `json:"path"`
	Types   []string `json:"types"`
	Records int      `json:"records,omitempty"` // how many of the recent records have the field
}

// Source says how a call reads a source, and which of its records the user may see.
type Source struct {
	Format  pipeline.Payload
	Senders func(deviceID string, arrival time.Time) bool // nil: all records
	Close   func()
}

func (a *handlers) sourceFields(ctx context.Context, c *rest.Call) error {
	source, err := a.OpenSource(ctx, c, c.Path[3])
	if err != nil {
		return err
	}
	defer source.Close()
	fields, err := a.Pipelines.Fields(ctx, c.Path[3], source.Format, source.Senders)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(fields))
}
