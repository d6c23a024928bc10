package api

import (
	"context"
	"net/http"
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

func (a *Admin) sourceFields(ctx context.Context, c *call) error {
	fields, err := a.o.Pipelines.Fields(ctx, c.path[3])
	if err != nil {
		return err
	}
	return c.reply(http.StatusOK, marshal(fields))
}
